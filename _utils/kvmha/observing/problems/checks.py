"""The problems of a cluster, and the notes that are worth knowing beside them.

All who judge a cluster do it here: the status, a deployment's gates, drills. Each runs the
checks that matter to it. ``docs/reference/status-codes.md`` says what each code means.

With separate rules, these three would disagree about one cluster, and each would miss faults that
another finds. An operator's override, such as a standby or a stopped VM, is always a note.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from dataclasses import replace

from kvmha.core.errors import Problem, texts
from kvmha.core.immutable import immutable
from kvmha.core.printable import short
from kvmha.core.unknown import Unknown
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import RESERVATION
from kvmha.observing.facts import fencing_history
from kvmha.observing.facts.aspects import (
    BASIC,
    Aspect,
    Comparison,
    Examination,
    Failovers,
    Host,
    MinionState,
    Storage,
)
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.problems import (
    backups,
    capacity,
    cluster,
    fast_failover,
    guests,
    pinned,
    placement_rules,
    settings,
    storage,
    time_zones,
    vms,
)
from kvmha.observing.problems.status import Status, combined
from kvmha.stack.corosync.warnings import single_link
from kvmha.stack.history import failover_result


@immutable
class Check:
    """Functions that judge. The check fails while an aspect that it ``needs`` is unknown.

    The aspects that it ``uses`` add detail, or excuse a problem.
    """

    judges: tuple[Callable[[ClusterSpec, Status], Iterator[Problem]], ...]
    needs: tuple[Aspect, ...] = ()
    uses: tuple[Aspect, ...] = ()


# In the order in which problems are told: the worst first.
CHECKS = {
    "twice": Check((vms.twice,), (Aspect.HYPERVISOR, Aspect.HOST)),
    "answers": Check((cluster.silent,), (Aspect.MINION,)),
    "hosts": Check((cluster.sick_hosts,), (Aspect.CRM, Aspect.SERVICES)),
    "held": Check((cluster.held,), (Aspect.HOST,)),
    "key": Check((cluster.switching,), (Aspect.AUTHKEY,)),
    "erased": Check((cluster.erased,)),
    "checked": Check((storage.being_checked,), uses=(Aspect.OVERRIDES,)),
    "membership": Check((cluster.membership, cluster.pacemaker), (Aspect.MEMBERSHIP, Aspect.CRM)),
    "nodelist": Check((cluster.unlisted,)),
    "fencing": Check((cluster.fencing,), (Aspect.CRM, Aspect.WATCHDOG, Aspect.SBD_DISKS)),
    "reserve": Check((cluster.links,), (Aspect.NETWORK,)),
    "uplinks": Check((cluster.uplinks,), (Aspect.NETWORK,)),
    "past": Check((cluster.fencing_failed,), uses=(Aspect.EVENTS,)),
    "disks": Check((storage.disks,), (Aspect.DEVICES,), (Aspect.WATCHDOG,)),
    "storage": Check(
        (storage.unreachable, storage.storage), (Aspect.HOST, Aspect.STORAGE, Aspect.FILESYSTEMS)
    ),
    "paths": Check((storage.failed_paths,), (Aspect.REDUNDANCY,)),
    "space": Check((storage.full,), (Aspect.FILESYSTEMS,)),
    "labels": Check((storage.labels,), (Aspect.LABELS,)),
    "vms": Check(
        (vms.places, lambda _, status: guests.failing(status.snapshot)),
        (Aspect.CRM, Aspect.HYPERVISOR, Aspect.HOST, Aspect.SCHEDULE, Aspect.ADOPTION),
        (Aspect.TASKS, Aspect.MOVES, Aspect.CATALOGUES, Aspect.CONFIGURATION, Aspect.OVERRIDES),
    ),
    "adopted": Check((vms.adopted_down,), (Aspect.ADOPTION,)),
    "resources": Check((vms.resources,), (Aspect.CRM,), (Aspect.ADOPTION,)),
    "units": Check((cluster.units,), (Aspect.SERVICES,)),
    "backups": Check((backups.of_directory, backups.of_vms), (Aspect.VM_BACKUPS,)),
    "examination": Check(
        (storage.test_files, cluster.files, cluster.faults), (Aspect.EXAMINATION,)
    ),
    "messages": Check((cluster.undelivered,), (Aspect.EVENTS,)),
    "drift": Check((cluster.drift,), (Aspect.COMPARISON,)),
}
# A filesystem that does not answer explains why these are unknown.
_ON_FILESYSTEMS = (
    *(Aspect.SERIAL, Aspect.LABELS, Aspect.MOVES, Aspect.FAILOVERS),
    *(Aspect.VM_BACKUPS, Aspect.TASKS, Aspect.CATALOGUES),
)


def needs_of(checks: Iterable[str]) -> frozenset[Aspect]:
    """Return the aspects to ask for before these ``checks``, names of CHECKS."""
    return BASIC.union(*(CHECKS[name].needs + CHECKS[name].uses for name in checks))


def status(
    spec: ClusterSpec,
    snapshot: Snapshot,
    proofs: fencing_history.FencingHistory | None = None,
    deleted: Mapping[str, str] | None = None,
    on_other_disks: Collection[str] = (),
) -> Status:
    """Return the status of the cluster of ``spec``; ``proofs`` is the ledger as it was kept."""
    observed = replace(combined(spec, snapshot, proofs), deleted=deleted or {})
    verdict = problems(spec, observed)
    remarks = (
        *notes(spec, observed, on_other_disks),
        *vms.unlisted(spec, observed),
        *_failover_doubts(spec, snapshot),
    )
    return replace(
        observed,
        problems=tuple(texts(verdict)),
        notes=tuple(texts(remarks)),
        problem_codes=tuple(problem.code for problem in verdict),
        note_codes=tuple(note.code for note in remarks),
    )


def problems(
    spec: ClusterSpec, status: Status, checks: Collection[str] | None = None
) -> tuple[Problem, ...]:
    """Return the problems, the worst of a kind first; nothing for a cluster that is well.

    With ``checks``, names of CHECKS, only the problems of those. Nodes that are out of service
    are not judged.
    """
    if out := status.snapshot.out_of_service:
        nodes = tuple(node for node in status.snapshot.nodes if node.name not in out)
        status = replace(status, snapshot=replace(status.snapshot, nodes=nodes))
    listed = [
        problem
        for name, check in CHECKS.items()
        if checks is None or name in checks
        for judge in check.judges
        for problem in judge(spec, status)
    ]
    needs = None if checks is None else {key for name in checks for key in CHECKS[name].needs}
    return tuple(dict.fromkeys([*listed, *_unobserved(status.snapshot, needs)]))


def notes(
    spec: ClusterSpec, status: Status, on_other_disks: Collection[str] = ()
) -> tuple[Problem, ...]:
    """Return remarks that are no faults: operators' marks, past failures, fencing never proven."""
    marks = [
        Problem("", str(mark.get("text")), code=str(mark.get("code", "")))
        for mark in status.snapshot.marks
    ]
    return (
        *cluster.disks_spared(spec, status),
        *settings.unsafe(spec, status.snapshot),
        *fast_failover.unready(spec, status.snapshot),
        *storage.fewer_paths(status),
        *storage.not_queued(spec, status.snapshot),
        *storage.filling(status),
        *dict.fromkeys(marks),
        *vms.past_failures(status),
        *vms.restarts_pending(status, on_other_disks),
        *pinned.notes(spec, status.snapshot),
        *placement_rules.unmet(spec, status.snapshot),
        *vms.busy(status.snapshot),
        *vms.snapshots(status.snapshot),
        *capacity.of_status(spec, status.snapshot),
        *_unproven(spec, status),
        *single_link(spec),
        *time_zones.differing(spec, status.snapshot.each(Host)),
        *_locks_on_one_link(status),
        *guests.unchecked(spec, status.snapshot),
    )


