"""The LUNs below a block device, each with all its SCSI paths, read from sysfs."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.stack.disks import stacking, sysfs

_BLOCK = Path("/sys/block")


@immutable
class ScsiPath:
    """One SCSI disk of the kernel. Its ``folder`` in sysfs changes with a new iSCSI session."""

    folder: Path

    @property
    def device(self) -> str:
        """The device file."""
        return f"/dev/{self.folder.name}"

    @property
    def port(self) -> Path:
        """The connection from a port of this host to one of the array, which LUNs share."""
        return self.folder.parents[2]

    def attribute(self, name: str) -> str:
        """Return what the kernel has noted, without I/O; empty if the path is going away."""
        return sysfs.attribute(self.folder / "device" / name)


@immutable
class Lun:
    """A LUN; ``name`` is the device by which it was found."""

    name: str
    wwid: str
    paths: tuple[ScsiPath, ...]

    def running(self) -> list[ScsiPath]:
        """Return the paths that are not known to be down. Raises KvmhaError if there is none."""
        if paths := [path for path in self.paths if path.attribute("state") == "running"]:
            return paths
        raise KvmhaError(f"{self.name} has no working path")


def disk_folders() -> frozenset[Path]:
    """Return the folders of all SCSI disks."""
    return frozenset(link.resolve() for link in _BLOCK.glob("sd*"))


def by_wwid(folders: frozenset[Path]) -> dict[str, tuple[ScsiPath, ...]]:
    """Group SCSI disks by their LUN, also those that multipath has not taken yet."""
    groups: dict[str, tuple[ScsiPath, ...]] = {}
    for path in map(ScsiPath, sorted(folders)):
        wwid = path.attribute("wwid")
        groups[wwid] = (*groups.get(wwid, ()), path)
    return groups


def below(device: str, groups: Mapping[str, tuple[ScsiPath, ...]]) -> list[Lun]:
    """Return the LUNs of ``device``. Raises KvmhaError unless it is wholly on SCSI LUNs."""
    wwids = {path.folder: wwid for wwid, paths in groups.items() for path in paths}
    found = []
    for disk in stacking.disks_below(device):
        folders = [link.resolve() for link in disk.glob("slaves/*")] or [disk]
        if not (wwid := max(wwids.get(folder, "") for folder in folders)):
            raise KvmhaError(f"{device} is not a SCSI LUN with a path")
        found.append(Lun(device, wwid, groups[wwid]))
    if not found:
        raise KvmhaError(f"{device} is missing")
    return found
