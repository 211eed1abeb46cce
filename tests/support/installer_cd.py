"""A bootable ISO image whose installer writes the lab's smallest guest to the first disk.

It prints ``installer`` on the serial line, locks the tray of the IDE drive hdd, waits for a key,
installs, and reboots.
"""

from __future__ import annotations

import subprocess
import tempfile
from pathlib import Path

from lab import guest

_LOCK = (0x001E, 0, 1, 0, 0, 0)  # PREVENT MEDIUM REMOVAL, as six words


def _out(port: int, *values: int, is_word: bool = False) -> bytes:
    """mov dx, port; then for each value: mov ax, value; out dx, al or ax."""
    out = b"\xef" if is_word else b"\xee"
    writes = (b"\xb8" + value.to_bytes(2, "little") + out for value in values)
    return b"".join([b"\xba", port.to_bytes(2, "little"), *writes])


def image(*, waits: bool = True) -> bytes:
    """Return the image. Unless it ``waits``, the installation is unattended."""
    code = [
        b"\xfb" + _out(0x3F8, *b"installer\n"),
        _out(0x176, 0xB0) + _out(0x171, 0) + _out(0x177, 0xA0) + _out(0x170, *_LOCK, is_word=True),
        b"\x31\xc0\xcd\x16" if waits else b"",  # int 16h: read a key
        b"\x31\xc0\x8e\xc0\xbb\x00\x7e",  # es:bx is our second sector
        b"\xb8\x01\x03\xb9\x01\x00\xba\x80\x00\xcd\x13",  # int 13h: write it to the first disk
        _out(0xCF9, 6) + b"\xf4\xeb\xfd",  # reset
    ]
    sectors = b"".join(code).ljust(guest.SECTOR, b"\0") + guest.boot_sector()
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "boot").write_bytes(sectors.ljust(4 * guest.SECTOR, b"\0"))
        options = ["-quiet", "-no-pad", "-b", "boot", "-no-emul-boot", "-boot-load-size", "4"]
        argv = ["xorriso", "-as", "mkisofs", *options, folder]
        return subprocess.run(argv, check=True, capture_output=True).stdout
