"""The record of passes: for each piece its entries, each with version and commit of its pass.

An entry is a long test, or a whole file of other tests, of which there are thousands.

A pass counts on whichever commit. All lab tests together take more than a working day, so a record
that each change discards would never be complete.
"""

from __future__ import annotations

import fcntl
import json
import os
import subprocess
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from lab.model import CHECKOUT

from kvmha.core import files  # isort: skip - importing lab has put it on the path

PATH = CHECKOUT / "tests/pieces/passes.json"
LONG_FOLDERS = ("tests/long/", "tests/cluster/")
NO_PASS = ""
Record = dict[str, dict[str, str]]

_WRITTEN = ("tests/pieces/passes.json", "tests/pieces/README.md", "docs/reference/platforms.md")


def entry_of(test: str) -> str:
    """Return the entry for the test with this node ID."""
    return test if test.startswith(LONG_FOLDERS) else test.partition("::")[0]


def read(path: Path) -> Record:
    """Return the record in ``path``; an empty one if there is no such file."""
    return json.loads(path.read_text(encoding="utf-8")) if path.exists() else {}


@contextmanager
def edited(path: Path) -> Iterator[Record]:
    """Yield the record, and save it. Several processes may do that at once."""
    folder = os.open(path.parent, os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        yield (record := read(path))
        files.write(path, json.dumps(record, indent=1, sort_keys=True) + "\n", mode=0o644)
    finally:
        os.close(folder)


def set_entries(record: Record, piece: str, entries: Iterable[str]) -> None:
    """Give ``piece`` exactly these entries; those that it had keep their passes."""
    known = record.get(piece, {})
    record[piece] = {entry: known.get(entry, NO_PASS) for entry in entries}


def commit() -> str:
    """Return the checkout's commit, with a ``+`` if more than the results has changed."""

    def git(*words: str) -> str:
        return subprocess.check_output(["git", *words], text=True).strip()

    changes = git("status", "--porcelain", "--", *(f":!{path}" for path in _WRITTEN))
    return git("rev-parse", "--short=8", "HEAD") + ("+" if changes else "")
