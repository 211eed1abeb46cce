"""The parts of ``./check --long``. Each is one run of pytest, so its files share their fixtures."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import NamedTuple

PYTEST = (".venv/bin/python", "-m", "pytest")
SIDE_BY_SIDE = ("-n", "logical", "--dist", "loadfile")


class Traits(NamedTuple):
    """What decides about a test's parts: its file, and the names of its marks and fixtures."""

    file: str
    marks: Sequence[str]
    fixtures: Sequence[str]

    def is_in(self, *folders: str) -> bool:
        """Return True if the test is in one of these folders of ``tests``."""
        return self.file.split("/")[1] in folders


@dataclass(frozen=True)
class Part:
    """The tests that ``takes`` selects, and the command that runs them.

    ``nodes`` is the release of the lab's nodes, and empty for a part without a lab.
    """

    name: str
    takes: Callable[[Traits], bool]
    command: tuple[str, ...] = PYTEST
    nodes: str = ""

    @property
    def runs_whole(self) -> bool:
        """True if no file can run alone: the first of tests/cluster deploys for the others."""
        return self.takes is _in_cluster


def _in_cluster(test: Traits) -> bool:
    return test.is_in("cluster")


def _in_breadth(test: Traits) -> bool:
    return "breadth" in test.fixtures


def _has_own_lab(test: Traits) -> bool:
    return "lab" in test.marks and not _in_cluster(test) and not _in_breadth(test)


def _needs_newer_programs(test: Traits) -> bool:
    return test.is_in("contract") or test.file == "tests/long/test_tpm_migrates.py"


PARTS = (
    Part(
        "slow",
        lambda test: "slow" in test.marks and "lab" not in test.marks and not test.is_in("long"),
        (*PYTEST, *SIDE_BY_SIDE),
    ),
    Part(
        "salt-3006",
        lambda test: test.is_in("salt"),
        (".venv-3006/bin/python", "-m", "pytest", *SIDE_BY_SIDE),
    ),
    Part("without-lab", lambda test: test.is_in("long") and "lab" not in test.marks),
    # The labs of tests/cluster and of `breadth` stay up until pytest ends, so each has a part.
    Part("debian-12/cluster", _in_cluster, nodes="bookworm"),
    Part("debian-12/breadth", _in_breadth, nodes="bookworm"),
    Part("debian-12/others", _has_own_lab, nodes="bookworm"),
    Part("sles-15/cluster", _in_cluster, nodes="sles-15"),
    Part("sles-16/cluster", _in_cluster, nodes="sles-16"),
    Part("contract/trixie", _needs_newer_programs, ("./check", "--release", "trixie")),
    Part("contract/sid", _needs_newer_programs, ("./check", "--release", "sid")),
    Part("debian-13/cluster", _in_cluster, nodes="trixie"),
    Part("debian-13/breadth", _in_breadth, nodes="trixie"),
    Part(
        "debian-13/others", lambda test: _has_own_lab(test) and test.is_in("long"), nodes="trixie"
    ),
)
