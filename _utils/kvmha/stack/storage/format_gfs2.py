"""Parses GFS2's on-disk structures (linux/gfs2_ondisk.h).

No tool reports this data for a volume that is mounted elsewhere without taking its locks. All
numbers are big-endian. mkfs.gfs2 writes the superblock last, so a volume that has one is complete.
"""

from __future__ import annotations

import struct
from collections.abc import Callable
from uuid import UUID

from kvmha.core.immutable import immutable

SUPERBLOCK = 64 * 1024
LENGTH = 4096
_MAGIC = 0x01161970
_SB, _DINODE = 1, 4
_HIGHEST = 10
_BLOCK_SIZE, _MASTER = 36, 56
_PROTOCOL, _TABLE, _UUID = 96, 160, 256
_ENTRIES, _HEADER, _DIRENT = 148, 232, 40
_FILE_SIZE, _HEIGHT, _META_HEADER = 56, 138, 24
_RINDEX_ENTRY, _DATA_START, _DATA_BLOCKS = 96, 16, 24

# Bytes of the disk: offset, length -> data.
Reader = Callable[[int, int], bytes]


@immutable
class Volume:
    """A GFS2 volume: its lock protocol and table (``cluster:name``), and its journals."""

    protocol: str
    table: str
    uuid: str
    journals: int


def read(reader: Reader) -> Volume | None:
    """Read a GFS2 volume's metadata through ``reader``; return None if the disk has no GFS2.

    The journal count is the number of entries in the directory ``jindex``, without ``.`` and
    ``..``. Raises ValueError if the master directory cannot be read.
    """
    sb = reader(SUPERBLOCK, LENGTH)
    if not _is_superblock(sb):
        return None
    (entries,) = struct.unpack_from(">I", _system_inode(reader, sb, b"jindex"), _ENTRIES)
    return Volume(
        protocol=_text(sb, _PROTOCOL),
        table=_text(sb, _TABLE),
        uuid=str(UUID(bytes=sb[_UUID : _UUID + 16])),
        journals=entries - 2,
    )


def end(reader: Reader) -> int:
    """Return the byte at which the last resource group ends; raise ValueError if it is unreadable.

    The superblock has no size: the file ``rindex`` lists the groups in order.
    """
    sb = reader(SUPERBLOCK, LENGTH)
    if not _is_superblock(sb):
        raise ValueError("the GFS2 superblock is missing")
    rindex = _system_inode(reader, sb, b"rindex")
    last = (_number(rindex, _FILE_SIZE, 8) // _RINDEX_ENTRY - 1) * _RINDEX_ENTRY
    start = _number_in_file(reader, rindex, last + _DATA_START, 8)
    return (start + _number_in_file(reader, rindex, last + _DATA_BLOCKS, 4)) * len(rindex)


def _is_superblock(sb: bytes) -> bool:
    return len(sb) >= LENGTH and struct.unpack_from(">II", sb) == (_MAGIC, _SB)


def _system_inode(reader: Reader, sb: bytes, name: bytes) -> bytes:
    """Return the block with the inode of ``name`` in the master folder."""
    size = _number(sb, _BLOCK_SIZE, 4)
    if size not in (512, 1024, 2048, 4096):
        raise ValueError(f"the GFS2 superblock has an invalid block size of {size} bytes")
    master = _inode(reader, _number(sb, _MASTER, 8), size)
    return _inode(reader, _entry(master, name), size)


def _number_in_file(reader: Reader, inode: bytes, at: int, length: int) -> int:
    """Read the integer of ``length`` bytes at offset ``at`` of the file that has ``inode``.

    If the file's tree of blocks has height 0, the data is stored in the inode itself.
    """
    size, data, height = len(inode), inode[_HEADER:], _number(inode, _HEIGHT, 2)
    if height > _HIGHEST:
        raise ValueError(f"a GFS2 system file has an invalid height of {height}")
    for level in reversed(range(height)):
        index, at = divmod(at, size * ((size - _META_HEADER) // 8) ** level)
        data = _block(reader, _number(data, 8 * index, 8), size)[_META_HEADER if level else 0 :]
    return _number(data, at, length)


def _number(data: bytes, at: int, length: int) -> int:
    if not 0 <= at <= len(data) - length:
        raise ValueError("a GFS2 system file is incomplete")
    return int.from_bytes(data[at : at + length], "big")


def _block(reader: Reader, block: int, size: int) -> bytes:
    # A disk is read in pages.
    start = block * size
    page = start // LENGTH * LENGTH
    return reader(page, LENGTH)[start - page : start - page + size]


def _inode(reader: Reader, block: int, size: int) -> bytes:
    data = _block(reader, block, size)
    if len(data) < size or struct.unpack_from(">II", data) != (_MAGIC, _DINODE):
        raise ValueError(f"GFS2 block {block} does not contain an inode")
    return data


def _entry(folder: bytes, name: bytes) -> int:
    """Return the block of the file ``name`` in a folder whose entries are in its inode."""
    at = _HEADER
    while at + _DIRENT <= len(folder):
        _, block, _, length, name_length = struct.unpack_from(">QQIHH", folder, at)
        if block and folder[at + _DIRENT : at + _DIRENT + name_length] == name:
            return int(block)
        if not length:
            break
        at += length
    raise ValueError(f"the GFS2 master directory has no {name.decode()}")


def _text(data: bytes, at: int) -> str:
    return data[at : at + 64].split(b"\0", 1)[0].decode(errors="replace")
