"""Rescans the SAN on this node, since the kernel notices neither enlarged nor new LUNs."""

from __future__ import annotations

from functools import partial
from pathlib import Path

from kvmha.core import files, values
from kvmha.core.errors import KvmhaError
from kvmha.core.in_parallel import at_once
from kvmha.core.memo import cached_query
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.devices import storage_disks
from kvmha.stack.disks import disk_io, identity, scsi, sysfs
from kvmha.stack.disks.disk_sources import device_sizes

_USABLE = ("", "running", "live")  # the state of a path: without one, of SCSI, of NVMe
_CHECK_PATHS = "check that all paths are up: multipath -ll"
_SCAN_SECONDS = 10.0  # a scan through a dead portal hangs


def plan(spec: ClusterSpec) -> Plan:
    """Plan to rescan each disk whose size in the kernel is too small.

    The kernel's size is compared with the size on the storage array, or with the size that a VM's
    pillar entry specifies.
    """
    changes = (
        Change(
            Action.RUN,
            f"disk:{path}",
            None,
            f"rescan to detect the new size of {values.size(size)}",
        )
        for path, size in _too_small(spec).items()
    )
    return Plan(tuple(changes))


def apply(runner: Runner, spec: ClusterSpec) -> None:
    """Rescan the disks that appear too small; raise KvmhaError if one is still too small."""
    for path, wanted in _too_small(spec).items():
        for trigger in _triggers(path):
            files.set_value(trigger, "1")
        if _is_map(path):
            name = sysfs.attribute(_folder(path) / "dm/name")
            runner.run(["multipathd", "resize", "map", name], hint=_CHECK_PATHS)
        if (size := disk_io.size(path)) < wanted:
            text = f"{path} is {values.size(size)}, expected {values.size(wanted)}"
            raise KvmhaError(
                text, hint="enlarge the LUN on the SAN first, and check that it is the right LUN"
            )


def find_new_luns(classes: Path = Path("/sys/class")) -> list[str]:
    """Have each iSCSI session look for LUNs mapped after its login; return the failures."""
    names = (session.name for session in (classes / "iscsi_host").glob("host*"))
    triggers = {name: (classes / "scsi_host" / name / "scan").resolve() for name in names}
    scans = {name: partial(files.set_value, file, "- - -") for name, file in triggers.items()}
    _, failures = at_once(scans, _SCAN_SECONDS)
    return [
        f"cannot scan {name} for new LUNs: {reason} (hint: see iscsiadm --mode session -P 3)"
        for name, reason in sorted(failures.items())
    ]


def foreseen_size(path: str) -> int:
    """Return the size in bytes that the disk at ``path`` would have after a rescan.

    If a SAN path is down, this is the current size: multipathd resizes only with all paths up.
    """
    offered = _size_on_array(path) if all(map(_is_usable, _paths(path))) else 0
    return max(_size(_folder(path)), offered)


def obstacle(path: str) -> str:
    """Return why an enlarged disk cannot be rescanned now, or nothing."""
    if _size_on_array(path) <= foreseen_size(path):
        return ""
    return f"{path} was enlarged, but a path to it is down (hint: {_CHECK_PATHS})"


def _too_small(spec: ClusterSpec) -> dict[str, int]:
    wanted = {path: size for path, size in device_sizes(spec).items() if _triggers(path)}
    wanted |= {path: foreseen_size(path) for path in storage_disks(spec)}
    return {path: size for path, size in wanted.items() if _size(_folder(path)) < size}


@cached_query
def _size_on_array(path: str) -> int:
    """Return a LUN's size in bytes on the storage array; 0 if unknown.

    For a device that is not SCSI, the kernel's size is returned, since only SCSI caches an old
    size.
    """
    for device in filter(_is_usable, _paths(path)):
        if not (device / "device/rescan").exists():
            return _size(device)
        if size := scsi.capacity(f"/dev/{device.resolve().name}"):
            return size
    return 0


def _triggers(path: str) -> list[Path]:
    return [it / "device/rescan" for it in _paths(path) if (it / "device/rescan").exists()]


def _paths(path: str) -> list[Path]:
    """Return the folders in sysfs of a multipath map's paths, or else of the device itself."""
    return sorted(_folder(path).glob("slaves/*")) if _is_map(path) else [_folder(path)]


def _is_map(path: str) -> bool:
    return sysfs.attribute(_folder(path) / "dm/uuid").startswith("mpath-")


def _is_usable(device: Path) -> bool:
    return sysfs.attribute(device / "device/state") in _USABLE


def _size(device: Path) -> int:
    """Return the kernel's size of ``device`` in bytes; 0 if the disk is missing."""
    return int(sysfs.attribute(device / "size") or 0) * values.SECTOR


def _folder(path: str) -> Path:
    return Path("/sys/dev/block", identity.number(path))
