"""The sentences that describe a snapshot on the status page."""

from __future__ import annotations

from collections.abc import Iterable

from kvmha.core.printable import counted
from kvmha.core.unknown import Unknown
from kvmha.observing.facts.aspects import Crm, Hypervisor, Membership, known
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.problems.status import Status
from kvmha.stack.corosync.quorum import Outcome, Partition

_OFF = "shut off"  # libvirt's name for the state


def standing(snapshot: Snapshot) -> str:
    """Describe the cluster's quorum, responding nodes and DC in one sentence."""
    silent = [node.name for node in snapshot.nodes if not node.answered]
    quorate = [partition for partition in snapshot.partitions if partition.quorate]
    answered = f"{len(snapshot.nodes) - len(silent)} of {counted(len(snapshot.nodes), 'node')}"
    quiet = f"; silent: {', '.join(silent)}" if silent else ""
    if not snapshot.each(Membership):
        return f"Quorum unknown: {answered} respond, and none has reported its members{quiet}."
    if not quorate:
        return f"No quorum: {answered} respond, no partition has quorum{quiet}."
    if len(quorate) > 1:
        return f"Split: {len(quorate)} partitions claim quorum{quiet}."
    alone = len(snapshot.partitions) == 1 and len(quorate[0].members) == len(snapshot.nodes)
    who = "all in one partition" if alone else f"quorum with {', '.join(quorate[0].members)}"
    return f"Quorum: {answered} respond, {who}, DC {quorate[0].dc or 'none'}{quiet}."


def condition(status: Status) -> str:
    """Describe the number of problems in the cluster, and its quorum."""
    count = counted(len(status.problems), "problem") if status.problems else "No problems"
    return f"{count}. {standing(status.snapshot)}"


def standing_of(partition: Partition) -> str:
    """Return the members of a partition, whether it has quorum, and its DC."""
    quorum = f"with{'' if partition.quorate else 'out'} quorum"
    return f"{', '.join(partition.members)} {quorum}{f', DC {partition.dc}' * bool(partition.dc)}"


def outcome_text(outcome: Outcome) -> str:
    """Describe the partitions and fenced nodes after a failure, without a final period."""
    parts = [standing_of(partition) for partition in outcome.partitions]
    back = {name for partition in outcome.partitions for name in partition.members}
    parts += [f"{name} fenced{' and back' * (name in back)}" for name in outcome.fenced]
    return "; ".join(parts) or "no partition"


def vm_labels(node: ObservedNode) -> dict[str, str]:
    """Return a label for each active VM on ``node``: its name, and its state unless running."""
    if isinstance(hypervisor := node.hypervisor, Unknown):
        return {}  # ``notes`` has the reason
    return {
        vm: vm if state == "running" else f"{vm} ({state})"
        for vm, state in sorted(hypervisor.domains.items())
        if state != _OFF
    }


def doubles(snapshot: Snapshot, vips: Iterable[str]) -> frozenset[str]:
    """Return the VMs and virtual IP addresses that are active on more than one node."""
    vms = {vm for host in snapshot.each(Hypervisor).values() for vm in host.domains}
    twice = {vm for vm in vms if len(snapshot.hosts(vm)) > 1}
    return frozenset(twice | {vip for vip in vips if len(snapshot.holders(vip)) > 1})


def notes(
    node: ObservedNode, snapshot: Snapshot, daemons: Iterable[str] = ("corosync", "pacemaker")
) -> list[str]:
    """Return the ``daemons`` that are down on a node, its flags, and its errors."""
    views: dict[str, Membership | Crm | None] = {
        "corosync": known(node.membership),
        "pacemaker": known(node.crm),
    }
    down = [name for name in daemons if (view := views[name]) and not view.running]
    lines = [f"{name} is down" for name in down] if node.answered else ["does not respond"]
    all_flags = [other.flags.get(node.name, ()) for other in snapshot.each(Crm).values()]
    lines += dict.fromkeys(flag for flags in all_flags for flag in flags)
    return lines + [f"{part}: {why}" for part, why in node.unread.items()]


def of_cluster(status: Status) -> str:
    """Return a one-line summary of the cluster, followed by a line for each problem."""
    problems = (f"  ! {problem}" for problem in status.problems)
    return "\n".join([f"{status.cluster}: {condition(status)}", *problems])
