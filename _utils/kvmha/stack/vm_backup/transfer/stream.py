"""A large file on the NAS, passed once. The network stays busy, and the page cache small."""

from __future__ import annotations

import ctypes
import hashlib
import os
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import BinaryIO

from kvmha.core import files
from kvmha.core.values import MIB
from kvmha.core.wait import pause
from kvmha.stack.vms.files.tasks.child import Advance

Progress = Callable[[int], None]  # takes the bytes that are done since its last call
_BATCH = 4 * MIB  # NFS has the server commit each one
_MOST_DIRTY = 32 * MIB
_READERS, _READ_AHEAD = 4, 16  # Linux reads only 128 KiB ahead on NFS
_BEGIN_WRITING, _WRITE_AND_WAIT = 2, 7  # sync_file_range(2)
_TELL_SECONDS = 0.25
_LIBC = ctypes.CDLL(None, use_errno=True)


def progress(advance: Advance, stage: str, total: int) -> Progress:
    """Return a counter that calls ``advance`` a few times a second."""
    done, due = 0, 0.0

    def count(size: int) -> None:
        nonlocal done, due
        done += size
        if (now := time.monotonic()) >= due:
            due = now + _TELL_SECONDS
            advance(stage, done, total)

    return count


def paced(blocks: Iterable[bytes], rate: int) -> Iterator[bytes]:
    """Yield ``rate`` bytes a second. Of lost time, at most a second is made up for."""
    due = time.monotonic()
    for block in blocks:
        now = time.monotonic()
        due = max(due, now - 1) + len(block) / rate
        pause(max(due - now, 0))
        yield block


def hashed(blocks: Iterable[bytes], use: Callable[[bytes], None]) -> str:
    """Return the SHA-256 of ``blocks``, each of which is hashed while ``use`` has it."""
    digest = hashlib.sha256()
    with ThreadPoolExecutor(max_workers=1) as thread:
        hashing = thread.submit(digest.update, b"")
        for block in blocks:
            hashing.result()
            hashing = thread.submit(digest.update, block)
            use(block)
    return digest.hexdigest()


def write(path: Path, blocks: Iterable[bytes], count: Progress) -> str:
    """Write ``path`` for root alone, sync and close it, and return its SHA-256.

    Each byte is counted twice: when it is in the page cache, and when the NAS has it.
    """
    written = begun = stored = 0
    with files.replacing(path, mode=0o600) as stream:

        def write_back(dirty: int) -> None:
            nonlocal begun, stored
            stream.flush()
            _sync_range(stream, begun, written - begun, _BEGIN_WRITING)
            begun = written
            while written - stored > dirty:
                _sync_range(stream, stored, MIB, _WRITE_AND_WAIT)
                stored += MIB
                _forget_behind(stream, stored)
                count(MIB)

        def add(block: bytes) -> None:
            nonlocal written
            written += stream.write(block)
            count(len(block))
            if written - begun >= min(begun + MIB, _BATCH):
                write_back(_MOST_DIRTY)

        digest = hashed(blocks, add)
        write_back(0)
    return digest


def read(stream: BinaryIO, length: int) -> Iterator[bytes]:
    """Yield ``length`` bytes of a file as the NAS has it, not our cache, a MiB at a time."""

    def block_at(place: int) -> bytes:
        data, size = b"", min(MIB, length - place)
        while len(data) < size and (more := os.pread(handle, size - len(data), place + len(data))):
            data += more
        return data

    handle = stream.fileno()
    os.posix_fadvise(handle, 0, 0, os.POSIX_FADV_DONTNEED)
    ahead: deque[Future[bytes]] = deque()
    with ThreadPoolExecutor(_READERS) as threads:
        for place in range(0, length or 1, MIB):
            ahead.append(threads.submit(block_at, place))
            if len(ahead) == _READ_AHEAD:
                yield ahead.popleft().result()
            _forget_behind(stream, place)
        yield from (block.result() for block in ahead)


def _forget_behind(stream: BinaryIO, place: int) -> None:
    """Terabytes in the page cache would push the memory of idle guests into swap."""
    if not place % _MOST_DIRTY and (start := place - 2 * _MOST_DIRTY) >= 0:
        os.posix_fadvise(stream.fileno(), start, _MOST_DIRTY, os.POSIX_FADV_DONTNEED)


def _sync_range(stream: BinaryIO, start: int, length: int, how: int) -> None:
    if _LIBC.sync_file_range(stream.fileno(), ctypes.c_int64(start), ctypes.c_int64(length), how):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
