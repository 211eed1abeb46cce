"""Removal of a node that left the pillar: from the host itself, and from Pacemaker and SBD."""

from __future__ import annotations

import platform
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused, TimedOut
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.snapshot import HALTED
from kvmha.observing.readers.incidents import power_cuts
from kvmha.stack.corosync import corosync
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.fencing import sbd
from kvmha.stack.fencing.watchdog import nowayout
from kvmha.stack.host import boot, runtime, services
from kvmha.stack.host import timer as host_timer
from kvmha.stack.monitoring.desired import METRICS
from kvmha.stack.node_calls import Minion, NodeContext, acts, looks
from kvmha.stack.notifications import notifications
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib.address import address
from kvmha.stack.resources.transition.transition import plain, transition
from kvmha.stack.services import cluster_services, network_wait
from kvmha.stack.vm_backup.desired import DIRECTORY_ERROR
from kvmha.stack.vm_backup.desired import TIMER as BACKUPS
from kvmha.stack.vms.libvirt import desired_migration, migration_setup
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.stack.vms.libvirt.openssh import Ssh

NODE = "cib:node/"
_UNITS = ("pacemaker", "corosync-qdevice", "corosync", "sbd", "o2cb")
# Copies of the CIB have the passwords of fence devices.
_COPIES = ("/var/lib/pacemaker/cib", "/var/lib/pacemaker/pengine")


# --- on the node that leaves -------------------------------------------------------------------


@immutable
class Departure:
    """The ``plan`` for removing a host from the cluster, and some facts about that host.

    The facts are included because cluster snapshots omit nodes that have left the pillar.
    ``nowayout`` names the driver of SBD's watchdog, if the watchdog would reset the host when SBD
    stops.
    """

    has_single_lines = True

    plan: Plan
    nowayout: str
    paused: tuple[str, ...]
    power_cuts: Mapping[str, int]


@looks
def plan_departure(minion: Minion, cluster: str) -> Departure:
    """Plan the removal of this host, which may have no pillar, from ``cluster``."""
    todo = plan_leave(cluster, platform.node())
    return Departure(todo, nowayout(), tuple(paused(minion.runner)), power_cuts())


@acts
def depart(minion: Minion, cluster: str, expect: str | None, migration_user: str) -> Plan:
    """Remove this host from ``cluster``; ``expect`` is the digest of ``plan_departure``'s plan.

    Raises Refused while resources are active here.
    """
    todo = plan_leave(cluster, platform.node())
    todo.carry_out(expect, lambda: leave(minion.runner, todo.base, migration_user))
    return todo


def plan_leave(cluster: str, name: str) -> Plan:
    """Plan the removal of this host from ``cluster``; ``name`` is the host's name.

    The plan is empty if the host is not configured for that cluster. The plan's ``base`` field is
    set to ``name``.
    """
    conf = corosync_conf.parse(files.read(corosync.CONF) or "")
    if conf.section("totem").get("cluster_name") != cluster:
        return Plan(base=name)
    text = "disable its cluster services, delete corosync.conf, its keys and the CIB"
    change = Change(
        Action.RUN, f"cluster:{name}.leave", None, text, Disruption.CLUSTER_STOP, (name,)
    )
    return Plan((change,), name)


def paused(runner: Runner) -> list[str]:
    """Return the VMs that are paused here. A host whose libvirt is broken can still be removed."""
    try:
        return [name for name, vm in Libvirt(runner).domains().items() if vm.state in HALTED]
    except KvmhaError:
        return []


def leave(runner: Runner, name: str, migration_user: str = "") -> None:
    """Stop and disable the cluster services of this host, and delete their configuration.

    corosync.conf is deleted last, so that the next run continues an interrupted removal.
    """
    cluster_services.refuse_reset(name)  # before the expected votes change
    _keep_quorum(runner, name)
    cluster_services.stop(runner, name)
    boot.remove(runner)
    cluster_services.release(runner)
    there = [unit for unit, state in services.show(runner, _UNITS).items() if state[0] == "loaded"]
    runner.run(["systemctl", "disable", *there])
    runner.run(["systemctl", "stop", "o2cb"], ok=None)
    remove_own_services(runner)
    _end_trust(runner, migration_user)
    copies = [path for folder in _COPIES for path in Path(folder).glob("*") if path.is_file()]
    for path in (*copies, corosync.AUTHKEY, corosync.CONF):
        files.remove(path)
    runner.run(["sync", "--file-system", str(corosync.CONF.parent)])


def remove_own_services(runner: Runner, root: Path = Path("/")) -> None:
    """Stop and delete kvmha's timers and services, then the code that they run."""
    for timer in (METRICS, BACKUPS):
        host_timer.remove(runner, timer, root)
    files.remove(files.below(root, DIRECTORY_ERROR))
    notifications.remove(runner, root)
    network_wait.remove(runner, root)
    runtime.remove(root)


def _end_trust(runner: Runner, user: str) -> None:
    """Delete the migration keys, so that the remaining nodes cannot control libvirt here."""
    try:
        ssh = Ssh(runner, user)
    except KvmhaError:  # the pillar got this user after the host's last deployment
        ssh = Ssh(runner)
    nobody, observed = desired_migration.DesiredTrust(), ssh.observe()
    ssh.apply(nobody, observed, desired_migration.plan(nobody, observed))
    migration_setup.remove_certificates_and_routes()


