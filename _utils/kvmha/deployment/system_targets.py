"""Deleting the targets that a deployment gave its moving VMs; see ``steering.keep_targets``."""

from __future__ import annotations

from contextlib import suppress

from kvmha.core.errors import KvmhaError
from kvmha.deployment.system_plan import EXPECTED
from kvmha.jobs.system_job import Job
from kvmha.jobs.system_node_calls import Here, acts
from kvmha.pacemaker import steering
from kvmha.pacemaker import system as pacemaker
from kvmha.salt_adapter.system_salt_master import Master


def clean_up(master: Master) -> None:
    """Have the targets deleted, if this run has moved anything; what stays of them expires."""
    plans = (plan for _, _, plan in master.context.get(EXPECTED, ()))
    if any(before and after for plan in plans for before, after in plan.placement.values()):
        with suppress(KvmhaError):
            job = Job.of(master)
            job.ask(job.leader(), forget)


@acts
def forget(here: Here) -> None:
    """Delete the targets, unless the cluster is still at work."""
    if not pacemaker.pending(here.runner):
        pacemaker.edit(here.runner, steering.forget_targets)
