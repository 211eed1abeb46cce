"""Identifies disk images by their first bytes, and finds their references to other files.

An image's author controls its header: a backing file or an external data file can be any file of
the host, whose content a guest would then see. Other formats can do the same (extents of vmdk,
parents of vhdx); a deployment accepts only qcow2 and raw. Sources: docs/interop/ and block/*.c of
QEMU.
"""

from __future__ import annotations

import re
import struct
from collections.abc import Callable

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.values import SECTOR

Read = Callable[[int, int], bytes]  # takes an offset and a count
HEADER = 512  # bytes that `identify` needs
_QCOW = b"QFI\xfb"
_EXTERNAL_DATA, _SUBCLUSTERS = 1 << 2, 1 << 4  # of qcow2's incompatible features
_OFFSET, _COMPRESSED, _ZEROS = (1 << 56) - SECTOR, 1 << 62, 1  # in an entry of its tables
_LAYOUT = struct.Struct(">4xI12xIQ4xIQ24xQ")
_CLUSTER_BITS, _MOST_TABLES = range(9, 22), 1 << 22
_NAMES = struct.Struct(">4xIQI52xQ8xQ4xI")
_BITMAPS = 1  # of its autoclear features
_BACKING_FORMAT, _MOST_EXTENSIONS = 0xE2792ACA, 64
_VERSION_2_LENGTH, _LONGEST_NAME, _LARGEST_CLUSTER = 72, 1023, 1 << _CLUSTER_BITS[-1]
# Offset and first bytes of the other formats that QEMU reads.
_FOREIGN = {
    "vmdk": ((0, b"KDMV"), (0, b"COWD"), (0, b"# Disk DescriptorFile")),
    "vhdx": ((0, b"vhdxfile"),),
    "vpc": ((0, b"conectix"),),
    "vdi": ((64, b"\x7f\x10\xda\xbe"),),
    "qed": ((0, b"QED\x00"),),
    "parallels": ((0, b"WithoutFreeSpace"), (0, b"WithouFreSpacExt")),
    "bochs": ((0, b"Bochs Virtual HD Image"),),
    "cloop": ((0, b"#!/bin/sh\n#V2.0 Format\n"),),
}
# Files that are downloaded in place of a disk: their first bytes, and how to get the disk out.
_PACKED = {
    "packed with xz": (rb"\xfd7zXZ\0", "unxz"),
    "packed with lzma": (rb"\x5d\0\0..\xff{8}", "unlzma"),
    "packed with gzip": (rb"\x1f\x8b\x08", "gunzip"),
    "packed with bzip2": (rb"BZh[1-9]1AY&SY", "bunzip2"),
    "packed with zstd": (rb"\x28\xb5\x2f\xfd|[\x50-\x5f]\x2a\x4d\x18", "unzstd"),
    "packed with lz4": (rb"\x04\x22\x4d\x18", "unlz4"),
    "packed with lzop": (rb"\x89LZO\0", "lzop -d"),
    "a zip archive": (rb"PK\x03\x04", "unzip"),
    "a 7z archive": (rb"7z\xbc\xaf\x27\x1c", "7z x"),
    "a RAR archive": (rb"Rar!\x1a\x07", "unrar x"),
    "a tar archive or an OVA": (rb".{257}ustar", "tar -xf"),
    "a backup of Proxmox": (rb"VMA\0", "vma extract"),
}
_TEXTS = {
    "empty": rb"\Z",
    "a web page or XML": rb"(?i)(\xef\xbb\xbf)?\s*<(!doctype|!--|html|head|\?xml|domain)",
    "JSON": rb'\s*\{\s*"\w+"\s*:',
    "a pointer of Git LFS": rb"version https://git-lfs",
}
PACKED_SUFFIXES = (
    *(".xz", ".lzma", ".gz", ".bz2", ".zst", ".lz4", ".lzo", ".zip", ".7z", ".rar"),
    *(".tar", ".tgz", ".txz", ".ova", ".vma"),
)


@immutable
class Image:
    """A disk image: its format, and its virtual size in bytes.

    ``refers`` names the kind of file that it depends on ("a backing file"); empty if there is none.
    """

    format: str
    size: int
    refers: str = ""


@immutable
class Header:
    """The unverified fields of a qcow2 header. ``backing`` is the backing file's name, or empty."""

    backing: str = ""
    backing_format: str = ""
    has_data_file: bool = False
    has_bitmaps: bool = False


