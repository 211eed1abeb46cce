"""Counting what became of inputs, and keeping one seed for each bug."""

from __future__ import annotations

import traceback
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

from kvmha.core.errors import InvalidInput, KvmhaError

ROOT = Path(__file__).parents[2]
_OURS = (str(ROOT / "_utils"), str(ROOT / "tests"))


@dataclass
class Report:
    """How many inputs were accepted and refused; by bug, how often and with which seed first."""

    outcomes: Counter[str] = field(default_factory=Counter)
    bugs: dict[str, list[int]] = field(default_factory=dict)

    def text(self) -> str:
        """Return it for a person: one line of counts, one for each bug."""
        counts = ", ".join(f"{count} {name}" for name, count in sorted(self.outcomes.items()))
        lines = [f"  {bug}: {len(seeds)} times, first seed {seeds[0]}"
                for bug, seeds in self.bugs.items()]  # fmt: skip
        return "\n".join([counts, *lines])


def run(attempt: Callable[[Random], str], seeds: Iterable[int]) -> Report:
    """Make an attempt with each seed; it returns its outcome, or raises KvmhaError."""
    report = Report()
    for seed in seeds:
        try:
            outcome = attempt(Random(seed))
        except KvmhaError as error:
            outcome = "refused"
            if bad := wrong_with(error):
                report.bugs.setdefault(bad, []).append(seed)
        except Exception as error:
            outcome = "crashed"
            report.bugs.setdefault(crash(error), []).append(seed)
        report.outcomes[outcome] += 1
    return report


def crash(error: Exception) -> str:
    """Return the name of a bug: the type of ``error``, and the last line of ours that led to it."""
    if isinstance(error, RecursionError):  # its last line depends on the depth of the caller
        return "RecursionError"
    frames = traceback.extract_tb(error.__traceback__)
    ours = [frame for frame in frames if frame.filename.startswith(_OURS)]
    place = Path(ours[-1].filename).relative_to(ROOT)
    return f"{type(error).__name__} at {place}:{ours[-1].lineno}"


def wrong_with(error: KvmhaError) -> str:
    """Return what an error lacks that a person needs: a text, and the place of each mistake."""
    if not error.message.strip():
        return "an error without a text"
    if not isinstance(error, InvalidInput):
        return ""
    unplaced = [problem for problem in error.problems if not (problem.place and problem.message)]
    if unplaced:
        return f"a mistake without its place: {unplaced[0]}"
    return "" if error.problems else "an error without a mistake"
