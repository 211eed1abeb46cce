"""The daily commands of an earlier release, and then of this checkout, on one cluster."""

from __future__ import annotations

import tempfile
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from benchmarks.figures import Cell, cells_to_dict, ratio, table
from benchmarks.hundred import FEW, time_commands
from tests.cluster.many_vms import ManyVms
from tests.long.upgrading import deploy_release, upgrade
from tests.pieces.catalog import MANY_VMS

_VIEWS = ("status", "plan")


@dataclass
class Measured:
    """The seconds of each command with the ``release``, and after the upgrade."""

    release: str
    before: dict[str, Cell] = field(default_factory=lambda: defaultdict(Cell))
    after: dict[str, Cell] = field(default_factory=lambda: defaultdict(Cell))

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        cells = {"before": cells_to_dict(self.before), "after": cells_to_dict(self.after)}
        return vars(self) | cells


def measure(results: Measured, runs: int, say: Callable[[str], None]) -> None:
    """Deploy a new lab with the release, and measure before and after the upgrade."""
    with MANY_VMS.opened("bench") as story, tempfile.TemporaryDirectory() as folder:
        cluster = ManyVms(story, say)
        deploy_release(story, results.release, Path(folder))
        cluster.deploy(FEW)
        _rounds(cluster, results.before, runs)
        upgrade(story, Path(folder))
        _rounds(cluster, results.after, runs)


def _rounds(cluster: ManyVms, cells: dict[str, Cell], runs: int) -> None:
    """A first round is not counted: it compiles the code."""
    for counted in (defaultdict(Cell), *[cells] * runs):
        time_commands(cluster, counted)
        cluster.settle()
        for name in _VIEWS:
            counted[name].seconds.append(cluster.run(name).seconds)


def text(results: Measured) -> str:
    """Return the medians for a person. The ping shows how the machine's speed has changed."""
    rows = []
    for name, before in results.before.items():
        after = results.after[name]
        times = ratio(after.median, before.median)
        rows.append([name, before.shown(), after.shown(), f"{times:.2f}" if times else "-"])
    return table(["command", results.release, "this checkout", "ratio"], rows)
