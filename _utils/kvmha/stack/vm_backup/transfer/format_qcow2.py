"""qcow2 as a stream: written and read from front to back. Source: QEMU's docs/interop/qcow2.

Only what backups consist of: version 3, clusters of 64 KiB, no compression and no encryption.
"""

from __future__ import annotations

import struct
from collections.abc import Callable, Iterable, Iterator
from itertools import compress

from kvmha.core.errors import KvmhaError
from kvmha.stack.vm_backup.transfer.clusters import (
    CLUSTER,
    ENTRIES,
    SPAN,
    ZEROS,
    Clusters,
    Extents,
    extents_of,
    units,
)

# Magic and version, offset and length of the backing file's name, bits of a cluster, disk size,
# encryption, entries and offset of L1, offset and clusters of the refcount table, incompatible
# features, bits of a refcount as a power of 2, own length.
_HEADER = struct.Struct(">8sQIIQIIQQI12xQ16xII")
_TABLE = struct.Struct(f">{ENTRIES}Q")
_MAGIC, _CLUSTER_BITS = b"QFI\xfb\0\0\0\3", 16
_BACKING_FORMAT = struct.pack(">II8s8x", 0xE2792ACA, 5, b"qcow2")  # and the end of all extensions
_USED_ONCE, _READS_ZERO, _EXTERNAL_DATA = 1 << 63, 1, 1 << 2
_REFCOUNTS = CLUSTER // 2  # in a block
_MOST_AWAITED = 1 << 19  # QEMU and we put each table right before its data
LARGEST = _MOST_AWAITED // 2 * SPAN
_L1, _L2, _DATA = range(3)


class Malformed(KvmhaError):
    """A file is not the image that it should be."""


