"""Reading and writing a block device, or a regular file in its place.

Reads of devices bypass the page cache: on a shared disk that cache may hold what another host has
overwritten since.
"""

from __future__ import annotations

import mmap
import os
import stat
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from kvmha.core.errors import KvmhaError
from kvmha.stack.disks import identity
from kvmha.stack.disks.samples import PAGE


def require(path: str) -> None:
    """Raise KvmhaError unless ``path`` is a block device, or a regular file outside of /dev.

    Below /dev such a file is a mistake, as ``dd`` to a disk that is away leaves it, or a trap.
    """
    try:
        mode = Path(path).stat().st_mode
    except FileNotFoundError:
        raise KvmhaError(
            f"{path}: no such device on this node",
            hint="check the device name and the SAN connection (multipath -ll, iscsiadm -m "
            "session)",
        ) from None
    is_file = stat.S_ISREG(mode) and not path.startswith("/dev/")
    if not (stat.S_ISBLK(mode) or is_file):
        raise KvmhaError(f"{path}: not a block device", hint="specify a disk or a partition")


def size(path: str) -> int:
    """Return the size in bytes."""
    with opened(path, os.O_RDONLY) as fd:
        return os.lseek(fd, 0, os.SEEK_END)


def read(path: str, offset: int, length: int) -> bytes:
    """Return ``length`` bytes at ``offset`` as the disk has them now; fewer at its end.

    ``offset`` must be a multiple of 4096. A regular file is read through the page cache, which its
    filesystem keeps right.
    """
    direct = os.O_DIRECT if identity.number(path) else 0
    rounded = -(-length // PAGE) * PAGE
    try:
        with (
            opened(path, os.O_RDONLY | direct) as fd,
            mmap.mmap(-1, max(rounded, PAGE)) as buffer,
        ):
            if offset >= os.lseek(fd, 0, os.SEEK_END):  # a damaged table may point anywhere
                return b""
            count = os.preadv(fd, [buffer], offset)
            return buffer[: min(count, length)]
    except OSError as error:
        raise KvmhaError(f"{path} cannot be read: {error.strerror}") from None


def write_at(path: str, offset: int, data: bytes) -> None:
    """Write ``data`` to the device ``path``, which nobody else may have claimed."""
    with claimed(path) as fd:
        write(fd, offset, data)
        os.fsync(fd)


def write_sectors(path: str, offset: int, data: bytes) -> None:
    """Write whole sectors of a disk that other hosts write to.

    The page cache is bypassed: it would write the sectors around them, too, as it last saw them.
    """
    direct = os.O_DIRECT if identity.number(path) else 0
    try:
        with opened(path, os.O_RDWR | os.O_SYNC | direct) as fd, mmap.mmap(-1, len(data)) as buffer:
            buffer.write(data)
            os.pwrite(fd, buffer, offset)
    except OSError as error:
        raise KvmhaError(f"{path} cannot be written: {error.strerror}") from None


def write(fd: int, offset: int, data: bytes) -> None:
    """Write all of ``data`` at ``offset`` to an open device."""
    done = 0
    while done < len(data):
        done += os.pwrite(fd, data[done:], offset + done)


@contextmanager
def claimed(path: str) -> Iterator[int]:
    """Yield the descriptor of ``path``, opened to write; nobody else may have claimed a device."""
    exclusive = os.O_EXCL if identity.number(path) else 0
    with opened(path, os.O_RDWR | exclusive) as fd:
        yield fd


@contextmanager
def opened(path: str, flags: int) -> Iterator[int]:
    """Yield the descriptor of ``path``, opened with ``flags`` of open(2)."""
    try:
        fd = os.open(path, flags | os.O_CLOEXEC)
    except OSError as error:
        raise KvmhaError(f"{path} cannot be opened: {error.strerror}") from None
    try:
        yield fd
    finally:
        os.close(fd)
