"""Screenshots: QEMU before 7.1, and libvirt before 9.0, give PPM instead of PNG."""

from __future__ import annotations

import re
import struct
import zlib

from kvmha.core.errors import KvmhaError, output_of

_PNG = b"\x89PNG\r\n\x1a\n"


@output_of("virsh screenshot")
def as_png(image: bytes) -> bytes:
    """Return ``image``, a PNG or a binary PPM, as a PNG."""
    if image.startswith(_PNG):
        return image
    head = re.match(rb"P6\s+(\d+)\s+(\d+)\s+255\s", image)
    if not head:
        raise KvmhaError("the screenshot is neither PNG nor PPM")
    width, height = int(head[1]), int(head[2])
    starts = range(head.end(), len(image), 3 * width)
    rows = b"".join(b"\0" + image[start : start + 3 * width] for start in starts)
    header = struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0)  # 8 bits each of RGB
    chunks = (b"IHDR" + header, b"IDAT" + zlib.compress(rows), b"IEND")
    return _PNG + b"".join(
        struct.pack(">I", len(chunk) - 4) + chunk + struct.pack(">I", zlib.crc32(chunk))
        for chunk in chunks
    )
