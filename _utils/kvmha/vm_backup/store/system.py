"""The backups on disk: ``DIRECTORY/CLUSTER/VM/NAME/``. A folder gets its name when it is whole."""

from __future__ import annotations

import re
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError
from kvmha.notifications import system_outbox as outbox
from kvmha.notifications.events import BACKUP_FAILED, RESOLVED
from kvmha.notifications.tracking import DAY
from kvmha.spec.cluster import ClusterSpec
from kvmha.vm_backup.format_records import BACKUP, HISTORY, Attempt, History, Manifest
from kvmha.vms.schema import Vm

MANIFEST = "manifest.json"
_NAME = re.compile(r"\d{8}T\d{6}Z")


def folder_of(cluster: ClusterSpec, vm: str) -> Path:
    """Return the folder with the backups of ``vm``; raise KvmhaError without the directory."""
    directory = cluster.vm_backups.directory
    if not directory:
        hint = "set vm_backups.directory: see docs/how-to/vm-backups.md"
        raise KvmhaError("the pillar names no directory for backups of VMs", hint=hint)
    if not Path(directory).is_dir():
        raise KvmhaError(f"{directory} does not exist", hint="mount it on all nodes")
    return Path(directory, cluster.cluster.first_name, vm)


def names(folder: Path) -> list[str]:
    """Return the backups in the ``folder`` of a VM, oldest first."""
    return sorted(path.name for path in folder.glob("*") if _NAME.fullmatch(path.name))


def manifest(folder: Path, name: str) -> Manifest:
    """Return the manifest of a backup; raise KvmhaError if it is missing or damaged."""
    path, hint = folder / name / MANIFEST, f"salt-run kvmha.vm_backups {folder.name}"
    text = files.read(path) if _NAME.fullmatch(name) else None
    record = records.parse(Manifest, text, path, hint=f"choose another backup: {hint}")
    if record is None:
        raise KvmhaError(f"{folder / name} is not a backup", hint=hint)
    return record


def chain(folder: Path, name: str) -> list[Manifest]:
    """Return the backup ``name`` and those that it builds on, the full one last."""
    manifests = [manifest(folder, name)]
    while parent := manifests[-1].parent:
        if parent >= name:
            raise KvmhaError(f"{folder / name / MANIFEST} is damaged: its parent is not older")
        manifests.append(manifest(folder, name := parent))
    return manifests


def history(cluster: ClusterSpec, vm: Vm) -> History:
    """Return the history of ``vm``; raise KvmhaError if it is damaged."""
    path = _history_path(cluster, vm)
    return records.parse(History, files.read(path), path) or History()


def write_history(cluster: ClusterSpec, vm: Vm, record: History) -> None:
    """Replace the history of ``vm``."""
    write(_history_path(cluster, vm), record)


def record_attempt(cluster: ClusterSpec, vm: Vm, kind: str, attempt: Attempt) -> None:
    """Add a backup or a proof to the history. The caller has the VM's lock.

    The recipients of notifications get the first failure of each day, and the success after it.
    """
    before = history(cluster, vm)
    last, what = before.of(kind).last, "backup" if kind == BACKUP else "proof of a backup"
    if attempt.error and (not last.error or attempt.time // DAY > last.time // DAY):
        outbox.post(BACKUP_FAILED, f"The {what} of {vm.name} has failed: {attempt.error}")
    elif last.error and not attempt.error:
        outbox.post(RESOLVED, f"The {what} of {vm.name} has succeeded.", resolves=BACKUP_FAILED)
    write_history(cluster, vm, before.after(kind, attempt))


def write(path: Path, record: Manifest | History) -> None:
    """Write a record atomically."""
    files.write(path, records.text_of(record))


def _history_path(cluster: ClusterSpec, vm: Vm) -> Path:
    return Path(cluster.folder_of(vm), HISTORY)
