"""The backups in ``DIRECTORY/CLUSTER/VM/NAME/``, and the cluster's own records of them.

``folder_of``, ``names``, ``manifest`` and ``chain`` touch the NAS: call them in a child, and all
others outside it. See ADR 53.
"""

from __future__ import annotations

import fcntl
import re
import secrets
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError, Refused, TimedOut, UnsafePath
from kvmha.core.limits import Limit
from kvmha.core.values import MIB
from kvmha.core.wait import eventually
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.vm_backup.format_records import HISTORY, Attempt, History, Identity, Manifest

MANIFEST = "manifest.json"
_NAME = re.compile(r"\d{8}T\d{6}Z")
_REMOVAL_SECONDS = 90.0
_MANIFEST_BYTES = Limit(MIB, hint="choose another backup: salt-run kvmha.vm_backups")


def folder_of(cluster: ClusterSpec, vm: str) -> Path:
    """Return the folder with the backups of ``vm``; raise KvmhaError without the directory."""
    directory = cluster.vm_backups.directory
    if not directory:
        hint = "set vm_backups.directory: see docs/how-to/vm-backups.md"
        raise KvmhaError("the pillar names no directory for backups of VMs", hint=hint)
    # Unlike stat, opening a folder triggers its automount, and shows what other NFS clients added.
    if not entries(Path(directory)) and not Path(directory).is_dir():
        hint = "mount the NAS on all nodes, and then create this directory on it"
        raise KvmhaError(f"{directory} does not exist", hint=hint)
    folder = files.LinkFree(
        Path(directory).resolve(), cluster.cluster.first_name, cluster.first_name_of(vm)
    )
    entries(folder.parent)
    if link := next(filter(Path.is_symlink, (folder.parent, folder)), None):
        raise UnsafePath(link, "is a symbolic link")
    return folder


def entries(folder: Path) -> list[Path]:
    """Return the content of ``folder``, if it exists. Unlike a glob, this hides no error."""
    try:
        return sorted(folder.iterdir())
    except (FileNotFoundError, NotADirectoryError):
        return []


def names(folder: Path) -> list[str]:
    """Return the backups in the ``folder`` of a VM, oldest first."""
    return [path.name for path in entries(folder) if _NAME.fullmatch(path.name)]


def manifest(folder: Path, name: str) -> Manifest:
    """Return the manifest of a backup; raise KvmhaError if it is missing or damaged."""
    path, hint = folder / name / MANIFEST, f"salt-run kvmha.vm_backups {folder.name}"
    text = files.read(path, _MANIFEST_BYTES) if _NAME.fullmatch(name) else None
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
    """Add a backup or a proof to the history. The caller has the VM's lock."""
    write_history(cluster, vm, history(cluster, vm).after(kind, attempt))


def identity(cluster: ClusterSpec, vm: str) -> Identity:
    """Return the identity of ``vm``. One that is not in the pillar owns no backup."""
    record = next((history(cluster, it) for it in cluster.vms if it.name == vm), History())
    return record.identity or Identity(last_without=record.backups.good.backup)


def give_id(cluster: ClusterSpec, vm: Vm) -> None:
    """Give ``vm`` its ID, unless it has one. The caller has its lock."""
    if not (own := identity(cluster, vm.name)).id:
        own = replace(own, id=secrets.token_hex(8))
        write_history(cluster, vm, replace(history(cluster, vm), identity=own))


@contextmanager
def in_use(cluster: ClusterSpec, vm: str) -> Iterator[None]:
    """Keep this cluster from removing any backup of the name ``vm`` during the block."""
    with _locked(cluster, vm, fcntl.LOCK_SH, _REMOVAL_SECONDS, "are being removed"):
        yield


@contextmanager
def unused(cluster: ClusterSpec, vm: str) -> Iterator[None]:
    """Raise Refused if the backups of ``vm`` are ``in_use``; that waits for the block's end."""
    with _locked(cluster, vm, fcntl.LOCK_EX, 0, "are in use"):
        yield


def refuse_used(cluster: ClusterSpec, vm: str) -> None:
    """Preview ``unused``, without making its file."""
    if _lock_path(cluster, vm).exists():
        with unused(cluster, vm):
            pass


def _lock_path(cluster: ClusterSpec, vm: str) -> Path:
    shared_first = sorted(cluster.storage.filesystems, key=lambda it: not it.is_shared)
    mount = next((it.mount for it in shared_first), "/run")
    return Path(mount, f".{cluster.first_name_of(vm)}@backups.lock")


@contextmanager
def _locked(cluster: ClusterSpec, vm: str, how: int, seconds: float, why: str) -> Iterator[None]:
    def locked() -> str:
        try:
            fcntl.flock(stream, how | fcntl.LOCK_NB)
        except BlockingIOError:
            return why
        return ""

    path = _lock_path(cluster, vm)
    with files.reading(path) if path.exists() else files.opened(path, "append") as stream:
        try:
            eventually(locked, timeout=seconds, interval=0.2)
        except TimedOut:
            raise Refused(f"the backups of {vm} {why}", hint="see salt-run kvmha.tasks") from None
        yield


def write(path: Path, record: Manifest | History) -> None:
    """Write a record atomically."""
    files.write(path, records.text_of(record))


def _history_path(cluster: ClusterSpec, vm: Vm) -> Path:
    return Path(cluster.folder_of(vm), HISTORY)
