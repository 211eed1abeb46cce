"""Run one piece of the long tests, and record its pass. Without a name, print their table."""

from __future__ import annotations

import argparse
import difflib
import math
import signal
import subprocess
import sys
import time
from collections.abc import Sequence

from lab import control
from lab.api import Lab
from lab.build import build
from lab.errors import LabError
from scripts import pieces_page
from tests.pieces import catalog
from tests.pieces.piece import BUDGET, SALT, Piece

from kvmha.core import files  # isort: skip - importing lab has put it on the path


def main(argv: Sequence[str]) -> int:
    """Return 0 if the piece has passed."""
    parser = argparse.ArgumentParser("./check --long", description=__doc__)
    parser.add_argument("name", nargs="?", metavar="NAME")
    if (name := parser.parse_args(argv).name) is None:
        print(pieces_page.page(), end="")
        return 0
    try:
        return run(_named(name))
    except LabError as error:
        print(f"error: {error}", file=sys.stderr)
        return 2


def run(piece: Piece) -> int:
    """Return pytest's exit status. A piece over its budget still passes: the day may be slow."""
    commit = _commit()
    if site := piece.site:
        if up := [name for name in control.names() if Lab(name).is_up()]:
            hint = f"python3 -m lab down --name {up[0]}"
            raise LabError(f"lab '{up[0]}' is up, and {piece.name} needs the machine", hint)
        build(site.image, site.release, SALT, site.kernel, lambda line: print(line, flush=True))
        if site.becomes:
            build("bare", site.becomes, SALT, site.kernel, lambda line: print(line, flush=True))
    pytest = [f"{piece.venv}/bin/python", "-m", "pytest"]
    if piece.chroot:
        pytest = ["./check", "--release", piece.chroot]
    options = ["--verbose" if piece.site else "--quiet", "--durations=15"]
    began = time.monotonic()
    if status := subprocess.call([*pytest, *options, *piece.arguments]):
        print(f"\n== {piece.name} has not passed; its line in {pieces_page.PATH} stays")
        return status if status > 0 else 128 - status
    minutes = math.ceil((time.monotonic() - began) / 60)
    files.write(pieces_page.PATH, pieces_page.page({piece.name: (commit, minutes)}))
    print(f"\n== {piece.name} passed on {commit} in {minutes} min.")
    print(f"Run scripts/generate, and commit {pieces_page.PATH} and the table of platforms.")
    if minutes > BUDGET:
        print(f"That is over the budget of {BUDGET}: split it in tests/pieces/catalog.py.")
    return 0


def _named(name: str) -> Piece:
    pieces = {piece.name: piece for piece in catalog.LONG}
    if name not in pieces:
        close = difflib.get_close_matches(name, pieces, n=1)
        hint = f"./check --long {close[0]}" if close else "for the list: ./check --long"
        raise LabError(f"no piece is called '{name}'", hint)
    return pieces[name]


def _commit() -> str:
    def git(*words: str) -> str:
        return subprocess.check_output(["git", *words], text=True).strip()

    tables = (pieces_page.PATH, "docs/reference/platforms.md")
    changes = git("status", "--porcelain", "--", *(f":!{path}" for path in tables))
    return git("rev-parse", "--short=8", "HEAD") + ("+" if changes else "")


if __name__ == "__main__":
    signal.signal(signal.SIGINT, lambda *_: None)  # pytest gets it too, and has to clean up
    sys.exit(main(sys.argv[1:]))
