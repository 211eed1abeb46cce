"""Which places of a disk are read to tell whether it is blank, and what it carries.

To read a whole disk takes hours. What is read has a fixed upper limit, however large the disk is:
about 22 MiB in 280 places, eight at a time: 0.1 s on flash, under a second on rotating disks; and
256 KiB for each partition and volume on the disk, 32 MiB at most. They are

* the first 4 MiB: partition tables, superblocks, and the beginning of a first partition,
  which is at 1 MiB nearly everywhere;
* the last MiB: the second partition table, and what MD, ZFS and LVM keep there;
* where ext4 and Btrfs keep copies of their superblock, with and without a partition table;
* the edges of what lies on the disk: ``kvmha.stack.disks.format_layout``;
* 256 places of 64 KiB, spread evenly. A disk up to 16 MiB is read as a whole.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from kvmha.core.values import MIB
from kvmha.stack.disks import format_layout

PAGE = 4096
SPREAD, WIDTH = 256, 64 * 1024
HEAD, TAIL = 4 * MIB, MIB
# ext4 keeps copies in the block groups 1, 3, 5, 7 and 9: 8 MiB each with blocks of 1 KiB, 128 MiB
# with blocks of 4 KiB. Btrfs: super-copy at 64 MiB and 256 GiB.
_COPIES = (8, 24, 40, 64, 128, 384, 640, 896, 1152, 256 * 1024)
_FIRST_PARTITION = MIB


def places(size: int, edges: Iterable[int] = ()) -> Iterator[tuple[int, int]]:
    """Yield offset and length, in bytes, of each place of a disk of ``size`` bytes; none twice.

    ``edges`` are those of what lies on it.
    Offsets are multiples of 4096, and so is each length but the last one's.
    """
    ranges = [(0, HEAD), (max(size - TAIL, 0), size)]
    ranges += [(size * i // SPREAD, size * i // SPREAD + WIDTH) for i in range(SPREAD)]
    for copy in _COPIES:
        for start in (copy * MIB, copy * MIB + _FIRST_PARTITION):
            ranges.append((start, start + WIDTH))
    ranges += [(edge, edge + format_layout.WIDTH) for edge in edges]
    done = 0
    for start, end in sorted(ranges):
        first, last = max(start // PAGE * PAGE, done), min(-(-end // PAGE) * PAGE, size)
        if first < last:
            yield first, last - first
            done = last
