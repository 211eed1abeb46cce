"""What the tests try on each platform, as a table: read from their marks ``tries``.

``@pytest.mark.tries("packages", "zypper and rpm", on=["SLES 16"])`` names a part of PARTS, what
takes part in the test, and platforms of ``platforms_page``. Where that is no software of the
platform, ``stand_in="..."`` takes its place.
"""

from __future__ import annotations

import ast
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import NamedTuple

PARTS = ("grains", "packages", "corosync", "Pacemaker", "libvirt", "deployment")
INTRODUCTION = """
## Test coverage by platform

*Deployment* means building a cluster from bare hosts and recovering a VM after a host loses
power. Untested parts are based on the sources listed at the end of this page.

| platform | tested with the real software | tested with a stand-in | not tested |
| --- | --- | --- | --- |"""


class Trial(NamedTuple):
    """What one mark says, and the path of its test below the project."""

    part: str
    platforms: tuple[str, ...]
    by: str
    is_real: bool
    test: str


def table(platforms: Collection[str], trials: Collection[Trial]) -> Iterator[str]:
    """Yield the section's lines. ValueError for a mark that names no platform or part."""
    for trial in trials:
        if trial.part not in PARTS or not set(trial.platforms) <= set(platforms):
            raise ValueError(f"{trial.test} tries {trial.part} on {trial.platforms}: unknown")
    yield INTRODUCTION
    for platform in platforms:
        own = [trial for part in PARTS for trial in trials if trial.part == part]
        own = [trial for trial in own if platform in trial.platforms]
        rest = [part for part in PARTS if part not in {trial.part for trial in own}]
        cells = [_cell(own, is_real=True), _cell(own, is_real=False), ", ".join(rest)]
        yield f"| {platform} | {' | '.join(cells)} |"


def marked(tests: Path) -> list[Trial]:
    """Return what the marks in the files below the folder ``tests`` say, sorted."""
    return sorted(
        _trial(node, str(path.relative_to(tests.parent)))
        for path in tests.rglob("test_*.py")
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8")))
        if isinstance(node, ast.Call) and ast.unparse(node.func) == "pytest.mark.tries"
    )


def _trial(mark: ast.Call, test: str) -> Trial:
    part, *by = map(ast.literal_eval, mark.args)
    keywords = {keyword.arg: ast.literal_eval(keyword.value) for keyword in mark.keywords}
    program = by[0] if by else keywords["stand_in"]
    return Trial(part, tuple(keywords["on"]), program, bool(by), test)


def _cell(trials: Collection[Trial], *, is_real: bool) -> str:
    entries = [
        f"{trial.part}: [{trial.by}](../../{trial.test})"
        for trial in trials
        if trial.is_real == is_real
    ]
    return "<br>".join(entries)
