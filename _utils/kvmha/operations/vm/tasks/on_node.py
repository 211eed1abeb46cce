"""Listing and cancelling VM tasks through the shared filesystems, on whichever node they run."""

from __future__ import annotations

from pathlib import Path

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.values import is_file_name
from kvmha.core.wait import eventually
from kvmha.stack.node_calls import NodeContext, acts, lasts, looks
from kvmha.stack.storage import answers
from kvmha.stack.vm_backup.backup_state import jobs
from kvmha.stack.vm_backup.on_node import clean_up
from kvmha.stack.vms.files.tasks import lock, tasks
from kvmha.stack.vms.files.tasks.record import DONE, TaskRecord, busy, is_blocking
from kvmha.stack.vms.libvirt.client import Libvirt


@looks
def listed(here: NodeContext, mount: str) -> tuple[TaskRecord, ...]:
    """Return the tasks on the filesystem at ``mount``."""
    _require(here, mount)
    return tuple(tasks.listed(mount))


@lasts
def cancel(here: NodeContext, mount: str, task: TaskRecord) -> str:
    """Cancel ``task``, wait for its end, and return a note; raise KvmhaError if it is too late."""
    lock.end(_folder(here, mount, task.vm), task.job, "by kvmha.cancel")
    same = (it for it in tasks.listed(mount) if (it.vm, it.kind) == (task.vm, task.kind))
    if (ended := next(same, task)).state == DONE:
        raise KvmhaError(f"too late: the {task.kind} of {task.vm} is done")
    return ended.outcome


@acts
def end_installer(here: NodeContext, mount: str, vm: str) -> None:
    """Clean up after the interrupted installation of ``vm``."""
    from kvmha.stack.vms.actions.install.install import abandon  # noqa: PLC0415 - ADR 80

    abandon(Libvirt(here.runner, here.uri), Path(_folder(here, mount, vm)), here.node)


@acts
def make_way(here: NodeContext, vm: str) -> Plan:
    """Cancel the backup or backup test of a VM that is about to migrate."""
    lock.make_way(here.cluster.folder_of(here.vm(vm)), "a migration")
    return Plan()


@acts
def vacate(here: NodeContext, reason: str, force: bool = False) -> Plan:
    """Cancel this node's background tasks on VMs, such as backups, and wait until no VM is busy.

    Short operations on a VM are not cancelled, only waited for. Raises TimedOut if a VM stays busy.
    Without ``force``, raises Refused for a task that must not be cancelled automatically.
    """
    domains = Libvirt(here.runner, here.uri).domains()
    running = [vm.name for vm in here.cluster.vms if (it := domains.get(vm.name)) and it.active]

    def going_on() -> str:
        found = jobs(here.cluster, here.node, running)
        for vm, job in found.items():
            if is_blocking(job) and not force:
                raise busy(vm, job)
        tasks.end_all(reason)
        for vm in found.keys() & running:
            clean_up(here, vm)
        return "; ".join(f"{vm} is busy with {job}" for vm, job in found.items())

    eventually(going_on, timeout=lock.ENDING_SECONDS, interval=0.5)
    return Plan()


def _folder(here: NodeContext, mount: str, vm: str) -> str:
    _require(here, mount)
    if not is_file_name(vm):
        raise KvmhaError(f"{vm!r} is not the name of a VM")
    return f"{mount}/{vm}"


def _require(here: NodeContext, mount: str) -> None:
    for filesystem in here.cluster.storage.filesystems:
        if filesystem.mount == mount:
            return answers.before_reading(here.cluster, filesystem)
    raise KvmhaError(f"the pillar has no filesystem at {mount}")
