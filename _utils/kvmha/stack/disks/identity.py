"""Which disk a path leads to: by what the storage says of it, never by its name on this host."""

from __future__ import annotations

import os
import stat
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.stack.disks import sysfs

_SYSFS = Path("/sys/dev/block")
_WIDE = (("naa.", "3"), ("eui.", "2"))


def number(path: str) -> str:
    """Return the kernel's number of a block device (``8:16``), empty for anything else."""
    try:
        status = os.stat(path)  # noqa: PTH116 - pathlib is slow, and a plan asks for every disk
    except OSError:
        return ""
    if not stat.S_ISBLK(status.st_mode):
        return ""
    return f"{os.major(status.st_rdev)}:{os.minor(status.st_rdev)}"


def identity(path: str) -> str:
    """Return what tells the disk, partition or volume at ``path`` from all others.

    That is its WWID, else its serial number; a volume of LVM has its UUID, a partition its number
    beside the identity of the disk. It is the same on each node and over each path, and empty
    where the storage says nothing, as with a loop device or a regular file.
    """
    device = number(path)
    return identity_of_number(device) if device else ""


def identity_of_number(device: str) -> str:
    """Return what ``identity`` does, for the block device ``device`` (``8:16``)."""
    folder = _SYSFS / device
    partition = sysfs.attribute(folder / "partition")
    if partition:
        disk = sysfs.attribute(folder.resolve().parent / "dev")
        above = identity_of_number(disk) if disk else ""
        return f"{above}-part{partition}" if above else ""
    mapped = sysfs.attribute(folder / "dm/uuid")
    if mapped and not mapped.startswith("mpath-"):
        return _mapped(mapped)
    properties = _udev(device)
    # A serial number that is the model's name is that of all such disks.
    is_own = properties.get("ID_SERIAL") != properties.get("ID_MODEL")
    return wwid(device) or (serial(device) if is_own else "")


def wwid(device: str, root: Path = Path("/")) -> str:
    """Return the WWID of the block device ``device`` (``8:16``), empty where it has none.

    multipath writes the type of a name by its digit, 3 for NAA and 2 for EUI; the kernel by its
    word (drivers/scsi/scsi_lib.c, scsi_vpd_lun_id). Numbers of partitions give nothing.
    """
    folder = root / "sys/dev/block" / device
    dm_uuid = sysfs.attribute(folder / "dm/uuid")
    if dm_uuid.startswith("mpath-"):
        return dm_uuid.removeprefix("mpath-")
    text = sysfs.attribute(folder / "device/wwid") or sysfs.attribute(folder / "wwid")
    for prefix, digit in _WIDE:
        if text.startswith(prefix):
            return digit + text.removeprefix(prefix)
    return text


def serial(device: str) -> str:
    """Return the serial number that udev has for the block device ``device``, or nothing."""
    properties = _udev(device)
    return properties.get("ID_SERIAL", properties.get("ID_WWN", ""))


def _udev(device: str) -> dict[str, str]:
    text = files.read(f"/run/udev/data/b{device}") or ""
    return dict(line[2:].partition("=")[::2] for line in text.splitlines() if line[:2] == "E:")


def _mapped(uuid: str) -> str:
    """Return a map's own UUID; kpartx's ``part1-mpath-X`` is the first partition of disk X."""
    part, _, disk = uuid.partition("-mpath-")
    return f"{disk}-{part}" if disk and part.startswith("part") else uuid


def device(path: str) -> dict[str, Any]:
    """Return ``kind`` (``block``, ``missing`` or ``other``), ``size``, ``serial`` and ``wwid``.

    ``size`` is in bytes, ``number`` the kernel's on this host. ``serial`` is udev's, ``wwid`` the
    kernel's as multipath writes it; both are empty where there is none. The disk over several paths
    has the WWID of each of them.
    """
    nothing = {"size": 0, "serial": "", "wwid": ""}
    try:
        status = Path(path).stat()
    except OSError:
        return {"kind": "missing", **nothing}
    if not stat.S_ISBLK(status.st_mode):
        return {"kind": "other", **nothing}
    number = f"{os.major(status.st_rdev)}:{os.minor(status.st_rdev)}"
    sectors = sysfs.attribute(_SYSFS / number / "size") or "0"
    return {
        "kind": "block",
        "number": number,
        "size": int(sectors) * 512,
        "serial": serial(number),
        "wwid": wwid(number),
    }