def _unproven(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    for device in dict.fromkeys(device for proof in status.ledger for device in proof.devices):
        if device == RESERVATION and spec.fencing.fast_failover:
            continue  # no test of fencing uses it, and each host proves it by itself
        if nodes := ", ".join(proof.node for proof in status.ledger if device in proof.unproven):
            text = f"no record that {device} has ever fenced {nodes}"
            yield Problem("", text, code="FENCING_UNPROVEN")


def _locks_on_one_link(status: Status) -> Iterator[Problem]:
    several = any(link.number for link in status.links)
    names = [name for name, it in status.snapshot.each(Storage).items() if it.locks_over == "tcp"]
    if several and names:
        text = "DLM uses TCP on link 0 only: shared storage hangs if that link fails"
        hint = "switch to SCTP: see docs/how-to/filesystems.md"
        yield Problem("", text, hint, "LOCKS_ON_ONE_LINK")


def _unobserved(snapshot: Snapshot, needs: Collection[Aspect] | None) -> Iterator[Problem]:
    """Yield the unknown aspects among ``needs``, or among all that were asked for."""
    for node in snapshot.nodes:
        unread: Iterable[tuple[str, str]] = _unread(node, needs) if node.answered else ()
        if node.failure and (needs is None or Aspect.MINION in needs or (needs and node.answered)):
            unread = [("the node", node.failure)]
        for label, reason in unread:
            text = f"cannot check {label}: {short(reason, 500)}"
            yield Problem(node.name, text, code="UNOBSERVED")


def _unread(node: ObservedNode, needs: Collection[Aspect] | None) -> Iterator[tuple[str, str]]:
    """Yield label and reason; unreadable disks and filesystems have problems of their own."""
    for aspect in filter(node.was_asked if needs is None else needs.__contains__, Aspect):
        match getattr(node, aspect.value):
            case Unknown(reason):
                if needs is not None or not (aspect in _ON_FILESYSTEMS and node.failing_mounts):
                    yield aspect.labels[0], reason
            case MinionState(pillar_error=reason) if reason:
                yield "pillar", reason
            case Comparison(uncompared=parts):
                yield from ((f"drift of {part}", reason) for part, reason in parts.items())
            case Examination(unexamined=parts):
                explained = "test files" if node.failing_mounts else ""
                yield from (item for item in parts.items() if item[0] != explained)


def _failover_doubts(spec: ClusterSpec, snapshot: Snapshot) -> tuple[Problem, ...]:
    """Return whether the proof of a failover is old or missing; nothing where it cannot be read."""
    name = failover_result.vm_to_prove(spec)
    filesystem = next((spec.filesystem_of(vm) for vm in spec.vms if vm.name == name), None)
    read = [
        failovers
        for node, failovers in snapshot.each(Failovers).items()
        if filesystem and snapshot.node(node).has_mounted(filesystem.mount)
    ]
    proofs = {vm: proof for it in read for vm, proof in it.proofs.items()}
    return failover_result.doubts(spec, proofs) if read else ()
