"""Where on a disk something of its own begins: a partition, a volume of LVM, what LUKS encrypts.

Read from the disk, not asked of the kernel: that knows only what was told to it, and each host
something else. Sources: UEFI specification, "GUID Partition Table"; the Linux kernel's
block/partitions/msdos.c; lvm2, lib/format_text/layout.h; cryptsetup, "LUKS1 On-Disk Format".
"""

from __future__ import annotations

import re
import struct
from collections.abc import Callable, Iterator
from itertools import islice

from kvmha.core.values import MIB

WIDTH = 128 * 1024  # from an edge on: Btrfs and GFS2 have their superblock at 64 KiB
MOST = 256
_PAGE = 4096
_HEAD = 64 * 1024
_DEPTH = 4  # a partition, LVM in it, a guest's disk in that, its partitions
_LOGICAL = 60  # partitions in an extended one
_SECTORS = (512, 4096)
_EXTENDED = (0x05, 0x0F, 0x85)
_LVM_TEXT = MIB  # bytes: more metadata than that is not read
_SEGMENT = re.compile(r"extent_count = (\d{1,20})[^{}]*?stripes = \[([^\]]*)\]")
_LUKS = b"LUKS\xba\xbe"

# Bytes of the disk: offset and length, both multiples of 4096 -> data.
Reader = Callable[[int, int], bytes]
Part = tuple[int, int]  # offset and size in bytes


def edges(read: Reader, size: int) -> list[int]:
    """Return the offset of each place, WIDTH bytes long, where a disk within the disk has its edge.

    ``size`` is the disk's, in bytes. At an edge are superblocks and other metadata, which a mount
    or a write changes. MOST are returned: the outer ones before those within them.
    """
    offsets: dict[int, None] = {}
    parts = [(0, size)]
    for _ in range(_DEPTH):
        inner = (part for outer in parts for part in _inside(read, outer))
        parts = list(islice(inner, MOST))
        for offset, length in parts:
            offsets |= dict.fromkeys((offset, max(offset + length - WIDTH, offset)))
    return list(offsets)[:MOST]


def _inside(read: Reader, outer: Part) -> Iterator[Part]:
    begin, size = outer
    head = _bytes(read, begin, _HEAD)
    for offset, length in (*_gpt(head), *_mbr(read, begin, head), *_lvm(read, begin, head)):
        if 0 < offset < size and length > 0:
            yield begin + offset, min(length, size - offset)
    if head.startswith(_LUKS):  # where version 1 and 2 begin to encrypt
        yield from ((begin + at, size - at) for at in (2 * MIB, 16 * MIB) if at < size)


def _gpt(head: bytes) -> Iterator[Part]:
    for sector in _SECTORS:
        if head[sector:].startswith(b"EFI PART"):
            first, count, length = struct.unpack_from("<QII", head, sector + 72)
            for at in range(first * sector, len(head) - 48, max(length, 128))[:count]:
                begin, last = struct.unpack_from("<QQ", head, at + 32)
                if begin:
                    yield begin * sector, (last - begin + 1) * sector


def _mbr(read: Reader, begin: int, head: bytes) -> Iterator[Part]:
    """Yield the partitions of an MBR; logical ones are a chain in the extended one."""
    for sector in _SECTORS:
        for kind, first, count in _entries(head):
            yield first * sector, count * sector
            at = first if kind in _EXTENDED else 0
            for _ in range(_LOGICAL if at else 0):
                table = _entries(_bytes(read, begin + at * sector, 512))
                yield from (
                    (((at + start) * sector), length * sector) for _, start, length in table[:1]
                )
                following = [start for kind, start, _ in table[1:] if kind in _EXTENDED]
                if not following:
                    break
                at = first + following[0]


def _entries(table: bytes) -> list[tuple[int, int, int]]:
    """Return type, first sector and count of sectors of what a table of an MBR has."""
    if table[510:512] != b"\x55\xaa":
        return []
    entries = (struct.unpack_from("<4xB3xII", table, 446 + 16 * index) for index in range(4))
    return [entry for entry in entries if entry[0]]


def _lvm(read: Reader, begin: int, head: bytes) -> Iterator[Part]:
    """Yield the segments of the volumes that a physical volume of LVM holds."""
    for label in range(0, 4 * 512, 512):
        if head[label:].startswith(b"LABELONE") and head[label + 24 :].startswith(b"LVM2 001"):
            (at,) = struct.unpack_from("<I", head, label + 20)
            if at >= 512:  # the header is in the sector of its label
                continue
            identity = head[label + at : label + at + 32].decode("ascii", "replace")
            areas = struct.unpack_from("<10Q", head, label + at + 40)
            # One area of data, an end mark, then the areas of metadata.
            if areas[0] and areas[4]:
                text = _metadata(read, begin + areas[4])
                yield from _segments(text, identity, areas[0])


def _metadata(read: Reader, begin: int) -> str:
    """Return LVM's text from the ring that begins at ``begin``, behind a header of a sector."""
    size, offset, length = struct.unpack_from("<3Q", _bytes(read, begin, 512), 32)
    if not 512 <= offset < size or length > min(size, _LVM_TEXT):
        return ""
    straight = min(length, size - offset)
    text = _bytes(read, begin + offset, straight)
    return (text + _bytes(read, begin + 512, length - straight)).decode("utf-8", "replace")


def _segments(text: str, identity: str, first: int) -> Iterator[Part]:
    names = {
        uuid.replace("-", ""): name for name, uuid in re.findall(r'(\w+) \{\s*id = "(.*?)"', text)
    }
    extent = re.search(r"extent_size = (\d{1,20})", text)
    if extent and identity in names:
        size = int(extent[1]) * 512
        for count, stripes in _SEGMENT.findall(text):
            for name, at in re.findall(r'"(\w+)", (\d{1,20})', stripes):
                if name == names[identity]:
                    yield first + int(at) * size, int(count) * size


def _bytes(read: Reader, at: int, length: int) -> bytes:
    page = at // _PAGE * _PAGE
    rounded = -(-(at + length - page) // _PAGE) * _PAGE
    return read(page, rounded)[at - page :][:length].ljust(length, b"\0") if length else b""
