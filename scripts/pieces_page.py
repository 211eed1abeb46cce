"""The table of pieces. It is also the only record of their passes."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

from lab.model import CHECKOUT
from tests.pieces import catalog
from tests.pieces.piece import BUDGET, Piece

PATH = "tests/pieces/README.md"
Passes = Mapping[str, tuple[str, int]]  # commit and minutes, by piece

_SYSTEMS = {
    "": "Debian 12", "bookworm": "Debian 12", "trixie": "Debian 13", "sid": "Debian unstable",
    "sles-15": "a stand-in for SLES 15", "sles-16": "a stand-in for SLES 16",
}  # fmt: skip
_HEAD = f"""\
# The long tests

`./check --long NAME` runs one piece, and after a pass rewrites its line here: commit that.
Edit the line yourself after a pass on a kept lab, or once the tests that failed have passed.
A `+` means that the checkout had uncommitted changes. The minutes are those of the last pass,
without building images; the budget is {BUDGET} on two cores. [catalog.py](catalog.py) defines the
pieces. The core pieces, in bold, together show each promise of the [README](../../README.md).

| piece | subject | runs on | last pass | minutes |
| --- | --- | --- | --- | --: |
"""


def passes_in(text: str) -> Passes:
    """Return the passes that the page ``text`` records."""
    rows = re.findall(r"^\| \**([\w.-]+)\** \|.*\| (\S+) \| (\d+) \|$", text, re.MULTILINE)
    return {name: (commit, int(minutes)) for name, commit, minutes in rows}


def recorded() -> Passes:
    """Return the passes that the checkout's page records."""
    return passes_in((CHECKOUT / PATH).read_text(encoding="utf-8"))


def page(new: Passes | None = None) -> str:
    """Return the page with its recorded passes, of which ``new`` replaces some."""
    passes = {**recorded(), **(new or {})}
    return _HEAD + "".join(f"| {' | '.join(_row(piece, passes))} |\n" for piece in catalog.LONG)


def _row(piece: Piece, passes: Passes) -> Sequence[str]:
    name = f"**{piece.name}**" if piece in catalog.CORE else piece.name
    system = _SYSTEMS[piece.site.release if piece.site else piece.chroot]
    return [name, piece.subject, system, *map(str, passes.get(piece.name, ("never", "-")))]
