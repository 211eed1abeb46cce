"""The table of pieces, derived from the record of passes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from tests.pieces import catalog, record
from tests.pieces.piece import Piece

from kvmha.core import files  # isort: skip - importing the pieces has put it on the path

PATH = "tests/pieces/README.md"

_SYSTEMS = {
    "": "Debian 12", "bookworm": "Debian 12", "trixie": "Debian 13", "sid": "Debian unstable",
    "trixie-selinux": "Debian 13 with SELinux",
    "sles-15": "a stand-in for SLES 15", "sles-16": "a stand-in for SLES 16",
}  # fmt: skip
_HEAD = """\
# The long tests

`./check --long NAME` runs the tests of a piece that have no pass yet. It records each pass with its
commit in [passes.json](passes.json), and writes this table: commit both, and edit neither.
The numbers count long tests, and whole files of other tests. [catalog.py](catalog.py) defines the
pieces. A failure erases a test's pass. The last column has the version of kvmha in the oldest pass.
The core pieces, in bold, together show each promise of the [README](../../README.md).

| piece | subject | runs on | labs | result | oldest |
| --- | --- | --- | --: | --- | --- |
"""


def recorded() -> list[str]:
    """Return the names of the pieces in which every test has passed."""
    return [name for name, it in record.read(record.PATH).items() if result(it) == "passed"]


def result(entries: Mapping[str, str]) -> str:
    """Return the result of a piece that has these ``entries`` in the record."""
    if not entries:
        return "never"
    count = sum(map(bool, entries.values()))
    return "passed" if count == len(entries) else f"{count} of {len(entries)}"


def oldest(entries: Mapping[str, str]) -> str:
    """Return the lowest version of kvmha with which one of ``entries`` has passed."""
    versions = (it.split()[0] for it in entries.values() if it)
    return min(versions, key=lambda it: [*map(int, it.split("."))], default="")


def page() -> str:
    """Return the page, in Markdown."""
    passes = record.read(record.PATH)
    return _HEAD + "".join(f"| {' | '.join(_row(piece, passes))} |\n" for piece in catalog.LONG)


def write() -> None:
    """Write the page beside the record."""
    files.write(record.PATH.with_name("README.md"), page())


def _row(piece: Piece, passes: record.Record) -> Sequence[str]:
    name = f"**{piece.name}**" if piece in catalog.CORE else piece.name
    releases = [part.site.release for part in piece.parts if part.site]
    systems = ", ".join(dict.fromkeys(_SYSTEMS[it] for it in releases or [piece.chroot]))
    entries = passes.get(piece.name, {})
    return [name, piece.subject, systems, str(len(releases)), result(entries), oldest(entries)]
