"""Unmounting the filesystems that have left the pillar, once unused. Their data is kept."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.jobs.health import latest
from kvmha.jobs.job import Job
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.storage.filesystem_removal import on_node
from kvmha.stack.resources.overlay import flatten

_MAX_USERS = 8  # users in a refusal
_HINT = (
    "put it back into storage.filesystems, and move or end these first: see "
    "docs/how-to/filesystems.md#remove-a-filesystem; unmanaged: keep leaves it mounted"
)


def of_job(job: Job) -> Plan:
    """Plan the removal of filesystems that have left the pillar; raise Refused if one is in use."""
    return Plan.joined(_plans(job).values())


def plan(master: Master) -> dict[str, Any]:
    """Plan the removal of filesystems that have left the pillar, as a step of a deployment."""
    return of_job(_job(master)).to_dict()


def apply(master: Master, expect: str | None = None) -> dict[str, Any]:
    """Check again that the former filesystems are unused, then remove them from the cluster."""
    job = _job(master)
    plans = _plans(job)
    todo = Plan.joined(plans.values())
    todo.refuse_stale(expect)
    for resource in plans:
        job.ask(job.leader(), on_node.remove, resource)
    return todo.to_dict()


def _job(master: Master) -> Job:
    return Job(master, *master.cluster(None), latest(master, None))


def _plans(job: Job) -> dict[str, Plan]:
    plans = {}
    for resource, mount in _former(job).items():
        users = job.ask(job.leader(), on_node.users_in_cluster, resource, mount)
        if hosts := job.snapshot.active_on(resource.removesuffix("-clone")):
            for found in job.ask_each(hosts, on_node.users_on_host, mount).values():
                users += found
        if not users:
            todo = job.ask(job.leader(), on_node.plan, resource)
            plans[resource] = replace(todo, notes=(f"{mount} is unmounted; its data stays",))
        elif hosts:  # else it may be lost, and must not block the deployment that replaces it
            listed = printable.some(list(dict.fromkeys(users)), _MAX_USERS)
            text = f"{mount} is not in the pillar, but is still in use by {listed}"
            raise Refused(text, hint=_HINT)
    return plans


def _former(job: Job) -> dict[str, str]:
    """Map the resource of each filesystem that has left the pillar to its mount point.

    No node is queried unless the cluster's status shows a candidate.
    """
    cluster, view = job.cluster, job.snapshot.quorate_view
    if view is None or cluster.unmanaged == "keep":
        return {}
    wanted = [f"fs-{filesystem.name}" for filesystem in cluster.storage.filesystems]
    wanted += [resource.id for resource in flatten(cluster.cib.resources)]
    others = [name for name in view.resources if name.startswith("fs-") and name not in wanted]
    return job.ask(job.leader(), on_node.mounts, others) if others else {}