def identify(head: bytes, length: int) -> Image:
    """Return the format and virtual size of an image, from its first bytes and its file length.

    A file without a known signature is raw.
    """
    if head[:4] == _QCOW and len(head) >= 32:
        version = int.from_bytes(head[4:8], "big")
        size = int.from_bytes(head[24:32], "big")
        return Image("qcow2" if version > 1 else "qcow", size, _reference(head, version))
    for name, beginnings in _FOREIGN.items():
        if any(head[at : at + len(magic)] == magic for at, magic in beginnings):
            return Image(name, length)
    return Image("raw", length)


def require_disk(head: bytes, name: str) -> None:
    """Raise KvmhaError if the first bytes ``head`` show that the file ``name`` is not a disk.

    It recognises archives, web pages and the like; a raw disk can begin with anything else. Never
    use it on a guest's own disk, whose content the guest controls.
    """
    for kind, (beginning, command) in _PACKED.items():
        if re.match(beginning, head, re.DOTALL):
            hint = f"unpack it with {command}, and name the disk in it"
            raise KvmhaError(f"{name} is {kind}, not a disk image", hint=hint)
    for kind, beginning in _TEXTS.items():
        if re.match(beginning, head):
            hint = "check its address, and fetch the image again"
            raise KvmhaError(f"{name} is {kind}, not a disk image", hint=hint)


def _reference(head: bytes, version: int) -> str:
    if any(head[8:16]):
        return "a backing file"
    features = int.from_bytes(head[72:80], "big") if version > 2 else 0
    return "an external data file" if features & _EXTERNAL_DATA else ""


def qcow2_header(read: Read) -> Header:
    """Return the header of a qcow2 file."""
    head = read(0, _NAMES.size).ljust(_NAMES.size, b"\0")
    version, name_at, name_length, features, autoclear, length = _NAMES.unpack(head)
    if version < 3:
        features, autoclear, length = 0, 0, _VERSION_2_LENGTH
    name_at = min(name_at, _LARGEST_CLUSTER)
    return Header(
        _name(read, name_at, name_length) if name_at else "",
        _backing_format(read, length, name_at),
        has_data_file=bool(features & _EXTERNAL_DATA),
        has_bitmaps=bool(autoclear & _BITMAPS),
    )


def _backing_format(read: Read, at: int, end: int) -> str:
    """Return the backing format from the header extensions between ``at`` and ``end``."""
    for _ in range(_MOST_EXTENSIONS):
        kind, length = struct.unpack(">II", (read(at, 8) if at < end else b"").ljust(8, b"\0"))
        if not kind:
            break
        if kind == _BACKING_FORMAT:
            return _name(read, at + 8, length)
        at += 8 + length + -length % 8
    return ""


def _name(read: Read, at: int, length: int) -> str:
    return read(at, min(length, _LONGEST_NAME)).partition(b"\0")[0].decode(errors="replace")


def is_whole_qcow2(read: Read, length: int) -> bool:
    """Return False if a qcow2 file is truncated: its tables point past its ``length`` in bytes.

    QEMU reads zeros past the end of a file, and ``qemu-img check`` allows a cluster to be missing.
    """
    head = read(0, _LAYOUT.size).ljust(_LAYOUT.size, b"\0")
    version, bits, size, count, first, features = _LAYOUT.unpack(head)
    if bits not in _CLUSTER_BITS or not 0 < count <= _MOST_TABLES or first + 8 * count > length:
        return False
    cluster, width = 1 << bits, 2 if version > 2 and features & _SUBCLUSTERS else 1
    tables = {entry & _OFFSET: n for n, entry in enumerate(_entries(read(first, 8 * count)))}
    for table in sorted(tables.keys() - {0}):
        if table % cluster or table + cluster > length:
            return False
        words = _entries(read(table, cluster))
        left = size - tables[table] * (cluster // 8 // width) * cluster
        for at in range(0, len(words) - width + 1, width):
            used = (words[at + 1] & 0xFFFFFFFF).bit_length() << bits - 5 if width > 1 else cluster
            if words[at] and _end(words[at], bits, min(used, left)) > length:
                return False
            left -= cluster
    return True


def _entries(table: bytes) -> tuple[int, ...]:
    return struct.unpack_from(f">{len(table) // 8}Q", table)


def _end(entry: int, bits: int, used: int) -> int:
    """Return the file offset at which the first ``used`` bytes of an L2 entry's cluster end."""
    if entry & _COMPRESSED:
        more_sectors, offset = divmod(entry % _COMPRESSED, 1 << 70 - bits)
        return (offset // SECTOR + 1 + more_sectors) * SECTOR
    return 0 if entry & _ZEROS or used <= 0 else (entry & _OFFSET) + used
