"""The VMs that stand still on this host, read from libvirt's local files."""

from __future__ import annotations

import re
import time
from pathlib import Path

from kvmha.core import files

_STATES = "/run/libvirt/qemu"
_IO_ERROR = b"<domstatus state='paused' reason='ioerror'"
_STATUS = re.compile(r"<domstatus state='([^']*)' reason='([^']*)' pid='(\d+)'")
_ENDING_BY_ITSELF = ("ioerror", "migration", "starting up", "shutdown")


def by_io_error(root: Path = Path("/")) -> tuple[str, ...]:
    """Return their names. It needs no answer from libvirt."""
    paths = files.below(root, _STATES).glob("*.xml")
    return tuple(sorted(path.stem for path in paths if _IO_ERROR in _head(path)))


def by_other_causes(root: Path) -> dict[str, str]:
    """Return the other VMs that are paused or frozen, each with the cause and the next step."""
    causes = {}
    for path in sorted(files.below(root, _STATES).glob("*.xml")):
        if not (status := _STATUS.search(_head(path).decode(errors="replace"))):
            continue
        vm, (state, reason, pid) = path.stem, status.groups()
        if _head(files.below(root, f"/proc/{pid}/stat")).rpartition(b") ")[2][:1] in (b"T", b"t"):
            causes[vm] = f"its QEMU is stopped. On that host, run: kill -CONT {pid}"
        elif state == "paused" and reason not in _ENDING_BY_ITSELF:
            causes[vm] = f"it is paused ({reason}). Run: salt-run kvmha.start_vm {vm}"
    return causes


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
    except (FileNotFoundError, ProcessLookupError):  # the VM has just ended
        return b""
