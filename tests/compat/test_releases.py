"""This tree offers all that the manual of the last release shows: the list in ``releases/``."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

import kvmha
from tests.conftest import ROOT

HERE = Path(__file__).parent


@pytest.fixture(scope="module")
def offered() -> set[str]:
    argv = [sys.executable, "-W", "ignore", str(HERE / "record.py"), str(ROOT)]
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    print(done.stderr)
    return set(done.stdout.splitlines())


def broken(promised: set[str], offered: set[str]) -> list[str]:
    """Return the promises that are not kept, and the arguments that a caller would now lack."""
    typeless = {f"{line.rpartition(' ')[0]} null" for line in offered}

    def is_kept(line: str) -> bool:
        # A list may be empty on this host: its items are then seen in other answers.
        lists = [line[: found.start()] for found in re.finditer(r"\[\]", line)]
        is_unseen = any(
            f"{path} list" in offered and f"{path}[] mapping" not in offered for path in lists
        )
        return line in offered or line in typeless or line.startswith("required") or is_unseen

    newly_required = [
        line
        for line in offered - promised
        if line.startswith("required") and f"function {' '.join(line.split()[1:3])}" in promised
    ]
    return sorted([*(line for line in promised if not is_kept(line)), *newly_required])


def test_the_last_release_is_still_offered(offered):
    promised = (HERE / f"releases/{kvmha.__version__}.txt").read_text().splitlines()
    assert broken(set(promised), offered) == []


def test_only_this_version_is_recorded():
    assert [path.stem for path in HERE.glob("releases/*")] == [kvmha.__version__]


@pytest.mark.parametrize(
    ("promised", "offered", "lost"),
    [
        ("returns f .a text", "returns f .a list", "returns f .a text"),
        ("returns f .a null", "returns f .a text", None),
        ("returns f .a null", "returns f .b null", "returns f .a null"),
        ("returns f .a[].b text", "returns f .a list", None),
        (
            "returns f .a[].b text",
            "returns f .a list;returns f .a[] mapping",
            "returns f .a[].b text",
        ),
        ("function module f", "function module f;required module f x", "required module f x"),
        ("function module f;required module f x", "function module f;required module g x", None),
    ],
)
def test_what_counts_as_a_break(promised, offered, lost):
    assert broken({*promised.split(";")}, {*offered.split(";")}) == ([lost] if lost else [])
