"""Parses and checks VMDK disks: the header of a sparse file, and the text descriptor.

The descriptor lists the files (extents) that hold the disk's data, and may name a parent disk.
Sources: VMware's Virtual Disk Format 5.0, and block/vmdk.c of QEMU.
"""

from __future__ import annotations

import re
import struct
from collections.abc import Iterable, Iterator

from kvmha.core.immutable import immutable
from kvmha.core.values import SECTOR, rounded_up
from kvmha.operations.vm.importing.format_text import decode, settings
from kvmha.operations.vm.importing.machine import outside
from kvmha.stack.vms.domain.format_image import Read

SPARSE, FLAT = "SPARSE", "FLAT"
_HEADER = struct.Struct("<4s8xQ8xQQ")
_LAYOUT = struct.Struct("<8xI8xQ16xI8xQQ")
_IN_FOOTER, _HAS_MARKERS, _MARKER = (1 << 64) - 1, 1 << 17, 12
_MOST_ENTRIES, _MOST_TABLES = 512, 1 << 22
_ACCESS = re.compile(r"\s*(RW|RDONLY|NOACCESS)\s", re.IGNORECASE)
_EXTENT = re.compile(r'\s*\w+\s+([0-9]{1,15})\s+(\w+)(?:\s+"(.*)"(?:\s+([0-9]{1,15}))?)?\s*')


@immutable
class Header:
    """A sparse VMDK's header: the virtual size and the embedded descriptor's position, in bytes."""

    size: int
    descriptor_offset: int
    descriptor_length: int


@immutable
class Extent:
    """One extent of a VMDK: ``size`` bytes in ``file``, starting at ``offset`` in a flat file."""

    kind: str
    file: str
    size: int
    offset: int = 0


@immutable
class Descriptor:
    """A parsed VMDK descriptor: the disk's extents, and any reasons why it cannot be imported."""

    extents: tuple[Extent, ...]
    obstacles: tuple[str, ...]


def header(head: bytes) -> Header | None:
    """Parse the header of a sparse VMDK; return None for other files, or if its size is zero.

    QEMU reads a sparse file of size zero as a descriptor, and would open the files that it names.
    """
    magic, *sectors = _HEADER.unpack(head[: _HEADER.size].ljust(_HEADER.size, b"\0"))
    if magic != b"KDMV" or not sectors[0]:
        return None
    return Header(*(count * SECTOR for count in sectors))


def is_whole(read: Read, length: int) -> bool:
    """Return True unless a sparse VMDK of ``length`` bytes is truncated or has a damaged header.

    QEMU would not notice a truncation, because it reads zeros past the end of a file. Even
    ``qemu-img check`` misses lost grain tables, and a truncated last grain (block of data).
    """
    head = read(0, SECTOR).ljust(SECTOR, b"\0")
    first = header(head)
    if _LAYOUT.unpack_from(head)[3] == _IN_FOOTER:
        head = read(max(rounded_up(length) - 2 * SECTOR, 0), SECTOR).ljust(SECTOR, b"\0")
    flags, grain, entries, directory, overhead = _LAYOUT.unpack_from(head)
    valid = header(head)
    is_sound = grain and directory and 0 < entries <= _MOST_ENTRIES and overhead * SECTOR <= length
    if not (first and valid and first.size == valid.size and is_sound):
        return False
    count = -(-valid.size // (entries * grain * SECTOR))
    if count > _MOST_TABLES or directory * SECTOR + 4 * count > length:
        return False
    tables = sorted(set(_sectors(read, directory, count)) - {0})
    if tables and tables[-1] * SECTOR + 4 * entries > length:
        return False
    last = max((max(_sectors(read, table, entries)) for table in tables), default=0) * SECTOR
    if last <= SECTOR:  # 1 stands for a grain of zeros
        return True
    if flags & _HAS_MARKERS and last < length:
        return last + _MARKER + int.from_bytes(read(last + 8, 4), "little") <= length
    return bool(last + grain * SECTOR <= length)


def _sectors(read: Read, sector: int, count: int) -> tuple[int, ...]:
    return struct.unpack(f"<{count}I", read(sector * SECTOR, 4 * count).ljust(4 * count, b"\0"))


def descriptor(data: bytes, name: str) -> Descriptor:
    """Parse the VMDK descriptor of the disk ``name``; data of another kind yields no extents."""
    text = decode(data).partition("\0")[0]
    matches = [_EXTENT.fullmatch(line) for line in text.split("\n") if _ACCESS.match(line)]
    extents = tuple(
        Extent(
            FLAT if match[2].upper() == "VMFS" else match[2].upper(),
            match[3] or "",
            int(match[1]) * SECTOR,
            int(match[4] or 0) * SECTOR,
        )
        for match in matches
        if match
    )
    damaged = [] if all(matches) else [f"{name} has a damaged extent line (hint: copy it again)"]
    return Descriptor(extents, (*damaged, *_obstacles(name, settings(text), extents)))


def render(extents: Iterable[Extent]) -> str:
    """Return the text of a minimal VMDK descriptor that lists ``extents``."""
    lines = ["version=1", "CID=fffffffe", "parentCID=ffffffff", 'createType="twoGbMaxExtentSparse"']
    for extent in extents:
        offset = f" {extent.offset // SECTOR}" if extent.kind == FLAT else ""
        lines.append(f'RW {extent.size // SECTOR} {extent.kind} "{extent.file}"{offset}')
    return "\n".join(lines) + "\n"


def _obstacles(name: str, keys: dict[str, str], extents: Iterable[Extent]) -> Iterator[str]:
    parent = keys.get("parentfilenamehint", "")
    if parent or keys.get("parentcid", "ffffffff").lower() != "ffffffff":
        hint = "delete all snapshots in VMware or make a full clone, and copy that"
        yield f"{name} is a snapshot or a linked clone of {parent!r} (hint: {hint})"
        return
    is_split = "gbmaxextent" in keys.get("createtype", "").lower()
    if is_split and not any(key.startswith("ddb.") for key in keys):  # those follow the extents
        yield f"{name} is incomplete: it ends in its list of extents (hint: copy it again)"
    if "encryption.keysafe" in keys:
        yield f"{name} is encrypted (hint: decrypt the VM in VMware, and copy it again)"
    for extent in extents:
        if extent.kind in (SPARSE, FLAT):
            yield from outside(name, extent.file)
        else:
            hint = "clone it to an ordinary virtual disk in VMware"
            yield f"{name} has an extent of type {extent.kind} (hint: {hint})"
