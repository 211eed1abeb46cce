"""Whether a cluster stands as one of the outcomes that were predicted, and if not, why not."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from itertools import pairwise

from kvmha.core.unknown import Unknown
from kvmha.observing.facts.aspects import Aspect, known
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.operations.drills import guests
from kvmha.stack.corosync.quorum import Outcome, Partition


def matching(
    outcomes: Collection[Outcome], snapshot: Snapshot, down: Collection[str] | None
) -> list[Outcome]:
    """Return the outcomes as which the cluster stands in ``snapshot``.

    ``down`` are the nodes that were seen to end since the fault: to start anew, or to be silent;
    with None it does not matter who did. A partition is there when those of its nodes that
    answer tell it, each the same. A node that is to be fenced is not while others still call it
    unclean.
    """
    pending = unclean(snapshot)
    return [
        outcome
        for outcome in outcomes
        if has_partitions(outcome, snapshot)
        and (down is None or set(outcome.fenced) == set(down))
        and not pending & set(outcome.fenced)
    ]


def has_partitions(outcome: Outcome, snapshot: Snapshot) -> bool:
    """Return True if the nodes that respond report the partitions of ``outcome``."""
    return _observed(snapshot) == _visible(outcome, snapshot)


def is_forming(outcomes: Collection[Outcome], snapshot: Snapshot) -> bool:
    """Tell whether corosync is between two of ``outcomes``: nodes disagree on their members.

    A node reports its last membership until it has agreed on a new one. With a partial cut that
    can take minutes, while another node already reports the next. Each report still has to be a
    predicted partition, with the predicted quorum.
    """
    predicted = {part for outcome in outcomes for part in _visible(outcome, snapshot)}
    members = [name for part in snapshot.partitions for name in part.members]
    return len(set(members)) < len(members) and _observed(snapshot) <= predicted


def down_in(snapshots: Sequence[Snapshot], names: Collection[str]) -> set[str]:
    """Return the nodes of ``names`` that ended within ``snapshots``.

    That is who has booted since, and who is silent in the last two snapshots: once can be a late
    answer. A node that responds again without having booted was only slow, or frozen.
    """
    return {name for name in names if _ended(snapshots, name)}


def boots_in(snapshots: Sequence[Snapshot], name: str) -> int:
    """Return how often the node ``name`` was seen to have booted within ``snapshots``."""
    hosts = ((snapshot.time, known(snapshot.node(name).host)) for snapshot in snapshots)
    uptimes = [(time, host.uptime) for time, host in hosts if host and host.uptime]
    return sum(new < max(old, now - then) for (then, old), (now, new) in pairwise(uptimes))


def place_problems(snapshot: Snapshot, vms: Collection[str]) -> list[str]:
    """Return in sentences which of ``vms`` do not run; nothing where no partition has quorum."""
    if not any(part.quorate for part in snapshot.partitions):
        return []
    return list(filter(None, (guests.absence(snapshot, vm) for vm in vms)))


def service_problems(snapshot: Snapshot, down: Collection[str]) -> list[str]:
    """Return in sentences which nodes cannot be checked, or have quorum but lack a service.

    The nodes that were ``down`` may still be starting.
    """
    problems = []
    for node in snapshot.nodes:
        if not node.answered or node.name in down:
            continue
        if node.unknown(Aspect.QEMU):
            problems.append(f"{node.name}: cannot list its QEMU processes")
        if node.is_quorate:
            problems += [f"{node.name}: {why}" for why in _missing_services(node)]
    return problems


def _missing_services(node: ObservedNode) -> Iterator[str]:
    if isinstance(node.crm, Unknown):
        yield node.unknown(Aspect.CRM)
    elif not (node.crm.running and node.name in node.crm.online):
        yield "Pacemaker is not running"
    elif not node.crm.dc:
        yield "Pacemaker has no DC"
    if isinstance(node.watchdog, Unknown):
        yield node.unknown(Aspect.WATCHDOG)
    elif node.watchdog.sbd is False:
        yield "sbd is not running"


def storage_problems(snapshot: Snapshot, without: str = "") -> list[str]:
    """Return in sentences where a mounted filesystem does not answer though there is quorum.

    ``without`` is a node whose disks are away on purpose.
    """
    return [
        f"{node.name}: filesystem {mount}: {reason}"
        for node in snapshot.nodes
        if node.is_quorate and node.name != without
        for mount, reason in node.failing_mounts.items()
    ]


def partitions_text(partitions: Collection[Partition]) -> str:
    """Return partitions as words: ``{ha-host1, ha-host2} with quorum; {ha-host3} without``."""
    texts = [
        f"{{{', '.join(part.members)}}} {'with' if part.quorate else 'without'} quorum"
        for part in partitions
    ]
    return "; ".join(texts) or "no partition"


def outcome_text(outcome: Outcome) -> str:
    """Return an outcome as words."""
    fenced = f"; fenced: {', '.join(outcome.fenced)}" if outcome.fenced else ""
    return partitions_text(outcome.partitions) + fenced


def mismatch(snapshot: Snapshot, down: Collection[str]) -> str:
    """Return what was seen, where it is none of the outcomes."""
    text = partitions_text(snapshot.partitions)
    silent = [node.name for node in snapshot.nodes if not node.answered]
    if silent:
        text += f"; silent: {', '.join(silent)}"
    if down:
        text += f"; went down: {', '.join(sorted(down))}"
    if pending := unclean(snapshot):
        text += f"; unclean: {', '.join(sorted(pending))}"
    return text


def _observed(snapshot: Snapshot) -> set[tuple[tuple[str, ...], bool]]:
    return {(part.members, part.quorate) for part in snapshot.partitions}


def _visible(outcome: Outcome, snapshot: Snapshot) -> set[tuple[tuple[str, ...], bool]]:
    """Return the partitions of ``outcome`` that somebody who answers is a member of."""
    answering = {node.name for node in snapshot.nodes if node.answered}
    return {
        (tuple(sorted(part.members)), part.quorate)
        for part in outcome.partitions
        if answering & set(part.members)
    }


def unclean(snapshot: Snapshot) -> set[str]:
    """Return the nodes that a partition with quorum is about to fence."""
    return {
        name
        for node in snapshot.nodes
        if node.is_quorate and (crm := known(node.crm))
        for name, flags in crm.flags.items()
        if "unclean" in flags
    }


def _ended(snapshots: Sequence[Snapshot], name: str) -> bool:
    silent, uptime, seen = 0, 0.0, 0.0
    for snapshot in snapshots:
        node = snapshot.node(name)
        if (host := known(node.host)) and host.uptime:
            has_booted = host.uptime < max(uptime, snapshot.time - seen) if uptime else silent > 1
            if has_booted:
                return True
            silent, uptime, seen = 0, host.uptime, snapshot.time
        elif not node.answered:
            silent += 1
        elif silent == 1:
            silent = 0
    return silent > 1
