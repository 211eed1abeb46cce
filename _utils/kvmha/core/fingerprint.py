"""Which code this process has: the master sends its own to nodes that have another."""

from __future__ import annotations

import functools
import hashlib
import os
from pathlib import Path

import kvmha


@functools.cache
def fingerprint() -> str:
    """Return a name for the library's files as they are on disk."""
    root, total = str(Path(kvmha.__file__).parent), hashlib.sha256()
    for folder, below, names in os.walk(root):  # pathlib takes three times as long
        below[:] = sorted(set(below) - {"_salt", "__pycache__"})
        for path in (f"{folder}/{name}" for name in sorted(names) if name.endswith(".py")):
            with open(path, "rb", buffering=0) as stream:  # noqa: PTH123
                total.update(path.removeprefix(root).encode() + stream.read())
    return total.hexdigest()[:16]
