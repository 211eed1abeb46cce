"""Run the tests of a piece that have no pass yet. Without a name, print the table of pieces."""

from __future__ import annotations

import argparse
import difflib
import os
import re
import signal
import subprocess
import sys
from collections.abc import Sequence

from lab import cache, control
from lab.api import Lab
from lab.build import build
from lab.errors import LabError
from lab.model import CHECKOUT
from scripts import pieces_page
from tests.pieces import catalog, record
from tests.pieces.piece import SALT, Piece

_NO_TESTS = 5  # pytest's exit status
_MARKS_SLOW = re.compile(r"\bmark\.slow\b|^from tests\.conftest import .*\bslow\b", re.MULTILINE)


def main(argv: Sequence[str]) -> int:
    """Return 0 if each test that ran has passed."""
    parser = argparse.ArgumentParser("./check --long", description=__doc__)
    parser.add_argument("name", nargs="?", metavar="NAME")
    parser.add_argument("--again", action="store_true", help="also run the tests that have a pass")
    parser.add_argument("--collect", action="store_true", help="list new long tests in the record")
    options = parser.parse_args(argv)
    try:
        if options.collect:
            collect()
        if options.name is None:
            print(pieces_page.page(), end="")
            return 0
        return run(_named(options.name), again=options.again)
    except LabError as error:
        print(f"error: {error}", file=sys.stderr)
        return 2


def long_tests() -> list[str]:
    """Return the node IDs of all long tests."""
    argv = [sys.executable, "-m", "pytest", "--collect-only", "-q", *record.LONG_FOLDERS]
    done = subprocess.run(argv, cwd=CHECKOUT, capture_output=True, text=True, check=False)
    if done.returncode:
        raise LabError(f"pytest cannot collect the long tests:\n{done.stdout[-2000:]}{done.stderr}")
    lines = done.stdout.splitlines()
    return [line for line in lines if line.startswith(record.LONG_FOLDERS) and "::" in line]


def slow_files() -> list[str]:
    """Return the files of the piece ``slow``. Asking pytest would take a minute."""
    folders = (CHECKOUT / "tests" / folder for folder in catalog.SLOW.tests)
    paths = (path for folder in folders for path in folder.rglob("test_*.py"))
    marked = (path for path in paths if _MARKS_SLOW.search(path.read_text(encoding="utf-8")))
    return [str(path.relative_to(CHECKOUT)) for path in marked]


def collect() -> None:
    """Make the record list the long tests that each piece has now, and the slow files.

    A test of a piece that is gone takes its pass along, so pieces can be renamed and merged.
    """
    tests = long_tests()
    with record.edited(record.PATH) as passes:
        gone = set(passes) - {piece.name for piece in catalog.LONG}
        moved = {test: commit for name in gone for test, commit in passes.pop(name).items()}
        for piece in catalog.LONG:
            own = [test for test in tests if piece.takes(test, catalog.ALL)]
            others = [it for it in passes.get(piece.name, ()) if "::" not in it]
            passes[piece.name] = moved | passes.get(piece.name, {})
            record.set_entries(passes, piece.name, own + others)
        record.set_entries(passes, catalog.SLOW.name, slow_files())
    pieces_page.write()


def run(piece: Piece, *, again: bool) -> int:
    """Return pytest's exit status; 0 if no test was left to run."""
    _refuse_other_labs(piece)
    _build_labs(piece, again=again)
    options = ["--verbose" if piece.site else "--quiet", "--durations=15", *piece.arguments]
    options += [f"--commit={record.commit()}", *(["--again"] if again else [])]
    if piece.chroot:
        status = _run_in_chroot(piece, options)
    else:
        pytest = [f"{piece.venv}/bin/python", "-m", "pytest"]
        status = subprocess.call([*pytest, f"--record={record.PATH}", *options])
    pieces_page.write()
    result = pieces_page.result(record.read(record.PATH).get(piece.name, {}))
    print(f"\n== {piece.name}: {result}")
    if result == "passed" and status not in (0, _NO_TESTS):
        print("That counts earlier passes: this run has not run all its tests.")
    if result != "passed":
        print(f"To continue: ./check --long {piece.name}")
    print("Run scripts/generate, and commit tests/pieces and the table of platforms.")
    if status == _NO_TESTS and result == "passed":
        print(f"No test was left. To run all: ./check --long {piece.name} --again")
        return 0
    return status if status >= 0 else 128 - status


def _refuse_other_labs(piece: Piece) -> None:
    others = [name for name in control.names() if name != os.environ.get("KVMHA_LAB")]
    if piece.site and (up := [name for name in others if Lab(name).is_up()]):
        hint = f"python3 -m lab down --name {up[0]}"
        raise LabError(f"lab '{up[0]}' is up, and {piece.name} needs the machine", hint)


def _build_labs(piece: Piece, *, again: bool) -> None:
    """Build what the tests that will run need: a kernel takes ten minutes or more."""
    passes = record.read(record.PATH).get(piece.name, {})
    left = [test for test, passed in passes.items() if again or not passed]
    needed = [part for test in left for part in piece.parts_with(test, catalog.ALL)]
    for site in (part.site for part in piece.parts if part.site and part in needed):
        build(site.image, site.release, SALT, site.kernel, lambda line: print(line, flush=True))
        if site.becomes:
            build("bare", site.becomes, SALT, site.kernel, lambda line: print(line, flush=True))


def _run_in_chroot(piece: Piece, options: Sequence[str]) -> int:
    """A chroot cannot write to the checkout, so it records in the cache."""
    copy = cache.cache_root() / f"passes-{piece.name}.json"
    copy.parent.mkdir(parents=True, exist_ok=True)
    if not copy.exists():  # otherwise it has the passes of a run that was killed
        with record.edited(copy) as passes:
            passes[piece.name] = record.read(record.PATH).get(piece.name, {})
    status = subprocess.call(["./check", "--release", piece.chroot, f"--record={copy}", *options])
    with record.edited(record.PATH) as passes:
        passes.update(record.read(copy))
    copy.unlink()
    return status


def _named(name: str) -> Piece:
    pieces = {piece.name: piece for piece in catalog.LONG}
    if name not in pieces:
        close = difflib.get_close_matches(name, pieces, n=1)
        hint = f"./check --long {close[0]}" if close else "for the list: ./check --long"
        raise LabError(f"no piece is called '{name}'", hint)
    return pieces[name]


if __name__ == "__main__":
    signal.signal(signal.SIGINT, lambda *_: None)  # pytest gets it too, and has to clean up
    sys.exit(main(sys.argv[1:]))
