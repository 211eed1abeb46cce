"""The filesystems to which libvirt, Pacemaker and the minion write."""

from __future__ import annotations

import errno
import os
import tempfile
from collections.abc import Iterator
from pathlib import Path

from kvmha.core import files
from kvmha.core.values import MIB
from kvmha.stack.agents.state import RUN
from kvmha.stack.host_health.verdict import Fault

_FOLDERS = ("/var/lib", "/var/log", "/var/cache", "/tmp", "/run", RUN)  # / may be immutable
_FULL_BYTES, _FULL_SHARE = 32 * MIB, 0.97  # both must be passed
_ERRORS = {errno.EROFS: "is read-only", errno.ENOSPC: "is full", errno.EIO: "gives I/O errors"}


def faults(root: Path) -> Iterator[Fault]:
    """Yield the filesystems that are full or take no new file."""
    for mount, folder in _mounts(root).items():
        if text := _fault(folder):
            yield Fault(mount, "disk", f"the filesystem {mount} {text}")


def used_shares(root: Path) -> dict[str, float]:
    """Return by mount point the used share of space or of inodes, whichever is larger."""
    return {mount: _used(os.statvfs(folder)) for mount, folder in _mounts(root).items()}


def _mounts(root: Path) -> dict[str, Path]:
    mounts: dict[str, Path] = {}
    for folder in (files.below(root, name) for name in _FOLDERS):
        if folder.is_dir():
            mount = next(it for it in (folder, *folder.parents) if it == root or _is_mount(it))
            mounts.setdefault(str("/" / mount.relative_to(root)), folder)
    return mounts


def _is_mount(folder: Path) -> bool:
    """A bind mount has the device of its parent, and matters if it has other flags."""
    return folder.is_mount() or os.statvfs(folder).f_flag != os.statvfs(folder.parent).f_flag


def _fault(folder: Path) -> str:
    """After an error, ext4 and XFS refuse writes without showing that in their flags."""
    try:
        tempfile.TemporaryFile(dir=folder).close()
    except OSError as error:
        return _ERRORS.get(error.errno or 0, "")
    space = os.statvfs(folder)
    is_full = space.f_bavail * space.f_frsize < _FULL_BYTES and _used(space) > _FULL_SHARE
    return "is full" if is_full else ""


def _used(space: os.statvfs_result) -> float:
    blocks, inodes = space.f_blocks - space.f_bfree, space.f_files - space.f_ffree
    return max(blocks / (blocks + space.f_bavail or 1), inodes / (space.f_files or 1))
