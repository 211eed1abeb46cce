"""The multipath maps and plain disks on which a block device lies, read from sysfs."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.stack.disks import identity, sysfs


def disks_below(path: str, root: Path = Path("/")) -> list[Path]:
    """Return their folders in sysfs; none if ``path`` is no block device."""
    number = identity.number(str(files.below(root, path)))
    return _descend((root / "sys/dev/block" / number).resolve()) if number else []


def map_wwid(folder: Path) -> str:
    """Return the WWID of a multipath map; empty for any other device."""
    uuid = sysfs.attribute(folder / "dm/uuid")
    return uuid.removeprefix("mpath-") if uuid.startswith("mpath-") else ""


def map_wwids(path: str, root: Path = Path("/")) -> list[str]:
    """Return the WWIDs of the multipath maps on which ``path`` lies."""
    return [wwid for folder in disks_below(path, root) if (wwid := map_wwid(folder))]


def _descend(folder: Path) -> list[Path]:
    if (folder / "partition").exists():
        return _descend(folder.parent)
    lower = [] if map_wwid(folder) else sorted(folder.glob("slaves/*"))
    return [disk for link in lower for disk in _descend(link.resolve())] or [folder]
