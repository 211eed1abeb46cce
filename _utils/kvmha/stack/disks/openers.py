"""Who holds a device open without claiming it: QEMU, sbd, a dd of an administrator."""

from __future__ import annotations

import os
import stat
from pathlib import Path

from kvmha.core.errors import TimedOut
from kvmha.core.wait import eventually
from kvmha.stack.disks import identity, stack
from kvmha.stack.host import processes

# They watch every disk and let go of one by themselves.
_WATCHERS = {"multipathd", "systemd-udevd", "(udev-worker)"}


def opener(path: str, *, alone: bool = False, patience: float = 2) -> str:
    """Return who else has a block device open on this node (``open in sbd (pid 812)``), or nothing.

    Programs such as blkid and lvs open every disk for a moment, so only one that is still open
    after ``patience`` seconds counts.

    Whoever has a partition open, or a volume on it, has it open too, and so has he who has the
    whole disk of a partition. Unless ``path`` is meant ``alone``, other paths to the disk count.
    """
    try:
        eventually(lambda: _openers(path, alone=alone), timeout=patience, interval=0.25)
    except TimedOut:
        return _openers(path, alone=alone)
    return ""


def _openers(path: str, *, alone: bool) -> str:
    number = identity.number(path)
    if not number:
        return ""
    disks = [number] if alone else [number, *stack.other_paths(number)]
    numbers = {user for disk in disks for user in (disk, *stack.above(disk), *stack.disk_of(disk))}
    devices = {os.makedev(*map(int, device.split(":"))) for device in numbers}
    users = {
        process.name: processes.name(process) or "a process that has ended"
        for process in processes.processes()
        if process.name != str(os.getpid())
        and any(_device(handle) in devices for handle in processes.handles(process))
    }
    names = ", ".join(
        f"{name} (pid {number})" for number, name in users.items() if name not in _WATCHERS
    )
    return f"open in {names}" if names else ""


def _device(handle: Path) -> int:
    try:
        status = handle.stat()
    except OSError:
        return 0
    return status.st_rdev if stat.S_ISBLK(status.st_mode) else 0
