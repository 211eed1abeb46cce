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

from tests.pieces import catalog
from tests.pieces.piece import Piece

_OF_CHECK = "bookworm"
_RELEASES = {
    "Debian 12": "bookworm", "Debian 13": "trixie", "SLES 15 SP7": "sles-15", "SLES 16": "sles-16",
}  # fmt: skip
PARTS = ("grains", "packages", "corosync", "Pacemaker", "libvirt", "deployment")
INTRODUCTION = """
## Test coverage by platform

A test is listed if `./check` runs it, or if the table in `tests/pieces/README.md`
records its pass on that platform. No test has run on real SLES: its pieces use stand-ins.
*Deployment* means building a cluster from bare hosts and recovering a VM after a host loses
power. Untested parts are based on the sources listed at the end of this page.

| platform | tested with the real software | tested with a stand-in | no such test has passed \
| pieces that have passed |
| --- | --- | --- | --- | --- |"""


class Trial(NamedTuple):
    """What one mark says, and the path of its test below the project."""

    part: str
    platforms: tuple[str, ...]
    by: str
    is_real: bool
    test: str


def table(
    platforms: Collection[str], trials: Collection[Trial], passed: Collection[str]
) -> Iterator[str]:
    """Yield the section's lines, given the names of the pieces that have ``passed``.

    Raises ValueError for a mark that names no platform or part.
    """
    for trial in trials:
        if trial.part not in PARTS or not set(trial.platforms) <= set(platforms):
            raise ValueError(f"{trial.test} tries {trial.part} on {trial.platforms}: unknown")
    yield INTRODUCTION
    for platform in platforms:
        own = [trial for part in PARTS for trial in trials if trial.part == part]
        pieces = [it for it in catalog.LONG if it.name in passed and _runs_on(it, platform)]
        own = [it for it in own if platform in it.platforms and _has_passed(it, platform, pieces)]
        rest = [part for part in PARTS if part not in {trial.part for trial in own}]
        cells = [_cell(own, is_real=True), _cell(own, is_real=False), ", ".join(rest)]
        yield f"| {platform} | {' | '.join(cells)} | {', '.join(it.name for it in pieces)} |"


def _runs_on(piece: Piece, platform: str) -> bool:
    if sites := [part.site for part in piece.parts if part.site]:
        return any(_RELEASES.get(platform) in (site.release, site.becomes) for site in sites)
    return _RELEASES.get(platform) == (piece.chroot or _OF_CHECK)


def _has_passed(trial: Trial, platform: str, pieces: Collection[Piece]) -> bool:
    """``./check`` has the programs and the lab of one platform, and the other stand-ins."""
    needs_platform = trial.is_real or trial.test.startswith("tests/cluster/")
    is_checked = _RELEASES.get(platform) == _OF_CHECK or not needs_platform
    return is_checked or any(piece.takes(trial.test, catalog.ALL) for piece in pieces)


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
