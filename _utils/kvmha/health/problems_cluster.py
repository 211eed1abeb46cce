"""What is wrong with membership, links and fencing."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from kvmha.core.errors import Problem
from kvmha.corosync.quorum import Partition
from kvmha.fencing.schema import LOST
from kvmha.health import waiting
from kvmha.health.snapshot import ObservedNode, slots_of
from kvmha.host.desired_boot import HINT as WAITING_HINT
from kvmha.pacemaker.cib.marks import REASONS
from kvmha.spec.cluster import ClusterSpec

if TYPE_CHECKING:
    from kvmha.health.status import Status


def silent(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the nodes that do not answer."""
    names = [node.name for node in status.snapshot.nodes if not node.answered]
    if names:
        yield Problem(", ".join(names), "no response over Salt", code="NODE_SILENT")


def membership(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield why not all nodes are members that have quorum."""
    nodes = status.snapshot.nodes
    for node in nodes:
        if node.boot_wait and not (node.corosync or node.held):
            text = f"the cluster services {node.boot_wait}"
            yield Problem(node.name, text, WAITING_HINT, "COROSYNC_STOPPED")
        elif node.answered and not (node.corosync or node.held or node.is_unobserved("corosync")):
            hint = "run journalctl -b -u corosync -u sbd on the node"
            yield Problem(node.name, "corosync is not running", hint, "COROSYNC_STOPPED")
    if len(status.partitions) > 1:
        yield _partitioned(status.partitions)
    else:
        members = {name for part in status.partitions for name in part.members}
        away = [node.name for node in spec.nodes if node.name not in members]
        away = [name for name in away if not status.snapshot.reason_of(name)]
        if away and members:
            text = f"not a member of the cluster{_fate_of_vms(status, away)}"
            yield Problem(", ".join(away), text, code="NODE_AWAY")
    for node in nodes:
        if node.corosync and not node.quorate:
            absent = [other.name for other in spec.nodes if other.name not in node.members]
            if absent and waiting.waits_for_all(node.quorum_flags, node.votes, node.needed):
                yield waiting.problem(node.name, absent)
            else:
                yield Problem(node.name, status.quorum[node.name], code="NO_QUORUM")
        has_all = len(node.members) == len(spec.nodes)
        if spec.corosync.quorum.device.model and has_all and node.votes < node.expected_votes:
            hint = (
                "run corosync-qdevice-tool -s on the node; check that TCP port 5403 of the qnetd "
                "server is open and that tls matches"
            )
            yield Problem(node.name, "gets no vote from the qdevice", hint, "QDEVICE_SILENT")


def _fate_of_vms(status: Status, away: list[str]) -> str:
    """Return what the absence of these nodes means for the VMs, if the others know that."""
    snapshot = status.snapshot
    views = [node for node in snapshot.trusted if node.quorate]
    vms = [vm for vm in status.vms if not snapshot.is_stopped(vm.resource)]
    if not (views and vms):
        return ""
    if any("unclean" in view.flags.get(name, ()) for view in views for name in away):
        return "; nothing is recovered until fencing succeeds"
    are_safe = all(
        len(vm.nodes) == 1
        and vm.nodes == vm.believed
        and vm.nodes[0] not in (*away, *snapshot.paused(vm.name))
        and not snapshot.transition(vm.resource)
        for vm in vms
    )
    return "; the VMs are safe: they run on the other nodes" if are_safe else ""


def unlisted(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the members that the pillar does not have: they may run VMs, and have old votes."""
    members = {name for node in status.snapshot.nodes for name in node.members}
    for name in sorted(members - {node.name for node in spec.nodes}):
        text = "is still a cluster member, but no longer listed in nodes"
        yield Problem(name, text, "salt-run kvmha.plan shows its removal", "NODE_UNLISTED")


def held(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the nodes that ``kvmha.stop`` has stopped."""
    if names := [node.name for node in status.snapshot.nodes if node.held]:
        hint = f"salt-run kvmha.start confirm={spec.cluster.name}"
        marks = (mark for node in status.snapshot.trusted for mark in node.marks)
        out = {mark.get("about") for mark in marks if mark.get("code") in REASONS.values()}
        if node := next((name for name in names if name in out), ""):  # the others lost quorum
            hint = f"salt-run kvmha.maintenance {node} end=True confirm={node}"
        yield Problem(", ".join(names), "the cluster services are masked", hint, "CLUSTER_STOPPED")


def switching(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the nodes whose corosync would start with another key than the one in use."""
    if names := [node.name for node in status.snapshot.nodes if node.switching]:
        text = "the key rotation is unfinished: a node that restarts now cannot rejoin"
        hint = f"salt-run kvmha.rotate_key live=True confirm={spec.cluster.name}"
        yield Problem(", ".join(names), text, hint, "KEY_ROTATION_UNFINISHED")


def erased(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield that Pacemaker has nothing but orphans: new fencing devices would reset their hosts."""
    for node in status.snapshot.trusted:
        orphans = {name for name, states in node.troubles.items() if "orphaned" in states}
        if orphans and orphans == set(node.resources):
            text = "the CIB has no resources and may have been erased: Pacemaker stops all of them"
            yield Problem("", text, "docs/how-to/backup.md#the-cib-was-erased", "CIB_ERASED")


def _partitioned(partitions: tuple[Partition, ...]) -> Problem:
    listed = " | ".join(map(cluster_text, partitions))
    names = [name for part in partitions for name in part.members]
    if len(names) != len(set(names)):
        text = f"{len(partitions)} memberships overlap while corosync forms a new one: {listed}"
        return Problem("", text, code="MEMBERSHIP_FORMING")
    # A node that is cut off elects itself DC. One without a DC has only just started.
    new = [part.members[0] for part in partitions if len(part.members) == 1 and not part.dc]
    if len(new) >= len(partitions) - 1:
        return Problem(", ".join(new), "has not joined the other nodes yet", code="PARTITIONED")
    hint = "check that the links pass UDP port 5405 both ways and that the authkeys match"
    return Problem("", f"{len(partitions)} partitions: {listed}", hint, "PARTITIONED")


def cluster_text(part: Partition) -> str:
    """Return a partition in words: ``ha-host1, ha-host2 (quorate, DC ha-host1)``."""
    details = ["quorate" if part.quorate else "no quorum"]
    details.append(f"DC {part.dc}" if part.dc else "no DC")
    return f"{', '.join(part.members)} ({', '.join(details)})"


def pacemaker(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield where Pacemaker does not run, or not with all members."""
    for node in status.snapshot.nodes:
        if not node.corosync:
            continue
        if not node.pacemaker:
            if not node.is_unobserved("pacemaker"):
                yield Problem(node.name, "Pacemaker is not running", code="PACEMAKER_STOPPED")
        elif not node.dc:
            yield Problem(node.name, "Pacemaker has no DC", code="NO_DC")
    for part in status.partitions:
        mine = [n for n in status.snapshot.nodes if n.name in part.members and n.corosync]
        dcs = dict.fromkeys(node.dc for node in mine if node.dc)
        if len(dcs) > 1:
            text = f"{', '.join(part.members)} do not agree on the DC: {', '.join(dcs)}"
            yield Problem("", text, code="DC_DISPUTED")
    for node in status.snapshot.trusted:
        yield from _flagged(node, "pending", "NODE_PENDING")
        away = [name for name in node.members if _is_offline(status, node, name)]
        if away:
            text = f"{', '.join(away)} offline in Pacemaker, reported by {node.name}"
            yield Problem("", text, code="NODE_OFFLINE")


def _is_offline(status: Status, observer: ObservedNode, name: str) -> bool:
    """Tell whether the member ``name`` is offline for ``observer``, and has not said so itself."""
    member = status.snapshot.node(name)
    return name not in observer.online and (member.pacemaker or not member.answered)


def _flagged(node: ObservedNode, flag: str, code: str) -> Iterator[Problem]:
    names = [name for name, flags in node.flags.items() if flag in flags]
    if names:
        yield Problem("", f"{', '.join(names)} {flag}, reported by {node.name}", code=code)


def links(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the links that are down within a partition: between two, that is what made them."""
    for link in status.links:
        if not link.broken:
            continue
        first, second = link.nodes
        if not second:
            yield Problem("", f"ring {link.number} has a fault on {first}", code="LINK_DOWN")
        elif any({first, second} <= set(part.members) for part in status.partitions):
            says = ", ".join(link.broken)
            text = f"link {link.number} between {first} and {second} is down, reported by {says}"
            yield Problem("", text, code="LINK_DOWN")


def fencing(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield why a node could not be fenced, and who has to be."""
    for node in status.snapshot.trusted:
        names = ("stonith_enabled", "fencing_enabled")  # until, and since Pacemaker 3.0.2
        if any(node.options.get(name) is False for name in names):
            yield Problem("", "fencing is disabled", "stonith-enabled", "FENCING_OFF")
        yield from _flagged(node, "unclean", "NODE_UNCLEAN")
    if any(node.pacemaker for node in status.snapshot.nodes):
        for device in status.devices:
            if not device.nodes:
                text = f"fencing device {device.resource} is not active on any node"
                yield Problem("", text, code="FENCING_DEVICE_DOWN")
    for node in status.snapshot.nodes:
        if node.corosync and node.sbd is False:
            hint = "run journalctl -b -u sbd on the node"
            yield Problem(node.name, "sbd is not running", hint, "SBD_STOPPED")
        if _is_lost(spec, node):
            yield from _unreadable(spec, node)
            text = f"{node.name} cannot fence with SBD: too few SBD disks are readable"
            yield Problem("", text, code="SBD_DISKS_LOST")
        yield from _slots(node, {other.name for other in status.snapshot.nodes})


def fencing_failed(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the nodes whose last fencing failed: that stays so until one succeeds."""
    for proof in status.ledger:
        if proof.failed:
            yield Problem("", f"the last fencing of {proof.node} failed", code="FENCING_FAILED")


def disks_spared(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the SBD disks that a node cannot read, while it can still fence with the others."""
    for node in status.snapshot.nodes:
        if not _is_lost(spec, node):
            hint = "check the SAN paths: fencing fails if another disk is lost"
            yield from (replace(problem, hint=hint) for problem in _unreadable(spec, node))


def _lost_disks(spec: ClusterSpec, node: ObservedNode) -> list[str]:
    return [disk for disk in spec.fencing.disks if slots_of(disk) in node.errors]


def _is_lost(spec: ClusterSpec, node: ObservedNode) -> bool:
    lost = len(_lost_disks(spec, node))
    return lost > 0 and spec.fencing.level(len(spec.fencing.disks) - lost) == LOST


def _unreadable(spec: ClusterSpec, node: ObservedNode) -> Iterator[Problem]:
    for disk in _lost_disks(spec, node):
        text = f"SBD disk {disk}: {node.errors[slots_of(disk)]}"
        yield Problem(node.name, text, code="SBD_DISK_UNREADABLE")


def _slots(node: ObservedNode, judged: set[str]) -> Iterator[Problem]:
    """A fenced host that was removed, or is out of service, keeps its message: that is no fault."""
    for disk, slots in node.slots.items():
        if node.name not in slots:
            text = f"{node.name} has no slot on SBD disk {disk}"
            yield Problem("", text, code="SBD_SLOT_MISSING")
        for name, message in slots.items():
            if message != "clear" and name in judged:
                text = f"SBD slot of {name} on {disk} holds the message {message}"
                yield Problem("", text, code="SBD_MESSAGE")


def files(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the files that all nodes have to have, and that differ."""
    digests: dict[str, dict[str, str]] = {}
    for node in status.snapshot.nodes:
        for path, digest in node.files.items():
            digests.setdefault(path, {})[node.name] = digest
    for path, by_node in digests.items():
        missing = [name for name, digest in by_node.items() if not digest]
        if missing:
            yield Problem(", ".join(missing), f"has no {path}", "run a highstate", "CONFIG_DIFFERS")
        elif len(set(by_node.values())) > 1:
            listed = ", ".join(f"{name} {digest[:12]}" for name, digest in by_node.items())
            text = f"{path} differs between nodes: {listed}"
            yield Problem("", text, "run a highstate", "CONFIG_DIFFERS")


def faults(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield what the cluster's own programs find wrong with it."""
    for node in status.snapshot.nodes:
        for program, lines in node.faults.items():
            for line in lines:
                yield Problem(node.name, f"{program}: {line}", code="FAULT")


def drift(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the parts of nodes that are not as the pillar says, where they were compared."""
    for where in status.drift:
        yield Problem("", f"{where} differs from the pillar", code="DRIFT")
