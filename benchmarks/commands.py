"""The daily commands for a VM on a real cluster, each beside a ping and the VM's own time."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from pathlib import Path
from statistics import median
from typing import Any

from benchmarks.figures import table
from lab import recipe
from tests.cluster.story import Story
from tests.pieces.piece import Site
from tests.pieces.pillars import lived_in

Say = Callable[[str], None]
Seconds = dict[str, list[float]]
VM = "db1"
# In pings.
GOALS = {"vms": 2, "console": 2, "move_vm": 3, "stop_vm": 3, "start_vm": 3, "snapshot_vm": 3}
DEAD_GOAL = 1.2  # times the seconds with all hosts
_RESOURCE = f"crm_resource --resource vm-{VM}"
_ROLE = f"{_RESOURCE} --meta --set-parameter target-role --parameter-value"
_WAIT = "crm_resource --wait"
# crm_resource --wait returns while a last action still runs, and else up to 2 s late.
_UNTIL = f"until crm_mon -1r | grep -Eq 'vm-{VM}\\s.*:\\s+{{}}\\s*$'; do sleep 0.3; done"


@dataclass
class Measured:
    """Seconds of the ``commands``, of the same by Pacemaker ``alone``, and with a ``dead`` host.

    ``jobs`` are the Salt jobs of each command, without the inquiries whether one still runs.
    """

    commands: Seconds = field(default_factory=dict)
    alone: Seconds = field(default_factory=dict)
    dead: Seconds = field(default_factory=dict)
    pings: list[float] = field(default_factory=list)
    jobs: dict[str, int] = field(default_factory=dict)

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return asdict(self)


def measure(results: Measured, runs: int, say: Say) -> None:
    """Measure ``runs`` times, in a new lab or in the deployed one that ``KVMHA_LAB`` names."""
    site = Site(lived_in(), release=recipe.default_release(), kernel=recipe.default_kernel())
    with site.opened("bench") as story:
        for _ in range(runs):
            _alone(story, results.alone, say)
            results.pings.append(_timed(story.lab.master.run, "salt -t 60 '*' test.ping"))
            say(f"test.ping: {results.pings[-1]:.1f} s")
            results.jobs = _commands(story, results.commands, say)
        say(text(results))
        victim = story.nodes[-1]
        victim.run("sync")
        story.lab.off(victim.name)
        try:
            fenced = f"crm_mon -1 | grep -q 'OFFLINE:.*{victim.name}'"
            story.until(lambda: story.succeeds(story.nodes[0].name, fenced))
            say(f"{victim.name} is dead and fenced")
            for _ in range(runs):
                _commands(story, results.dead, say)
        finally:
            story.lab.on(victim.name)


def _commands(story: Story, seconds: Seconds, say: Say) -> dict[str, int]:
    """Time each command once; return the number of its Salt jobs."""
    run, jobs = story.lab.master.run, {}
    commands = {
        "vms": "",
        "console": VM,
        "move_vm": f"{VM} to={_elsewhere(story)}",
        "stop_vm": f"{VM} confirm={VM}",
        "start_vm": VM,
        "snapshot_vm": f"{VM} bench",
    }
    for name, words in commands.items():
        story.nodes[0].run(_WAIT, timeout=600)
        before = _jobs(story)
        seconds[name] = [*seconds.get(name, ()), _timed(run, f"salt-run kvmha.{name} {words}")]
        jobs[name] = sum(b"find_job" not in load.read_bytes() for load in _jobs(story) - before)
        say(f"{name}: {seconds[name][-1]:.1f} s, Salt jobs: {jobs[name]}")
    run(f"salt-run kvmha.delete_snapshot {VM} bench confirm={VM}", timeout=900)
    return jobs


def _alone(story: Story, seconds: Seconds, say: Say) -> None:
    """Time each change from a cluster at rest until crm_mon shows its outcome."""
    run, to = story.nodes[0].run, _elsewhere(story)

    def until(name: str, command: str, state: str) -> None:
        run(_WAIT, timeout=600)
        seconds.setdefault(name, []).append(_timed(run, f"{command} && {_UNTIL.format(state)}"))
        say(f"{name} by Pacemaker alone: {seconds[name][-1]:.1f} s")

    until("move_vm", f"{_RESOURCE} --move --node {to}", f"Started {to}")
    run(f"{_WAIT} && {_RESOURCE} --clear", timeout=600)
    until("stop_vm", f"{_ROLE} Stopped", r"Stopped \(disabled\)")
    until("start_vm", f"{_RESOURCE} --meta --delete-parameter target-role", r"Started \S+")
    run(_WAIT, timeout=600)


def _jobs(story: Story) -> set[Path]:
    """Return the request of each job that a node has answered."""
    answers = (story.lab.paths.salt / "cache/jobs").glob("*/*/ha-host*")
    return {load for path in answers if (load := path.with_name(".load.p")).exists()}


def _elsewhere(story: Story) -> str:
    """Return one of the first two nodes that does not run the VM; the last one may be dead."""
    place = story.nodes[0].run(f"{_WAIT} && {_RESOURCE} --locate", timeout=600).stdout.split()
    return next(str(node.name) for node in story.nodes if node.name not in place)


def _timed(run: Callable[..., object], command: str) -> float:
    began = time.monotonic()
    run(command, timeout=900)
    return time.monotonic() - began


def text(results: Measured) -> str:
    """Return the medians for a person."""
    ping, rows = median(results.pings or [0]), []
    for name, runs in results.commands.items():
        seconds, alone = median(runs), median(results.alone.get(name) or [0])
        share = _beside((seconds - alone) / ping, GOALS[name])
        dead = results.dead.get(name)
        slower = _beside(median(dead) / seconds, DEAD_GOAL) if dead else ""
        rows.append(
            [name, str(results.jobs.get(name, "")), f"{seconds:.1f}", f"{alone:.1f}", share, slower]
        )
    head = ["command", "Salt jobs", "seconds", "Pacemaker alone", "the rest in pings"]
    return f"{table([*head, 'times with a dead host'], rows)}\n\ntest.ping: {ping:.1f} s"


def _beside(figure: float, goal: float) -> str:
    return f"{figure:.2f} (goal {goal:g}: {'met' if figure <= goal else 'missed'})"
