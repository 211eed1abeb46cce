"""This library as one file that Python can run: a line that identifies it, then a zip archive."""

from __future__ import annotations

import functools
import io
import marshal
import sys
import zipfile
import zlib
from importlib.machinery import SourceFileLoader
from importlib.util import MAGIC_NUMBER
from pathlib import Path

from kvmha.core import files, fingerprint

_MAIN = "from kvmha.unattended.launch import main\nmain()\n"
# PEP 552: not compared with its source. Another version of Python compiles the source instead.
_BYTECODE = MAGIC_NUMBER + b"\1" + bytes(11)


def identity() -> str:
    """Return a name for this code, as this Python compiles it."""
    return f"{fingerprint.fingerprint()} {sys.implementation.cache_tag}"


def is_current(path: Path) -> bool:
    """Tell whether ``path`` is an undamaged copy of this library."""
    try:
        with files.reading(path) as stream:
            return stream.readline() == _header(stream.read())
    except FileNotFoundError:
        return False


def write(path: Path) -> None:
    """Replace ``path`` atomically by a copy of this library."""
    for draft in path.parent.glob(f".{path.name}.*"):  # of a run that was killed
        files.remove(draft)
    files.write(path, _header(_archive()) + _archive(), mode=0o644)


def _header(archive: bytes) -> bytes:
    return f"# kvmha {identity()} {zlib.crc32(archive):08x}\n".encode()


@functools.cache
def _archive() -> bytes:
    """For speed, nothing is compressed, and bytecode comes from Python's cache if it is there."""
    stream = io.BytesIO()
    with zipfile.ZipFile(stream, "w") as archive:
        archive.writestr(zipfile.ZipInfo("__main__.py"), _MAIN)
        for name, path in fingerprint.sources().items():
            code = SourceFileLoader(name, str(path)).get_code(name)
            archive.writestr(zipfile.ZipInfo(f"kvmha/{name}"), path.read_bytes())
            archive.writestr(zipfile.ZipInfo(f"kvmha/{name}c"), _BYTECODE + marshal.dumps(code))
    return stream.getvalue()
