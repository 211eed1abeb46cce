"""Finds the partitions, maps and RAID arrays on this node's block devices, and their use."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from kvmha.core import files
from kvmha.stack.disks import identity, sysfs
from kvmha.stack.host.format_fstab import mountinfo, unescape

_SYSFS = Path("/sys/dev/block")


def user(number: str) -> str:
    """Describe how a block device, or a device on top of it, is used; empty if it is unused.

    ``number`` is the device's MAJOR:MINOR, such as ``8:16``. Example results are ``mounted at /x``
    and ``used as swap``. The result is ``held by dm-3`` if dm-3 is on top of the device, but is
    neither mounted nor used as swap.
    """
    names = ", ".join(holders(number))
    return use(number) or (f"held by {names}" if names else "")


def use(number: str) -> str:
    """Describe the mount or swap use of the device ``number`` or one on top of it, if any."""
    uses = dict(_uses())
    return next((uses[device] for device in (number, *above(number)) if device in uses), "")


def holders(number: str) -> list[str]:
    """Return the names of the maps and arrays on top of the device ``number``."""
    return [folder.name for folder in _holders(number)]


def above(number: str) -> Iterator[str]:
    """Yield MAJOR:MINOR of all partitions and holders of the device ``number``, recursively."""
    for folder in (*partitions(number), *_holders(number)):
        device = sysfs.attribute(folder / "dev")
        if device:
            yield device
            yield from above(device)


def other_paths(number: str) -> list[str]:
    """Return MAJOR:MINOR of the other block devices that lead to the same disk as ``number``.

    The kernel has a separate device for each SAN path, with or without multipath, and for each loop
    device over one file.
    """
    disk = _disk(number)
    others = {folder.name for folder in _SYSFS.iterdir()} - {number} if disk else ()
    return sorted(other for other in others if _disk(other) == disk)


def _disk(number: str) -> str:
    file = _SYSFS / number / "loop/backing_file"
    return identity.identity_of_number(number) or sysfs.attribute(file)


def partitions(number: str) -> list[Path]:
    """Return the sysfs directories of the partitions of the disk ``number``."""
    return [file.parent for file in (_SYSFS / number).glob("*/partition")] if number else []


def disk_of(number: str) -> list[str]:
    """Return the number of the disk that the partition ``number`` is on; nothing for a disk."""
    folder = _SYSFS / number
    whole = (folder / "partition").exists() and sysfs.attribute(folder.resolve().parent / "dev")
    return [whole] if whole else []


def _holders(number: str) -> list[Path]:
    folder = _SYSFS / number / "holders"
    return sorted(folder.iterdir()) if folder.is_dir() else []


def _uses() -> Iterator[tuple[str, str]]:
    """Yield MAJOR:MINOR and a description of the use for each swap device and mounted device.

    A device may be yielded more than once; the caller should keep the last description. A Btrfs
    mount reports a virtual device number, so its device is found by the mount source (proc(5)).
    """
    for line in (files.read("/proc/swaps") or "").splitlines()[1:]:
        yield identity.number(unescape(line.split()[0])), "used as swap"
    for mount in reversed(mountinfo(files.read("/proc/self/mountinfo") or "")):
        number = mount.number
        if number.startswith("0:"):
            number = identity.number(mount.source) if mount.source.startswith("/") else ""
        yield number, f"mounted at {mount.point}"
