"""Which code this process has: the master sends its own to nodes that have another."""

from __future__ import annotations

import functools
import hashlib
from pathlib import Path

import kvmha


@functools.cache
def fingerprint() -> str:
    """Return a name for the library's files as they are on disk."""
    total = hashlib.sha256()
    for name, path in sources().items():
        total.update(name.encode())
        total.update(path.read_bytes())
    return total.hexdigest()[:16]


def sources() -> dict[str, Path]:
    """Return the library's files by their paths in it, sorted."""
    folder = Path(kvmha.__file__).parent
    return {
        "/".join(parts): path
        for path in sorted(folder.rglob("*.py"), key=lambda path: path.parts)
        if "_salt" not in (parts := path.parts[len(folder.parts) :])
    }