class Layout:
    """An image of ``size`` bytes with the clusters ``data``. The rest of ``own`` reads as zeros.

    Its file has ``length`` bytes: header, refcounts, L1, then each L2 table followed by its data.
    """

    def __init__(self, size: int, data: Clusters, own: Clusters) -> None:
        self._size, self._data, self._own = size, data, own
        self._l1_size = units(size, SPAN)
        self._tables = [table for table in range(self._l1_size) if own.mask(table)]
        others = 1 + units(self._l1_size, ENTRIES) + len(self._tables) + data.count()
        self._blocks = units(others, _REFCOUNTS)
        while (total := others + self._blocks + units(self._blocks, ENTRIES)) > (
            self._blocks * _REFCOUNTS
        ):
            self._blocks += 1
        self.length = total * CLUSTER

    def stream(self, backing: str, read: Callable[[Extents], Iterable[bytes]]) -> Iterator[bytes]:
        """Yield the file. ``read`` yields the disk's bytes, cut only between clusters."""
        index = units(self._blocks, ENTRIES)
        blocks_at = (1 + index) * CLUSTER
        l1_at = blocks_at + self._blocks * CLUSTER
        name = backing.encode()
        name_at = _HEADER.size + len(_BACKING_FORMAT) if name else 0
        disk = (_MAGIC, name_at, len(name), _CLUSTER_BITS, self._size, 0)
        header = _HEADER.pack(*disk, self._l1_size, l1_at, CLUSTER, index, 0, 4, _HEADER.size)
        yield _padded(header + _BACKING_FORMAT + name if name else header)
        yield _packed(list(range(blocks_at, l1_at, CLUSTER)))
        for block in range(self._blocks):
            used = min(self.length // CLUSTER - block * _REFCOUNTS, _REFCOUNTS)
            yield (b"\0\1" * used).ljust(CLUSTER, b"\0")
        l1, place = [0] * self._l1_size, l1_at + units(self._l1_size, ENTRIES) * CLUSTER
        for table in self._tables:
            l1[table] = _USED_ONCE | place
            place += (1 + self._data.mask(table).bit_count()) * CLUSTER
        yield _packed(l1)
        for table in self._tables:
            yield self._l2(table, l1[table] + CLUSTER)
            yield from map(_padded, read(extents_of(table, self._data.mask(table))))

    def _l2(self, table: int, entry: int) -> bytes:
        entries = [0] * ENTRIES
        for start, size in extents_of(0, self._own.mask(table)):
            entries[start // CLUSTER : (start + size) // CLUSTER] = [_READS_ZERO] * (
                size // CLUSTER
            )
        for start, size in extents_of(0, self._data.mask(table)):
            entries[start // CLUSTER : (start + size) // CLUSTER] = range(
                entry, entry + size, CLUSTER
            )
            entry += size
        return _packed(entries)


class Reader:
    """Finds a disk's data in an untrusted file of ``length`` bytes while that passes by.

    It must be an image of ``size`` bytes on ``backing``. Clusters in ``hidden`` are skipped, and
    those of this file are added to it.
    """

    def __init__(self, length: int, size: int, backing: str, hidden: Clusters) -> None:
        self._length, self._size, self._backing, self._hidden = length, size, backing, hidden
        self._awaited: dict[int, tuple[int, int]] = {}  # kind and offset on the disk, by place
        self._has_header = False

    @property
    def is_done(self) -> bool:
        """False after a pass if a table points backwards: it then takes one or two more."""
        return self._has_header and not self._awaited

    def feed(self, place: int, block: bytes) -> list[tuple[int, memoryview]]:
        """Take the clusters at ``place``; return their data but zeros, by offset on the disk."""
        block = _padded(block or ZEROS)
        if not self._has_header:
            self._header(block)
        runs: list[list[int]] = []  # offset on the disk, start and end in the block
        for start in range(0, len(block), CLUSTER):
            kind, offset = self._awaited.pop(place + start, (None, 0))
            if kind is None or block.startswith(ZEROS, start):
                continue
            end = start + min(CLUSTER, self._size - offset)
            if kind != _DATA:
                (self._l1 if kind == _L1 else self._l2)(offset, _TABLE.unpack_from(block, start))
            elif runs and runs[-1][2] == start and runs[-1][0] - runs[-1][1] == offset - start:
                runs[-1][2] = end
            else:
                runs.append([offset, start, end])
        return [(offset, memoryview(block)[start:end]) for offset, start, end in runs]

    def _header(self, block: bytes) -> None:
        magic, name_at, name_length, bits, size, encryption, *rest = _HEADER.unpack_from(block)
        l1_size, l1_at, _, _, features, _, _ = rest
        if (magic, size) != (_MAGIC, self._size) or size > min(l1_size * SPAN, LARGEST):
            raise Malformed(f"it is no qcow2 image of {self._size} bytes")
        name = (block[name_at : name_at + name_length] or b"?") if name_at else b""
        if name != self._backing.encode() or features & _EXTERNAL_DATA:
            raise Malformed("it refers to a file outside its chain")
        if bits != _CLUSTER_BITS or encryption or features:
            raise Malformed("it uses features of qcow2 that no backup has")
        for index in range(units(size, SPAN * ENTRIES)):
            self._await(l1_at + index * CLUSTER, _L1, index * SPAN * ENTRIES)
        self._has_header = True

    def _l1(self, first: int, entries: tuple[int, ...]) -> None:
        for offset, entry in zip(range(first, self._size, SPAN), entries, strict=False):
            if entry:
                self._await(entry & ~_USED_ONCE, _L2, offset)

    def _l2(self, first: int, entries: tuple[int, ...]) -> None:
        hidden = bytearray(f"{self._hidden.mask(first // SPAN):0{ENTRIES}b}"[::-1], "ascii")
        for index in compress(range(units(self._size - first, CLUSTER)), entries):
            entry = entries[index] & ~_USED_ONCE
            if entry >> 62:
                raise Malformed("it is compressed, which no backup is")
            if hidden[index] == ord("0") and not entry & _READS_ZERO:
                self._await(entry, _DATA, first + index * CLUSTER)
            hidden[index] = ord("1")
        self._hidden.masks[first // SPAN] = int(hidden[::-1], 2)

    def _await(self, place: int, kind: int, offset: int) -> None:
        if place >= self._length:
            raise Malformed("it is truncated")
        is_invalid = not place or place % CLUSTER or place in self._awaited
        if is_invalid or len(self._awaited) >= _MOST_AWAITED:
            raise Malformed("its tables are invalid")
        self._awaited[place] = kind, offset


def _packed(entries: list[int]) -> bytes:
    return _padded(struct.pack(f">{len(entries)}Q", *entries))


def _padded(data: bytes) -> bytes:
    return data + ZEROS[: -len(data) % CLUSTER]
