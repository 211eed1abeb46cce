"""The VMs that an I/O error has paused on this host, read from libvirt's local files."""

from __future__ import annotations

import time
from pathlib import Path

from kvmha.core import files

_STATES = "/run/libvirt/qemu"
_IO_ERROR = b"<domstatus state='paused' reason='ioerror'"


def by_io_error(root: Path = Path("/")) -> tuple[str, ...]:
    """Return their names. It needs no answer from libvirt."""
    paths = files.below(root, _STATES).glob("*.xml")
    return tuple(sorted(path.stem for path in paths if _IO_ERROR in _head(path)))


def version(root: Path) -> float:
    """Return a number that changes whenever libvirt may have replaced a VM's status file."""
    try:
        changed = files.below(root, _STATES).stat().st_mtime
    except FileNotFoundError:
        return 0.0
    now = time.time()
    return changed if changed < now - 1 else now  # two changes in quick succession get one time


def _head(path: Path) -> bytes:
    try:
        with files.reading(path) as stream:
            return stream.read(1024)
    except FileNotFoundError:  # the VM has just ended
        return b""
