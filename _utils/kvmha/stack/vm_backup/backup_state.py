"""Reads the state of the VMs' backups and other jobs from the VMs' folders, never from the NAS."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host import host
from kvmha.stack.storage import answers
from kvmha.stack.vm_backup import schedule
from kvmha.stack.vm_backup.desired import DIRECTORY_ERROR, TIMER
from kvmha.stack.vm_backup.format_records import BACKUP, HISTORY, SCRATCH, Attempt, History
from kvmha.stack.vms.files.tasks.lock import holders
from kvmha.stack.vms.files.tasks.record import is_task


def histories(spec: ClusterSpec) -> dict[str, History]:
    """Return the backup history of each VM that has one or is scheduled for backups.

    A damaged history file counts as a failed backup.
    """
    found = {}
    for vm, folder in _folders(spec) if spec.vm_backups.directory else ():
        try:
            if (text := files.read(folder / HISTORY)) is not None:
                found[vm] = records.parse(History, text, folder / HISTORY)
            elif schedule.intervals(spec, vm):
                found[vm] = History()
        except KvmhaError as error:
            found[vm] = History().after(BACKUP, Attempt(error=str(error)))
    return found


def directory_error(root: Path = Path("/")) -> str:
    """Return why this node could not write to ``vm_backups.directory`` at its last probe."""
    return files.read(files.below(root, DIRECTORY_ERROR)) or ""


def scheduled_since(root: Path = Path("/")) -> float:
    """Return when this node's schedule was last deployed, in epoch seconds; 0 without one."""
    try:
        return files.below(root, TIMER.config).stat().st_mtime
    except OSError:
        return 0.0


def jobs(spec: ClusterSpec, node: str, running: Collection[str]) -> dict[str, str]:
    """Return a description of the job that each VM is busy with, by VM name.

    A job is included if its description names ``node``. For the VMs listed in ``running``, short
    jobs from any node are included too, and so are the remains of an interrupted backup or clone.
    """
    found = {}
    for vm, folder in _folders(spec):
        if vm in running and (folder / SCRATCH).exists():
            found[vm] = "an interrupted backup or clone"
    for filesystem in spec.storage.filesystems:
        if filesystem.mount in host.mounts():
            answers.before_reading(spec, filesystem)
            found |= holders(filesystem.mount)
    return {
        vm: job
        for vm, job in found.items()
        if node in job.split() or (vm in running and not is_task(job))
    }


def _folders(spec: ClusterSpec) -> Iterator[tuple[str, Path]]:
    """Yield each VM whose filesystem is mounted here, with its folder."""
    for filesystem in spec.storage.filesystems:
        vms = [vm for vm in spec.vms if spec.filesystem_of(vm) is filesystem]
        if vms and filesystem.mount in host.mounts():
            answers.before_reading(spec, filesystem)
            yield from ((vm.name, Path(spec.folder_of(vm))) for vm in vms)
