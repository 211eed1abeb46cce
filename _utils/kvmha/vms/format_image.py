"""Disk images, told apart by their first bytes, and whether they refer to other files.

Whoever makes an image decides what is in its header: a backing file or an external data file can
be any file of the host, whose content a guest would then see. Images of other formats can do the
same (extents of vmdk, parents of vhdx); a deployment takes only qcow2 and raw.
Sources: docs/interop/ and block/*.c of QEMU.
"""

from __future__ import annotations

from dataclasses import dataclass

HEADER = 512  # bytes that `identify` wants
_QCOW = b"QFI\xfb"
_EXTERNAL_DATA = 1 << 2  # of qcow2's incompatible features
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


@dataclass(frozen=True)
class Image:
    """A disk image: its format and the size, in bytes, that a guest sees.

    ``refers`` says to what kind of other file it refers; empty for one that stands alone.
    """

    format: str
    size: int
    refers: str = ""


def identify(head: bytes, length: int) -> Image:
    """Return what an image is that begins with ``head`` and is ``length`` bytes long.

    What has no known beginning is raw.
    """
    if head[:4] == _QCOW and len(head) >= 32:
        version = int.from_bytes(head[4:8], "big")
        size = int.from_bytes(head[24:32], "big")
        return Image("qcow2" if version > 1 else "qcow", size, _reference(head, version))
    for name, beginnings in _FOREIGN.items():
        if any(head[at : at + len(magic)] == magic for at, magic in beginnings):
            return Image(name, length)
    return Image("raw", length)


def _reference(head: bytes, version: int) -> str:
    if any(head[8:16]):
        return "a backing file"
    features = int.from_bytes(head[72:80], "big") if version > 2 else 0
    return "an external data file" if features & _EXTERNAL_DATA else ""
