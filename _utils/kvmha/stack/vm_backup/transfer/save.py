"""One disk into one qcow2 file on the NAS, hashed in passing."""

from __future__ import annotations

import errno
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

from kvmha.core import values
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.stack.host.room import NoRoom
from kvmha.stack.vm_backup.transfer import nbd, stream
from kvmha.stack.vm_backup.transfer.clusters import (
    CLUSTER,
    SPAN,
    ZEROS,
    Clusters,
    Extents,
    extents_of,
    pieces,
    units,
)
from kvmha.stack.vm_backup.transfer.format_qcow2 import LARGEST, Layout
from kvmha.stack.vm_backup.transfer.nbd import Client, Options
from kvmha.stack.vms.files.tasks.child import Advance
from kvmha.stack.vms.files.tasks.tasks import Task

_ALLOCATION, _IS_ZERO = "base:allocation", 2
_SAMPLE = 4096
_ADMIT_SECONDS = 10.0


def save(
    task: Task,
    runner: Runner,
    image: Options,
    path: Path,
    *,
    changes: Extents | None,
    parent: str,
    rate: int,
    admit: Callable[[int], None] = lambda _length: None,
) -> str:
    """Write ``image`` to ``path``, synced and closed, and return the file's SHA-256.

    With ``changes``, it has only those, on its namesake in the backup ``parent``. ``rate`` is in
    bytes a second; 0 is no limit. The child calls ``admit`` with the file's length first,
    and later now and then with 0.
    """

    def copy(advance: Advance) -> str:
        with nbd.connected(export, _ALLOCATION) as disk:
            layout = _layout(disk, changes, stream.progress(advance, f"scanning {name}", disk.size))
            admit(layout.length)
            backing = "" if changes is None else f"../{parent}/{path.name}"
            blocks = _admitted(layout.stream(backing, disk.read), admit)
            count = stream.progress(advance, f"copying {name}", 2 * layout.length)
            count(0)
            try:
                return stream.write(path, stream.paced(blocks, rate) if rate else blocks, count)
            except OSError as error:
                if error.errno not in (errno.ENOSPC, errno.EDQUOT):
                    raise
                hint = "make room there; earlier backups are untouched"
                raise NoRoom(f"{place} is full", hint=hint) from None

    name, place = path.stem, path.parent.parent
    with nbd.served(runner, image, "--read-only") as export:
        return task.apart(copy, place)


def _admitted(blocks: Iterable[bytes], admit: Callable[[int], None]) -> Iterator[bytes]:
    """Others write to the NAS, too."""
    asked = time.monotonic()
    for block in blocks:
        if time.monotonic() >= asked + _ADMIT_SECONDS:
            admit(0)
            asked = time.monotonic()
        yield block


def _layout(disk: Client, changes: Extents | None, count: stream.Progress) -> Layout:
    """Find the clusters with data: by QEMU's map, then by reading."""
    if disk.size > LARGEST:
        text = f"disk {disk.name} is larger than {values.size(LARGEST)}"
        raise KvmhaError(text, hint="add its VM to vm_backups.exclude")
    wanted, data = Clusters([(0, disk.size)] if changes is None else changes), Clusters()
    for table in range(units(disk.size, SPAN)):
        if mask := wanted.mask(table):
            parts = disk.status((table * SPAN, SPAN))
            mask &= Clusters(part[:2] for part in parts if not part[2] & _IS_ZERO).mask(table)
            data.masks[table] = mask & ~_zeros(disk, extents_of(table, mask), count).mask(table)
        count(SPAN - mask.bit_count() * CLUSTER)
    return Layout(disk.size, data, data if changes is None else wanted)


def _zeros(disk: Client, extents: Extents, count: stream.Progress) -> Clusters:
    """Return the clusters of zeros in each MiB of ``extents`` that begins with zeros."""
    parts, suspects, zeros = list(pieces(extents, disk.size)), [], Clusters()
    for part, sample in zip(parts, disk.read((part[0], _SAMPLE) for part in parts), strict=True):
        if ZEROS.startswith(sample):
            suspects.append(part)
        else:
            count(part[1])
    for (offset, length), block in zip(suspects, disk.read(suspects), strict=True):
        for start in range(0, length, CLUSTER):
            if block.startswith(ZEROS[: length - start], start):
                zeros.add(offset + start, CLUSTER)
        count(length)
    return zeros
