"""All that a release offered is still offered: its list in ``releases/`` against this tree's."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

import kvmha
from tests.conftest import ROOT

HERE = Path(__file__).parent
RELEASES = sorted(path.stem for path in HERE.glob("releases/*.txt"))
# What 6571236 offered and 71ad376a, which is promised too, changed.
CHANGED = {
    "6571236": (
        # Who may call kvmha_view.* is only to look.
        r"(argument|position) module kvmha_view\.(drill|proof_write) .*",
        # A fault needs confirm, which comes first.
        r"position module kvmha_fault\.inject (test|spec) \d",
        # A signature shows one order. Both work: see test_adapters.py.
        r"position module pacemaker\.fence (confirm|timeout) \d",
        r"position module kvmha_adopt\.place (spec|vm) \d",
        # A message has one code, and that is CRYPTO_WITHOUT_KNET.
        r"code input CRYPTO_WITH_UDPU",
    )
}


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


@pytest.mark.parametrize("release", RELEASES)
def test_release_is_still_offered(release, offered):
    lost = broken(set((HERE / f"releases/{release}.txt").read_text().splitlines()), offered)
    changed = CHANGED.get(release, ())
    assert [line for line in lost if not any(re.fullmatch(it, line) for it in changed)] == []
    assert [it for it in changed if not any(re.fullmatch(it, line) for line in lost)] == []


def test_this_version_is_recorded():
    assert kvmha.__version__ in RELEASES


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
