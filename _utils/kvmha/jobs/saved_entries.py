"""The entry that a clone, an import or a restore leaves on the master. See ADR 113.

It is not in the pillar, so no deployment starts the VM until a command names it.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from kvmha.core.plan import DEPLOY, Action, Change, Plan
from kvmha.core.values import is_file_name
from kvmha.jobs import vm_files
from kvmha.jobs.job import Job
from kvmha.jobs.runner import JobStep, Work, command_line
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.vm_backup.desired_domain import entry_note


def path_of(master: Master, cluster: ClusterSpec, vm: str) -> Path:
    """Return the path of the saved entry of ``vm``."""
    own = vm_files.path_of(master, cluster, vm)
    return own.parent.with_name(vm_files.SAVED) / own.name


def waiting(master: Master, cluster: ClusterSpec, vms: Sequence[str]) -> list[str]:
    """Return those of ``vms`` whose saved entry counts: an entry in people's files wins."""
    saved = [vm for vm in vms if is_file_name(vm) and path_of(master, cluster, vm).exists()]
    listed = _listed(cluster)
    return [
        vm for vm in saved if vm not in listed or vm_files.path_of(master, cluster, vm).exists()
    ]


def is_kept(cluster: ClusterSpec, vm: str) -> bool:
    """Return True if commands save an entry for ``vm``: the pillar has none, and permits it."""
    return cluster.vm_commands and vm not in _listed(cluster)


def saving(job: Job, work: Work, vm: str, entry: Mapping[str, Any]) -> Work:
    """Return ``work`` with a last step that saves ``entry``, which earlier steps may still fill."""
    master, cluster = job.master, job.cluster
    if not is_kept(cluster, vm):
        return work
    path = path_of(master, cluster, vm)
    if not work.steps and vm_files.read(path) == {**entry, "name": vm}:
        return work
    change = Change(Action.CREATE, f"master:{path}", None, f"VM {vm}")
    step = JobStep(Plan((change,)), lambda: vm_files.write(master, path, {**entry, "name": vm}))
    closing = work.closing if work.steps else lambda: work.notes  # else only a preview has them
    return replace(work, steps=[*work.steps, step], closing=closing, is_task=False)


def next_steps(job: Job, vm: str, entry: Mapping[str, Any]) -> list[str]:
    """Return the notes on how to start the new ``vm``; none if the pillar has it."""
    if any(it.name == vm for it in job.cluster.vms):
        return []
    if not is_kept(job.cluster, vm):
        return [entry_note(entry), f"add that entry, then start {vm} with: {DEPLOY}"]
    minion = [f"minion={job.master.source}"] if job.master.source else []
    return [f"to add {vm} to the pillar and start it: {command_line('start_vm', vm, *minion)}"]


def _listed(cluster: ClusterSpec) -> set[str]:
    return {vm.name for vm in (*cluster.vms, *cluster.former_vms)}
