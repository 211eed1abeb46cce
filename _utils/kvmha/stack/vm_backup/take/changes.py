"""The changes that backups of a stopped VM have saved. Such a backup begins no new bitmap.

So an older copy of the disk's file has the same bitmap, but lacks some of these changes. In case
one is put back, they are saved again for as long as that bitmap is in use.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.immutable import immutable
from kvmha.stack.vm_backup.transfer.clusters import Clusters, Extents

_FILE = ".changes.json"


@immutable
class Saved:
    """``disks`` has the ``Clusters.masks`` that ``bitmap`` has ever had, as pairs."""

    bitmap: str
    disks: Mapping[str, tuple[tuple[int, ...], ...]]


def read(home: Path) -> Saved | None:
    """Return the record in the folder of a VM."""
    return records.parse_cache(Saved, files.read(home / _FILE), home / _FILE)


def with_earlier(home: Path, bitmap: str, disk: str, marked: Extents, *, keep: bool) -> Clusters:
    """Return all that ``bitmap`` of ``disk`` has ``marked``, now or before; ``keep`` records it."""
    saved, changes = read(home), Clusters(marked)
    disks = dict(saved.disks) if saved and saved.bitmap == bitmap else {}
    for table, mask in disks.get(disk, ()):
        changes.masks[table] = changes.mask(table) | mask
    if keep and changes:
        disks[disk] = tuple(changes.masks.items())
        files.write(home / _FILE, records.text_of(Saved(bitmap, disks), indent=None))
    return changes
