"""A parser to fuzz: its samples, and the forms in which an input reaches it."""

from __future__ import annotations

import io
import re
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from kvmha.stack.disks import disk_io
from tests.fuzz.report import ROOT

CASES = ROOT / "tests" / "cases"
DISK_SIZE = 80 << 20


@dataclass(frozen=True)
class Target:
    """A parser; ``patterns`` are its samples in other cases."""

    name: str
    read: Callable[[bytes], object]
    patterns: tuple[str, ...] = ()

    def paths(self) -> list[Path]:
        patterns = (f"parsers/{self.name}/*", *self.patterns)
        return [path for pattern in patterns for path in sorted(CASES.glob(pattern))]

    def samples(self) -> list[bytes]:
        return [path.read_bytes() for path in self.paths()]


def file(data: bytes) -> str:
    """As ``files.read`` gives it."""
    return io.TextIOWrapper(io.BytesIO(data), "utf-8", "surrogateescape").read()


def output(data: bytes) -> str:
    """As the Runner gives it."""
    return io.TextIOWrapper(io.BytesIO(data), "utf-8", "replace").read()


@contextmanager
def disk(data: bytes) -> Iterator[Callable[[int, int], bytes]]:
    """Yield the reader of a disk that has zeros but for the lines ``OFFSET: BYTES``, in hex."""
    with saved(b"") as path, path.open("r+b", buffering=0) as stream:
        for offset, row in re.findall(rb"(?m)^([0-9a-f]{8}): ((?:[0-9a-f]{2}){1,16})", data):
            stream.seek(int(offset, 16))
            stream.write(bytes.fromhex(row.decode()))
        stream.truncate(DISK_SIZE)
        yield partial(disk_io.read, str(path))


@contextmanager
def saved(data: bytes) -> Iterator[Path]:
    with tempfile.NamedTemporaryFile() as stream:
        stream.write(data)
        stream.flush()
        yield Path(stream.name)
