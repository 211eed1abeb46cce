"""The wait of a command for a task on its VM. See ADR 114.

A task has no ticket on the master, only its VM's lock. The nodes decide which commands may run
beside it or cancel it, so a command waits only after a node has refused it.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import TypeVar

from kvmha.core import printable
from kvmha.core.errors import KvmhaError, TimedOut
from kvmha.core.unknown import Unknown
from kvmha.core.values import is_file_name
from kvmha.jobs import lock
from kvmha.jobs.job import Job
from kvmha.jobs.scope import CLUSTER, Scope
from kvmha.stack.node_calls import NodeContext, looks
from kvmha.stack.storage import answers
from kvmha.stack.vms.files.tasks.lock import holder_with_user
from kvmha.stack.vms.files.tasks.record import is_busy

R = TypeVar("R")
_POLL_SECONDS = 5.0


class Freed(Exception):
    """A task has refused the first step of a job, and has ended since: the job must plan again."""


@dataclass
class _Waited:
    """The ``seconds`` that this run has waited for tasks, and whether it last ``found_none``."""

    seconds: float = 0.0
    found_none: bool = False


def awaited(scope: Scope) -> tuple[str, ...]:
    """Return the VMs for whose tasks a job with ``scope`` waits.

    A job within one for the whole cluster waits for none, since it would give up that one's turn.
    """
    return scope.vms if scope.is_cluster or not lock.covers(CLUSTER) else ()


def wait_after(error: KvmhaError, job: Job, vms: Collection[str]) -> bool:
    """If ``error`` refuses a busy VM, wait for the tasks on ``vms``; return True to plan again.

    Nothing is locked meanwhile. All such waits of a run together end after ``deadlines.queue``.
    """
    master, world = job.master, job.master.world
    waited = master.run.records.setdefault(_Waited, _Waited())
    left = job.cluster.deadlines.queue.total_seconds() - waited.seconds
    if not (vms and is_busy(error) and left > 0):
        return False
    began, found = world.clock(), _holders(job, vms)
    is_repeated, waited.found_none = waited.found_none, not found
    if not found:  # the task may have ended just now
        return not is_repeated
    lines = (f"{vm}, which is busy with {task}" for vm, task in found.items())
    text = printable.line(f"waiting for {'; '.join(lines)}")
    lock.release()
    master.progress(text)
    try:  # after any change, and if the node fails, the next plan decides
        master.wait(
            lambda: text if _holders(job, vms) == found else "",
            timeout=left,
            interval=_POLL_SECONDS,
        )
    except TimedOut:
        return False
    waited.seconds += world.clock() - began
    return True


def _holders(job: Job, vms: Collection[str]) -> Mapping[str, str]:
    """Return the ``holders`` from a node with the most filesystems; none if it fails."""
    mounts = {it.mount for it in job.cluster.storage.filesystems}
    node = max(
        job.snapshot.nodes,
        key=lambda it: (it.is_quorate, sum(map(it.has_mounted, mounts - {*it.failing_mounts}))),
    )
    found = job.nodes.try_each([node.name], holders, tuple(vms))[node.name]
    return {} if isinstance(found, Unknown) else found


def first_step(act: Callable[[], R], job: Job, vms: Collection[str]) -> Callable[[], R]:
    """Return ``act`` with a wait for a task that began after the plan; it then raises Freed.

    A command gives up its turn just before its task locks the VM, so the next one can miss that.
    """
    is_outdated = job.master.run.is_outdated

    def perform() -> R:
        try:
            return act()
        except KvmhaError as error:
            if not wait_after(error, job, vms):
                raise
        job.master.run.is_outdated = is_outdated
        raise Freed

    return perform


@looks
def holders(here: NodeContext, vms: tuple[str, ...]) -> Mapping[str, str]:
    """Return VM -> job and user for those of ``vms`` that are locked, in the pillar or not."""
    found = {}
    for filesystem in here.cluster.storage.filesystems:
        answers.before_reading(here.cluster, filesystem)
        for vm in filter(is_file_name, vms):
            if job := holder_with_user(f"{filesystem.mount}/{vm}"):
                found[vm] = job
    return found
