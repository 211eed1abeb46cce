"""Would a running VM start again, after a restart or a failover? Only known obstacles count."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from kvmha.core.errors import Problem
from kvmha.core.names import vm_resource
from kvmha.core.plan import Plan
from kvmha.core.unknown import Unknown
from kvmha.jobs.job import Job
from kvmha.jobs.nodes import Nodes
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.vm.migration.moves import failing_starts
from kvmha.stack.migration import on_node
from kvmha.stack.migration.offers import Offer, Offers, Question, known
from kvmha.stack.vms.domain.disk_differences import BEFORE_RESTART


def failing_restarts(
    job: Job, todo: Plan, vms: Collection[str], *, brings_storage: bool = False
) -> list[Problem]:
    """Return why one of ``vms`` would not start where ``todo`` puts it, or else where it runs.

    A job that ``brings_storage`` may itself mount or activate the disks.
    """
    targets = {}
    for vm in (vm.name for vm in job.cluster.vms if vm.name in vms):
        hosts = job.snapshot.active_on(vm_resource(vm))
        before, after = todo.placement.get(vm_resource(vm), (hosts, hosts))
        if before and after:
            targets[vm] = after
    names = {node for after in targets.values() for node in after}
    question = Question(tuple(sorted(targets)))
    offers = job.answered(on_node.offer, question)
    if rest := _responsive(job.snapshot, names - offers.keys()):
        offers |= job.nodes.try_each(rest, on_node.offer, question)
    failing = failing_starts(job.cluster, offers, targets, names if brings_storage else ())
    return [
        Problem(vm, f"would not start again {_text(reasons)}", code="RESTART_REFUSED")
        for vm, reasons in failing.items()
    ]


def failing_returns(job: Job, nodes: Collection[str]) -> list[Problem]:
    """Return why a VM that is pinned to one of ``nodes`` would not start again with its host."""
    pinned = [vm for vm, host in job.cluster.pins.items() if host in nodes]
    return failing_restarts(job, Plan(), pinned) if pinned else []


def failing_failovers(
    nodes: Nodes,
    spec: ClusterSpec,
    snapshot: Snapshot,
    vms: Collection[str],
    offered: Mapping[str, Offer] | None = None,
) -> list[Problem]:
    """Return those of ``vms`` that no other host could start, or only with other disks.

    A VM that may run on no other host is judged on its own. A node is not asked again if it has
    ``offered`` an answer for all of them.
    """
    usable = [it.name for it in spec.nodes if snapshot.is_member(it.name)]
    targets = {}
    for vm in (vm for vm in spec.vms if vm.name in vms):
        if hosts := snapshot.hosts(vm.name):
            others = (it for it in usable if it not in (*hosts, *vm.avoid))
            targets[vm.name] = tuple(it for it in others if not snapshot.is_parked(it)) or hosts
    if not targets:
        return []
    names = _responsive(snapshot, usable)
    offers: dict[str, Offer | Unknown] = {
        node: it
        for node, it in (offered or {}).items()
        if node in names and targets.keys() <= it.starts.keys()
    }
    if rest := [node for node in names if node not in offers]:
        question = Question(tuple(targets), is_for_failover=True)
        offers |= nodes.try_each(rest, on_node.offer, question)
    stranded = (
        Problem(vm, f"would not start after a failure, {_text(reasons)}", code="VM_STRANDED")
        for vm, reasons in failing_starts(spec, offers, targets).items()
    )
    return [*_other_disks(offers), *stranded, *_unanswered(offers)]


def _responsive(snapshot: Snapshot, names: Collection[str]) -> list[str]:
    return [name for name in sorted(names) if snapshot.node(name).is_responsive]


def _other_disks(offers: Offers) -> Iterator[Problem]:
    for offer in known(offers).values():
        for vm, lines in offer.other_disks.items():
            yield Problem(vm, "; ".join(lines), BEFORE_RESTART, "VM_DISKS_DIFFER")


def _unanswered(offers: Offers) -> Iterator[Problem]:
    for node, offer in offers.items():
        if isinstance(offer, Unknown):
            yield Problem(node, f"cannot check starts of VMs: {offer.reason}", code="UNOBSERVED")


def _text(reasons: Mapping[str, str]) -> str:
    """Return each reason once, after the nodes that have it."""
    return "; ".join(
        f"on {', '.join(node for node in reasons if reasons[node] == reason)}: {reason}"
        for reason in dict.fromkeys(reasons.values())
    )
