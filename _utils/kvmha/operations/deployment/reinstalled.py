"""A cluster whose hosts were all reinstalled: they look new, but the SAN has its VMs.

Only the master can detect this, by its backups of the configuration. ``kvmha.stop`` takes the last
one.
"""

from __future__ import annotations

from dataclasses import replace

from kvmha.core.errors import KvmhaError, Problem
from kvmha.core.plan import Action
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.config_backup.on_master import has_backups, store_of
from kvmha.operations.plans.cluster_plan import REFUSED
from kvmha.operations.plans.survey import Answer, StepPlan, Survey
from kvmha.operations.steps.stages import steps
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib.settings import is_stopped
from kvmha.stack.stages.steps import Kind, NodeStep

_UNSEEN = StepPlan(later="the volumes and VMs on the shared storage; those that exist are kept")


def recognise(master: Master, cluster: ClusterSpec, seen: Survey) -> tuple[Survey, list[Problem]]:
    """Detect a cluster whose hosts were all reinstalled; return an adjusted survey, and problems.

    Such hosts count as in use, so that no failover test fences them. For any other cluster,
    ``seen`` is returned unchanged.
    """
    if not (master.run.is_new and has_backups(master, cluster)) or _is_blank(cluster, seen):
        return seen, []
    master.run.in_use = [f"{cluster.cluster.name} ran before they were reinstalled"]
    answers = {
        node: _postpone_storage_steps(cluster, answer) for node, answer in seen.answers.items()
    }
    return replace(seen, answers=answers), _unwanted_starts(master, cluster)


def _is_blank(cluster: ClusterSpec, seen: Survey) -> bool:
    """Return True if some host finds none of the pillar's filesystems on the disks.

    The cluster is then a new one that only reuses an old cluster's name. The result is always False
    if the pillar has volume groups.
    """
    formats = [it for it in steps(cluster) if it.kind is Kind.FILESYSTEM]
    return not cluster.storage.volume_groups and any(
        all(Action.CREATE in {c.action for c in answer.of(it).plan.changes} for it in formats)
        for answer in seen.answers.values()
        if formats
    )


def _postpone_storage_steps(cluster: ClusterSpec, answer: Answer) -> Answer:
    """Return ``answer`` with the steps that need shared storage marked to be planned later.

    A freshly installed host cannot see the existing volumes and VMs yet, so it would plan to create
    them.
    """
    guesses = (
        it.id for it in steps(cluster) if _needs_shared_storage(it) and not answer.of(it).is_refused
    )
    return replace(answer, plans={**answer.plans, **dict.fromkeys(guesses, _UNSEEN)})


def _needs_shared_storage(step: NodeStep) -> bool:
    is_on_volume = step.kind is Kind.FILESYSTEM and not step.disks
    return step.kind in (Kind.DOMAIN, Kind.VOLUME) or is_on_volume


def _unwanted_starts(master: Master, cluster: ClusterSpec) -> list[Problem]:
    """Return a problem for each deliberately stopped VM that the deployment would start.

    Such a VM is stopped in the CIB of the last configuration backup, but not in the pillar.
    """
    store = store_of(master, cluster)
    last = store.names()[-1]
    try:
        root = cib.parse(f"<cib>{store.load(last)['cib']}</cib>")
    except KvmhaError as error:
        text = f"cannot check which VMs were stopped on purpose: {error.message}"
        hint = "set stopped: true for those VMs, and move that file away"
        return [Problem("", text, hint, REFUSED)]
    stopped = {it.get("id") for it in root.iter("primitive") if is_stopped(it)}
    text = f"was stopped on purpose (backup {last}), and the reinstalled hosts would start it"
    hint = "set stopped: true for it in the pillar, at least for this deployment"
    unwanted = (vm.name for vm in cluster.vms if vm.resource in stopped and not vm.stopped)
    return [Problem(name, text, hint, REFUSED) for name in unwanted]
