"""Health checks of the nodes: membership, links, fencing and services."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from kvmha.core.errors import Problem
from kvmha.core.plan import DEPLOY
from kvmha.core.printable import short
from kvmha.core.values import age, duration
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import (
    Authkey,
    Crm,
    Events,
    Examination,
    Host,
    Membership,
    Network,
    Services,
    known,
)
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.problems import waiting
from kvmha.observing.problems.status import Status
from kvmha.stack.corosync.quorum import Partition
from kvmha.stack.host.desired_boot import HINT as WAITING_HINT

_LATE = 900  # seconds after which an undelivered notification is a problem


def silent(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report the nodes that do not respond over Salt."""
    names = [node.name for node in status.snapshot.nodes if not node.answered]
    if names:
        yield Problem(", ".join(names), "no response over Salt", code="NODE_SILENT")


def membership(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report stopped corosync, partitions, missing members, lost quorum and lost qdevice votes."""
    yield from _without_corosync(status)
    if len(status.partitions) > 1:
        yield _partitioned(status.snapshot, status.partitions)
    else:
        members = {name for part in status.partitions for name in part.members}
        away = [node.name for node in spec.nodes if node.name not in members]
        away = [name for name in away if not status.snapshot.reason_of(name)]
        if away and members:
            text = f"not a member of the cluster{_effect_on_vms(status, away)}"
            yield Problem(", ".join(away), text, code="NODE_AWAY")
    for name, own in status.snapshot.each(Membership).items():
        if own.running and not own.quorate:
            absent = [other.name for other in spec.nodes if other.name not in own.members]
            if absent and waiting.waits_for_all(own.quorum_flags, own.votes, own.needed):
                yield waiting.problem(name, absent)
            else:
                yield Problem(name, status.quorum[name], code="NO_QUORUM")
        has_all = len(own.members) == len(spec.nodes)
        if spec.corosync.quorum.device.model and has_all and own.votes < own.expected_votes:
            hint = (
                "run corosync-qdevice-tool -s on the node; check that TCP port 5403 of the qnetd "
                "server is open and that tls matches"
            )
            yield Problem(name, "gets no vote from the qdevice", hint, "QDEVICE_SILENT")


def _without_corosync(status: Status) -> Iterator[Problem]:
    for name, own in status.snapshot.each(Membership).items():
        host = known(status.snapshot.node(name).host)
        if own.running or (host and host.held):
            continue
        text, hint = "corosync is not running", "run journalctl -b -u corosync -u sbd on the node"
        if delayed := _delayed(status.snapshot.node(name)):
            text, hint = delayed, ""
        elif host and host.boot_wait:
            text, hint = f"the cluster services {host.boot_wait}", WAITING_HINT
        yield Problem(name, text, hint, "COROSYNC_STOPPED")


def _delayed(node: ObservedNode) -> str:
    """Return when ``node`` joins, if it waits for SBD's start delay."""
    if not ((host := known(node.host)) and host.start_delay):
        return ""
    return f"waits for SBD's start delay, and joins by itself in about {host.start_delay} s"


def _effect_on_vms(status: Status, away: list[str]) -> str:
    """Return a message suffix on how the loss of the nodes ``away`` affects the VMs, if known."""
    snapshot = status.snapshot
    vms = [vm for vm in status.vms if not snapshot.is_stopped(vm.resource)]
    if not (snapshot.quorate_view and vms):
        return ""
    if any(map(snapshot.is_unclean, away)):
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
    """Report cluster members that are not in the pillar: they may still run VMs and have votes."""
    members = {name for it in status.snapshot.each(Membership).values() for name in it.members}
    for name in sorted(members - {it.name for it in spec.nodes}):
        text = "is still a cluster member, but no longer listed in nodes"
        yield Problem(name, text, "salt-run kvmha.plan shows its removal", "NODE_UNLISTED")


def end_maintenance_command(node: str) -> str:
    """Return the command that ends the maintenance of ``node``."""
    return f"salt-run kvmha.maintenance {node} end=True confirm={node}"


def held(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report the nodes whose cluster services are masked, as after ``kvmha.stop``."""
    if names := [name for name, host in status.snapshot.each(Host).items() if host.held]:
        hint = f"salt-run kvmha.start confirm={spec.cluster.name}"
        out = (name for name in names if status.snapshot.reason_of(name, needs_quorum=False))
        if node := next(out, ""):  # the others lost quorum
            hint = end_maintenance_command(node)
        yield Problem(", ".join(names), "the cluster services are masked", hint, "CLUSTER_STOPPED")


def switching(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report an unfinished key rotation: nodes whose corosync would restart with another key."""
    if names := [node for node, key in status.snapshot.each(Authkey).items() if key.switching]:
        text = "the key rotation is unfinished: a node that restarts now cannot rejoin"
        hint = f"salt-run kvmha.rotate_key live=True confirm={spec.cluster.name}"
        yield Problem(", ".join(names), text, hint, "KEY_ROTATION_UNFINISHED")


def erased(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report a CIB that seems erased, because Pacemaker lists every resource as an orphan.

    Deploying onto such a CIB is dangerous. Once it has fencing devices again, they would reset the
    hosts that still run the orphaned resources.
    """
    for view in status.snapshot.views.values():
        orphans = {name for name, states in view.troubles.items() if "orphaned" in states}
        if orphans and orphans == set(view.resources):
            text = "the CIB has no resources and may have been erased: Pacemaker stops all of them"
            yield Problem("", text, "docs/how-to/config-backup.md#the-cib-was-erased", "CIB_ERASED")


def _partitioned(snapshot: Snapshot, partitions: tuple[Partition, ...]) -> Problem:
    listed = " | ".join(_partition_text(snapshot, part) for part in partitions)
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


def _partition_text(snapshot: Snapshot, part: Partition) -> str:
    """Describe a partition: ``ha-host1, ha-host2 (quorate, DC ha-host1)``."""
    details = ["quorate" if part.quorate else "no quorum"]
    if snapshot.knows_dc(part):
        details.append(f"DC {part.dc}" if part.dc else "no DC")
    return f"{', '.join(part.members)} ({', '.join(details)})"


def pacemaker(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report stopped Pacemaker, a missing or disputed DC, and pending or offline members."""
    snapshot = status.snapshot
    crms = {
        name: it for name, it in snapshot.each(Crm).items() if snapshot.node(name).runs_corosync
    }
    for name, crm in crms.items():
        if not crm.running:
            text = _delayed(snapshot.node(name)) or "Pacemaker is not running"
            yield Problem(name, text, code="PACEMAKER_STOPPED")
        elif not crm.dc:
            yield Problem(name, "Pacemaker has no DC", code="NO_DC")
    for part in status.partitions:
        dcs = dict.fromkeys(crm.dc for name, crm in crms.items() if name in part.members and crm.dc)
        if len(dcs) > 1:
            text = f"{', '.join(part.members)} do not agree on the DC: {', '.join(dcs)}"
            yield Problem("", text, code="DC_DISPUTED")
    for observer, view in snapshot.views.items():
        yield from _flagged(observer, view, "pending", "NODE_PENDING")
        own = known(snapshot.node(observer).membership)
        if own and (away := [name for name in own.members if _is_offline(status, view, name)]):
            text = f"{', '.join(away)} offline in Pacemaker, reported by {observer}"
            yield Problem("", text, code="NODE_OFFLINE")


def _is_offline(status: Status, view: Crm, name: str) -> bool:
    """Return True if the node ``name`` is not online in the Pacemaker status ``view``.

    The result is False if that node itself reports that its Pacemaker is stopped.
    """
    own = known(status.snapshot.node(name).crm)
    return name not in view.online and (own is None or own.running)


def _flagged(observer: str, view: Crm, flag: str, code: str) -> Iterator[Problem]:
    if names := [name for name, flags in view.flags.items() if flag in flags]:
        yield Problem("", f"{', '.join(names)} {flag}, reported by {observer}", code=code)


def links(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report corosync links that are down between nodes of the same partition.

    Links between different partitions are not reported, because all of those are down.
    """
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
    """Report disabled fencing, unclean nodes, inactive fencing devices and SBD failures."""
    for observer, view in status.snapshot.views.items():
        names = ("stonith_enabled", "fencing_enabled")  # until, and since Pacemaker 3.0.2
        if any(view.options.get(name) is False for name in names):
            yield Problem("", "fencing is disabled", "stonith-enabled", "FENCING_OFF")
        yield from _flagged(observer, view, "unclean", "NODE_UNCLEAN")
    if any(node.runs_pacemaker for node in status.snapshot.nodes):
        for device in status.devices:
            if not device.nodes:
                text = f"fencing device {device.resource} is not active on any node"
                yield Problem("", text, code="FENCING_DEVICE_DOWN")
    for node in status.snapshot.nodes:
        is_due = node.runs_corosync and not _delayed(node)
        if is_due and (watchdog := known(node.watchdog)) and watchdog.sbd is False:
            hint = "run journalctl -b -u sbd on the node"
            yield Problem(node.name, "sbd is not running", hint, "SBD_STOPPED")
        if _is_lost(node):
            yield from _unreadable(node)
            text = f"{node.name} cannot fence with SBD: too few SBD disks are readable"
            yield Problem("", text, code="SBD_DISKS_LOST")
        yield from _slots(spec, status.snapshot, node)


def fencing_failed(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report the nodes whose last fencing failed. The problem remains until a fencing succeeds."""
    for proof in status.ledger:
        if proof.failed:
            yield Problem("", f"the last fencing of {proof.node} failed", code="FENCING_FAILED")


def disks_spared(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report unreadable SBD disks on nodes that can still fence with the remaining disks."""
    for node in status.snapshot.nodes:
        if not _is_lost(node):
            hint = "check the SAN paths: fencing fails if another disk is lost"
            yield from (replace(problem, hint=hint) for problem in _unreadable(node))


def _lost_disks(node: ObservedNode) -> dict[str, str]:
    return dict(sorted(read.unreadable.items())) if (read := known(node.sbd_disks)) else {}


def _disks(node: ObservedNode) -> set[str]:
    """Return the SBD disks that ``node`` actually uses.

    While the SBD disks are being replaced, these can differ from the disks in the pillar.
    """
    return {*read.slots, *read.unreadable} if (read := known(node.sbd_disks)) else set()


def _is_lost(node: ObservedNode) -> bool:
    lost = len(_lost_disks(node))
    return lost > 0 and 2 * lost >= len(_disks(node))


def _unreadable(node: ObservedNode) -> Iterator[Problem]:
    for disk, reason in _lost_disks(node).items():
        yield Problem(node.name, f"SBD disk {disk}: {reason}", code="SBD_DISK_UNREADABLE")


def _slots(spec: ClusterSpec, snapshot: Snapshot, node: ObservedNode) -> Iterator[Problem]:
    """Report SBD disks on which ``node`` has no slot, and slots that hold a message.

    A message is ignored if it is addressed to a host that was removed, is out of service, or uses
    other disks. A host in its start delay is about to clear its slot.
    """
    judged = {other.name: _disks(other) for other in snapshot.nodes if not _delayed(other)}
    for disk, slots in read.slots.items() if (read := known(node.sbd_disks)) else ():
        if node.name not in slots:
            text = f"{node.name} has no slot on SBD disk {disk}"
            yield Problem("", text, code="SBD_SLOT_MISSING")
        for name, message in slots.items():
            if message != "clear" and name in judged and disk in (judged[name] or {disk}):
                text = f"SBD slot of {name} on {disk} holds the message {message}"
                is_fenced = message == "reset" and not snapshot.is_member(name)
                hint = _after_reset(spec, name) if is_fenced else ""
                yield Problem("", text, hint, "SBD_MESSAGE")


def _after_reset(spec: ClusterSpec, name: str) -> str:
    delay = duration(timeouts.derive(spec).delay_start)
    return f"leave it: {name} is fenced, clears its slot itself, and joins {delay} after its boot"


def files(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report configuration files that are missing on a node, or differ between nodes."""
    digests: dict[str, dict[str, str]] = {}
    for node, found in status.snapshot.each(Examination).items():
        for path, digest in found.files.items():
            digests.setdefault(path, {})[node] = digest
    for path, by_node in digests.items():
        missing = [name for name, digest in by_node.items() if not digest]
        if missing:
            yield Problem(", ".join(missing), f"has no {path}", "run a highstate", "CONFIG_DIFFERS")
        elif len(set(by_node.values())) > 1:
            listed = ", ".join(f"{name} {digest[:12]}" for name, digest in by_node.items())
            text = f"{path} differs between nodes: {listed}"
            yield Problem("", text, "run a highstate", "CONFIG_DIFFERS")


def faults(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report the faults that the cluster's own diagnostic tools have found."""
    for node, found in status.snapshot.each(Examination).items():
        for program, lines in found.faults.items():
            for line in lines:
                yield Problem(node, f"{program}: {line}", code="FAULT")


def drift(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report each part of a node's configuration that was found to differ from the pillar."""
    for where in status.drift:
        yield Problem("", f"{where} differs from the pillar", code="DRIFT")


def uplinks(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report the uplinks and bond members that are down on a host."""
    for node, network in status.snapshot.each(Network).items():
        for fault in network.link_faults:
            text = f"{fault.link} is down, or was within the last minute"
            if fault.member:
                yield Problem(node, text, fault.hint, "BOND_MEMBER_DOWN")
            else:
                yield Problem(node, text, fault.hint, "UPLINK_DOWN")


def sick_hosts(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report hosts that cannot start VMs, using Pacemaker's view if a minion does not respond."""
    found = status.snapshot.each(Services).items()
    present = {node: "; ".join(it.host_faults) for node, it in found if it.host_faults}
    hint = "on the node: df -h; journalctl -u kvmha-notifications"
    for node, reason in (status.snapshot.sick_hosts | present).items():
        if node not in status.snapshot.out_of_service:
            yield Problem(node, f"the host is sick: {short(reason, 300)}", hint, "HOST_SICK")


def units(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report kvmha's systemd units that have failed: dead daemons, stopped timers, failed runs."""
    for node, services in status.snapshot.each(Services).items():
        for unit, fault in services.failed_units.items():
            hint = f"{DEPLOY}; for the cause, on the node: journalctl -u {short(unit, 50)}"
            yield Problem(node, short(f"{unit} {fault}", 200), hint, "SERVICE_FAILED")


def undelivered(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report notifications that a node has not delivered for 15 minutes, by recipient."""
    for node, events in status.snapshot.each(Events).items():
        for to, delay in events.undelivered.items():
            if delay.seconds >= _LATE:
                reason = delay.error or "the service kvmha-notifications has not tried it"
                text = f"a message to {to} has waited for {age(delay.seconds)}: {reason}"
                hint = "fix the cause, then salt-run kvmha.notify"
                yield Problem(node, text, hint, "NOTIFY_UNDELIVERED")
