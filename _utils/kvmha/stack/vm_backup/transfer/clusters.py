"""Parts of a disk, in the units of qcow2."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from kvmha.core.values import MIB

Extent = tuple[int, int]  # offset and length
Extents = Iterable[Extent]
CLUSTER = 64 * 1024
ENTRIES = CLUSTER // 8  # of a table
SPAN = ENTRIES * CLUSTER  # the part of a disk that one table describes
ZEROS = bytes(CLUSTER)


class Clusters:
    """A set of clusters. It takes at most 3 MiB for each TiB, however scattered they are.

    ``masks`` has a bit for each cluster, by the number of its table. Iteration yields extents.
    """

    def __init__(self, extents: Extents = ()) -> None:
        self.masks: dict[int, int] = {}
        for extent in extents:
            self.add(*extent)

    def add(self, offset: int, length: int) -> None:
        """Add each cluster that an extent touches."""
        for start, size in pieces([(offset, length)], offset + length, SPAN):
            table, within = divmod(start, SPAN)
            bits = (1 << units(within + size, CLUSTER)) - (1 << within // CLUSTER)
            self.masks[table] = self.mask(table) | bits

    def mask(self, table: int) -> int:
        """Return the bits of one table."""
        return self.masks.get(table, 0)

    def count(self) -> int:
        """Return the number of clusters."""
        return sum(mask.bit_count() for mask in self.masks.values())

    def __iter__(self) -> Iterator[Extent]:
        for table in sorted(self.masks):
            yield from extents_of(table, self.masks[table])

    def __bool__(self) -> bool:
        return any(self.masks.values())


def extents_of(table: int, mask: int) -> Iterator[Extent]:
    """Yield the extents that the bits of one table stand for."""
    for run in re.finditer("11*", f"{mask % (1 << ENTRIES):b}"[::-1]):
        yield table * SPAN + run.start() * CLUSTER, len(run[0]) * CLUSTER


def pieces(extents: Extents, size: int, unit: int = MIB) -> Iterator[Extent]:
    """Yield ``extents`` as far as they are below ``size``, cut at each multiple of ``unit``."""
    for offset, length in extents:
        start, end = offset, min(offset + length, size)
        while start < end:
            step = min(end - start, unit - start % unit)
            yield start, step
            start += step


def units(size: int, unit: int) -> int:
    """Return how many of ``unit`` it takes to hold ``size``."""
    return -(-size // unit)
