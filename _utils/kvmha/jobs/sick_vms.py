"""Keep a job from waiting for VMs that were already unhealthy before it began."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from kvmha.core.plan import Plan
from kvmha.jobs import excuses
from kvmha.jobs.job import Job
from kvmha.jobs.runner import JobStep, Work
from kvmha.observing.problems import sickness


def beside_sick_vms(name: str, plan: Callable[[Job], Work], *, test: bool) -> Callable[[Job], Work]:
    """Wrap the function ``plan`` so that the job's health checks skip already unhealthy VMs.

    The skipped VMs are listed in the notes of the preview and of the result.
    """

    def planned(job: Job) -> Work:
        master = job.master
        job.snapshot = excuses.begin(master, name, job.snapshot, (job.pillar, job.cluster))
        work = plan(job)

        def end() -> None:
            if sickness.is_visible(job.snapshot):  # else the cluster's start needs the record
                excuses.end(master)

        def closing() -> list[str]:
            lines = list(work.closing())
            end()
            return [*sickness.notes(job.cluster, job.snapshot), *lines]

        if not work.steps:
            if not test:
                end()
            return replace(work, notes=[*work.notes, *excuses.blamed(master, job.snapshot)])
        steps = [JobStep(Plan(), lambda: excuses.keep(master)), *work.steps]
        notes = [*sickness.notes(job.cluster, job.snapshot), *work.notes]
        return replace(work, steps=steps, notes=notes, closing=closing)

    return planned
