"""No long test is left out of the pieces, and each piece can begin."""

from __future__ import annotations

import subprocess
import sys

import pytest

from kvmha.stack.pillar import load
from scripts.run_piece import long_tests, slow_files
from tests.conftest import ROOT
from tests.pieces import record
from tests.pieces.catalog import ALL, LONG, SLOW
from tests.support.check_all import check_all

SITES = {f"{it.name}-{at}": site for it in ALL for at, (_, site) in enumerate(it.parts) if site}


@pytest.fixture(scope="module")
def tests():
    """Return the fixtures of each long test, by its node ID."""
    argv = [sys.executable, "-m", "pytest", "--setup-plan", "tests/long", "tests/cluster"]
    done = subprocess.run(argv, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr
    rows = (line.strip().partition(" (fixtures used: ") for line in done.stdout.splitlines())
    return {test: fixtures for test, _, fixtures in rows if "::" in test}


def test_each_long_test_is_in_a_piece(tests):
    assert len(tests) > 200
    assert not [test for test in tests if not any(piece.takes(test, ALL) for piece in LONG)]


def test_each_test_of_a_file_with_a_lab_is_watched(tests):
    unwatched = {test.partition("::")[0] for test in tests if "watched" not in tests[test]}
    files = [file for file in unwatched if "mark.lab" in (ROOT / file).read_text()]
    assert not files, "each test in these files needs the fixture story"


def test_each_file_and_word_of_a_piece_selects_a_test(tests):
    assert len({piece.name for piece in ALL}) == len(ALL)
    tests = {*tests, *long_tests()}  # also those that are skipped here
    for piece in ALL:
        own = [test.partition("::") for test in tests if piece.takes(test, ALL)]
        assert not [test for test in tests if len(piece.parts_with(test, ALL)) > 1]
        for path, words in (item for part in piece.parts for item in part.tests.items()):
            assert (ROOT / "tests" / path).exists()
            names = [name for file, _, name in own if file == f"tests/{path}"]
            if path.endswith(".py"):
                assert names and all(word in str(names) for word in words), (piece.name, path)


def test_the_record_lists_the_long_tests_of_each_piece():
    tests, passes = long_tests(), record.read(record.PATH)  # also those that are skipped here
    listed = {(name, entry) for name in passes for entry in passes[name] if "::" in entry}
    expected = {(it.name, test) for it in LONG for test in tests if it.takes(test, ALL)}
    assert not listed ^ expected, "run ./check --long --collect"


def test_the_record_lists_the_files_with_slow_tests():
    listed = record.read(record.PATH)[SLOW.name]
    assert not listed.keys() ^ slow_files(), "run ./check --long --collect"


@check_all("site", {name: site for name, site in SITES.items() if isinstance(site.pillar, dict)})
def test_each_pillar_is_valid_and_has_its_hosts(site):
    assert len(load(site.pillar["kvmha"]).nodes) <= site.nodes
