"""What is wrong with a cluster now, and what is worth knowing though it is not.

All who judge a cluster do it here: the status, a deployment's gates, drills. Each looks at the
aspects that matter to it. ``docs/reference/status-codes.md`` says what each code means.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from kvmha.core.errors import Problem
from kvmha.core.printable import short
from kvmha.health import capacity, guests, queueing
from kvmha.health import problems_backups as backups
from kvmha.health import problems_cluster as cluster
from kvmha.health import problems_storage as storage
from kvmha.health import problems_units as units
from kvmha.health import problems_uplinks as uplinks
from kvmha.health import problems_vms as vms
from kvmha.health.problems_notifications import undelivered
from kvmha.health.snapshot import ADOPTED, EVERYTHING, SCHEDULED, slots_of, storage_at
from kvmha.spec.cluster import ClusterSpec

if TYPE_CHECKING:
    from kvmha.health.status import Status


@dataclass(frozen=True)
class Aspect:
    """Functions that judge, and the keys of ``ObservedNode.errors`` without which they cannot."""

    judges: tuple[Callable[[ClusterSpec, Status], Iterator[Problem]], ...]
    needs: tuple[str, ...] = ()


# In the order in which problems are told: the worst first.
ASPECTS = {
    "twice": Aspect((vms.twice,)),
    "answers": Aspect((cluster.silent,), (EVERYTHING, "pillar")),
    "held": Aspect((cluster.held,)),
    "key": Aspect((cluster.switching,), ("key",)),
    "erased": Aspect((cluster.erased,)),
    "membership": Aspect((cluster.membership, cluster.pacemaker), ("corosync", "pacemaker")),
    "nodelist": Aspect((cluster.unlisted,)),
    "fencing": Aspect((cluster.fencing,), ("sbd",)),
    "reserve": Aspect((cluster.links,), ("links",)),
    "uplinks": Aspect((uplinks.links_down,)),
    "past": Aspect((cluster.fencing_failed,)),
    "disks": Aspect((storage.disks,), ("disks",)),
    "storage": Aspect((storage.unreachable, storage.storage), ("mounts", "lockspaces")),
    "paths": Aspect((storage.failed_paths,)),
    "space": Aspect((storage.full,)),
    "labels": Aspect((storage.labels,)),
    "vms": Aspect((vms.places,), ("libvirt", "addresses", SCHEDULED, ADOPTED)),
    "adopted": Aspect((vms.adopted_down,)),
    "resources": Aspect((vms.resources,)),
    "units": Aspect((units.failed,)),
    "backups": Aspect((backups.of_directory, backups.of_vms)),
    "examination": Aspect(
        (storage.test_files, cluster.files, cluster.faults),
        ("files", "test files", "crm_verify", "fencing devices"),
    ),
    "messages": Aspect((undelivered,)),
    "drift": Aspect((cluster.drift,)),
}


def problems(
    spec: ClusterSpec, status: Status, aspects: Collection[str] | None = None
) -> tuple[Problem, ...]:
    """Return what is wrong, the worst of a kind first; nothing for a cluster that is well.

    With ``aspects``, names of ASPECTS, only what is wrong with those. Nodes that are out of service
    are not judged.
    """
    if out := status.snapshot.out_of_service:
        nodes = tuple(node for node in status.snapshot.nodes if node.name not in out)
        status = replace(status, snapshot=replace(status.snapshot, nodes=nodes))
    listed = [
        problem
        for name, aspect in ASPECTS.items()
        if aspects is None or name in aspects
        for judge in aspect.judges
        for problem in judge(spec, status)
    ]
    needs = None if aspects is None else {key for name in aspects for key in ASPECTS[name].needs}
    return tuple(dict.fromkeys([*listed, *_unobserved(spec, status, needs)]))


def notes(spec: ClusterSpec, status: Status) -> tuple[Problem, ...]:
    """Return what is no fault by itself: operators' marks, past failures, fencing never proven."""
    marks = [
        Problem("", str(mark.get("text")), code=str(mark.get("code", "")))
        for node in status.snapshot.nodes
        for mark in node.marks
    ]
    return (
        *cluster.disks_spared(spec, status),
        *storage.fewer_paths(status),
        *queueing.notes(spec, status.snapshot),
        *storage.filling(status),
        *dict.fromkeys(marks),
        *vms.past_failures(status),
        *vms.restarts_pending(status),
        *vms.busy(status.snapshot),
        *vms.snapshots(status.snapshot),
        *capacity.of_status(spec, status.snapshot),
        *_unproven(status),
        *_locks_on_one_link(status),
        *guests.unchecked(spec, status.snapshot),
    )


def _unproven(status: Status) -> Iterator[Problem]:
    for device in dict.fromkeys(device for proof in status.ledger for device in proof.devices):
        if nodes := ", ".join(proof.node for proof in status.ledger if device in proof.unproven):
            text = f"no record that {device} has ever fenced {nodes}"
            yield Problem("", text, code="FENCING_UNPROVEN")


def _locks_on_one_link(status: Status) -> Iterator[Problem]:
    several = any(link.number for link in status.links)
    names = [node.name for node in status.snapshot.nodes if node.locks_over == "tcp"]
    if several and names:
        text = "DLM uses TCP on link 0 only: shared storage hangs if that link fails"
        hint = "switch to SCTP: see docs/how-to/filesystems.md"
        yield Problem("", text, hint, "LOCKS_ON_ONE_LINK")


def _unobserved(
    spec: ClusterSpec, status: Status, needs: Collection[str] | None
) -> Iterator[Problem]:
    """Yield what could not be seen: all of it, or of ``needs``."""
    disks = {slots_of(disk) for disk in spec.fencing.disks}  # fencing tells these
    for node in status.snapshot.nodes:
        known = disks | set(map(storage_at, node.failing_mounts))
        if node.failing_mounts:
            known |= {"heartbeats", "labels", "moves", "proofs", "test files"}  # read from there
            known |= {"backups", "jobs", "snapshots"}
        for subject, reason in node.errors.items():
            if subject not in known and (needs is None or subject in needs):
                what = "the node" if subject == EVERYTHING else subject
                text = f"cannot check {what}"
                yield Problem(node.name, f"{text}: {short(reason, 500)}", code="UNOBSERVED")