def _keep_quorum(runner: Runner, name: str) -> None:
    """Lower the expected votes if the others would otherwise lose quorum when ``name`` leaves."""
    nodes = corosync_conf.nodes(corosync_conf.parse(files.read(corosync.CONF) or ""))
    own = sum(int(node.get("quorum_votes") or 1) for node in nodes if node.get("name") == name)
    quorum = corosync.quorum(runner)
    if not quorum or not quorum.quorate or quorum.votes - own >= quorum.needed:
        return
    if 2 * own >= quorum.votes:
        raise Refused(f"the other nodes would lose quorum without the votes of {name}")
    runner.run(["corosync-quorumtool", "-e", str(quorum.votes)])

    def missing() -> str:
        now = corosync.quorum(runner)
        is_safe = now and now.votes - own >= now.needed
        return "" if is_safe else f"the other nodes would lose quorum without {name}"

    eventually(missing, timeout=10)


# --- on a node that stays ----------------------------------------------------------------------


@looks
def former_ids(here: NodeContext) -> dict[str, str]:
    """Return name -> ID of the nodes that are in Pacemaker but not in the pillar."""
    return {node.get("uname"): node.get("id") for node in _former(here.runner, here.cluster)}


def plan_forget(runner: Runner, spec: ClusterSpec) -> Plan:
    """Plan the removal of former nodes from Pacemaker and from SBD's disks."""
    changes = []
    for node in _former(runner, spec):
        name = node.get("uname")
        changes += [
            Change(Action.DELETE, address(item), f"for {name}") for item in _references_to(node)
        ]
        changes.append(Change(Action.DELETE, f"{NODE}{name}", node.get("id")))
        text = "free it, unless Pacemaker's controller keeps the node"
        slots = (f"sbd:{disk}:slot[{name}]" for disk in _slots_of(spec, name))
        changes += [Change(Action.RUN, slot, None, text) for slot in slots]
    return Plan(tuple(changes))


def forget(runner: Runner, spec: ClusterSpec) -> None:
    """Remove the former nodes from Pacemaker and from SBD's disks, as ``plan_forget`` planned.

    Raises Refused unless the cluster has quorum and knows that these nodes are down. A cluster that
    has just started fences them first: that is waited for, up to ``deadlines.membership``.
    """
    former = _former(runner, spec)

    def unfenced() -> str:
        now = pacemaker.status(runner)
        states = (now["nodes"].get(node.get("uname"), {}) for node in former)
        return "unclean" if now["quorate"] and any(state.get("unclean") for state in states) else ""

    with suppress(TimedOut):  # refused below
        eventually(unfenced, timeout=spec.deadlines.membership.total_seconds(), interval=3)
    status = pacemaker.status(runner)
    for name in (node.get("uname") for node in former):
        state = status["nodes"].get(name, {})
        if not status["quorate"] or any(map(state.get, ("online", "unclean", "pending"))):
            raise Refused(f"{name} is not known to be down", hint="salt-run kvmha.plan")
    for node in former:
        name = node.get("uname")
        transition(runner, plain(runner, f"forget {name}", partial(_delete_references, name)))
        runner.run(["crm_node", "--force", "--remove", name])
        if not _is_remembered(runner, name):
            for disk in _slots_of(spec, name):
                sbd.free_slot(disk, name)
    eventually(lambda: plan_forget(runner, spec).text(), timeout=30)


def as_done(runner: Runner, todo: Plan) -> Plan:
    """Return the changes that ``forget`` really made, given its plan ``todo``.

    ``forget`` keeps the SBD slots of a node that Pacemaker still lists. The removal of those slots
    is dropped from the plan, and a note explains why.
    """
    removed = (c.address.removeprefix(NODE) for c in todo.changes if c.address.startswith(NODE))
    kept = [name for name in removed if _is_remembered(runner, name)]
    slots = tuple(f":slot[{name}]" for name in kept)
    notes = [
        f"Pacemaker still lists {name} as lost, so any SBD slot of it stays (hint: "
        "docs/how-to/nodes.md#limits-of-node-removal)"
        for name in kept
    ]
    return Plan(tuple(c for c in todo.changes if not c.address.endswith(slots))).noted(*notes)


def _is_remembered(runner: Runner, name: str) -> bool:
    """Return True if Pacemaker's controller still lists the removed node ``name``.

    This was observed with Pacemaker 2.1.5. The next DC then writes the node into the CIB again, and
    a cold start of the cluster has to fence it. If the node's SBD slot is gone, that fencing fails,
    and no VM starts.
    """
    return name in runner.run(["crm_node", "--list"]).stdout.split()


def _former(runner: Runner, spec: ClusterSpec) -> list[Any]:
    """Return the CIB's corosync nodes that the pillar does not name."""
    names = {node.name for node in spec.nodes} | {node.name for node in spec.cib.nodes}
    nodes = cib.parse(pacemaker.query(runner) or cib.EMPTY).iterfind("configuration/nodes/node")
    return [
        node
        for node in nodes
        if node.get("uname") not in names and node.get("type", "member") == "member"
    ]


def _delete_references(name: str, root: Any) -> None:
    for node in root.xpath("configuration/nodes/node[@uname=$name]", name=name):
        for item in _references_to(node):
            item.getparent().remove(item)


def _references_to(node: Any) -> list[Any]:
    path = "../../constraints/rsc_location[@node=$name] | ../../fencing-topology/*[@target=$name]"
    return list(node.xpath(path, name=node.get("uname")))


def _slots_of(spec: ClusterSpec, name: str) -> list[str]:
    """Return the SBD disks that have a slot for the node ``name``.

    Unreadable disks are skipped, because the cluster's status reports them.
    """
    disks = []
    for disk in spec.fencing.disks:
        with suppress(KvmhaError):
            disks += [disk] if name in sbd.read_header(disk)[1] else []
    return disks
