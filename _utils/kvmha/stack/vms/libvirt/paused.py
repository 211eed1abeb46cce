"""The VMs that are paused on this host, and why."""

from __future__ import annotations

import re
import time
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from kvmha.core import files
from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.stack.vms.libvirt.client import Libvirt

_STATES = "/run/libvirt/qemu"
_IO_ERROR = b"<domstatus state='paused' reason='ioerror'"
_STATUS = re.compile(r"<domstatus state='([^']*)' reason='([^']*)' pid='(\d+)'")
_CAUSES = {"no space": "has no space left", "unspecified error": "gives I/O errors"}
_DISK_ERROR = re.compile(rf"^(\w+): ({'|'.join(_CAUSES)})$", re.MULTILINE)
_ASK_SECONDS = 2.0
_ENDING_BY_ITSELF = ("ioerror", "migration", "starting up", "shutdown")


def by_io_error(root: Path = Path("/")) -> tuple[str, ...]:
    """Return the names of the VMs that an I/O error has paused. Works even if libvirt hangs."""
    paths = files.below(root, _STATES).glob("*.xml")
    return tuple(sorted(path.stem for path in paths if _IO_ERROR in _head(path)))


def io_causes(runner: Runner, uri: str, vms: Sequence[str]) -> dict[str, str]:
    """Return the failing disks of each of ``vms`` whose QEMU responds in time."""
    if not vms:
        return {}
    virsh = partial(Libvirt(runner, uri).run, "domblkerror", timeout=_ASK_SECONDS)
    outputs, _ = at_once({vm: partial(virsh, vm) for vm in vms}, _ASK_SECONDS + 1)
    causes = {
        vm: ", ".join(f"its disk {disk} {_CAUSES[why]}" for disk, why in _DISK_ERROR.findall(text))
        for vm, text in outputs.items()
    }
    return {vm: cause for vm, cause in causes.items() if cause}


def by_other_causes(root: Path) -> dict[str, str]:
    """Return cause and next step for each VM that is paused or stopped, but not by I/O errors.

    "Stopped" means that a signal has stopped its QEMU process.
    """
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
