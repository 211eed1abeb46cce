"""The daily commands of an earlier release, and then of this checkout, on one cluster."""

from __future__ import annotations

import tempfile
from dataclasses import asdict, dataclass, field
from pathlib import Path
from statistics import median
from typing import Any

from benchmarks.commands import Say, Seconds, time_commands, timed
from benchmarks.figures import table
from lab import recipe
from tests.cluster.story import Story
from tests.long.upgrading import deploy_release, upgrade
from tests.pieces.piece import Site
from tests.pieces.pillars import lived_in

_PING = "test.ping"
_VIEWS = {
    _PING: "salt -t 60 '*' test.ping",
    "status": "salt-run kvmha.status silent=60",
    "plan": "salt-run kvmha.plan",
}


@dataclass
class Measured:
    """The seconds of each command with the ``release``, and after the upgrade."""

    release: str
    before: Seconds = field(default_factory=dict)
    after: Seconds = field(default_factory=dict)

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return asdict(self)


def measure(results: Measured, runs: int, say: Say) -> None:
    """Deploy a new lab with the release, and measure before and after the upgrade."""
    debian, kernel = recipe.default_release(), recipe.default_kernel()
    site = Site(lived_in(), release=debian, kernel=kernel, deployed=False)
    with site.opened("bench") as story, tempfile.TemporaryDirectory() as folder:
        deploy_release(story, results.release, Path(folder))
        _rounds(story, results.before, runs, say)
        upgrade(story, Path(folder))
        _rounds(story, results.after, runs, say)


def _rounds(story: Story, seconds: Seconds, runs: int, say: Say) -> None:
    for command in _VIEWS.values():  # a first run compiles the code
        timed(story.lab.master.run, command)
    for _ in range(runs):
        story.nodes[0].run("crm_resource --wait", timeout=600)
        for name, command in _VIEWS.items():
            seconds.setdefault(name, []).append(timed(story.lab.master.run, command))
            say(f"{name}: {seconds[name][-1]:.1f} s")
        time_commands(story, seconds, say)


def text(results: Measured) -> str:
    """Return the medians for a person. The ping shows how the machine's speed has changed."""
    rows = []
    for name, runs in results.before.items():
        before, after = median(runs), median(results.after.get(name) or [0])
        rows.append([name, f"{before:.1f}", f"{after:.1f}", f"{after / before:.2f}"])
    return table(["command", results.release, "this checkout", "ratio"], rows)
