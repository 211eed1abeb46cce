"""The daily commands for a VM on a real cluster, each beside a ping and the VM's own time."""

from __future__ import annotations

import statistics
import time
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from benchmarks.figures import table
from lab import recipe
from tests.cluster.story import Story
from tests.pieces.piece import Site
from tests.pieces.pillars import lived_in

Say = Callable[[str], None]
VM = "db1"
GOAL = 4  # pings
_RESOURCE = f"crm_resource --resource vm-{VM}"
_ROLE = f"{_RESOURCE} --meta --set-parameter target-role --parameter-value"
_WAIT = "crm_resource --wait"
# crm_resource --wait returns while a last action still runs, and else up to 2 s late.
_UNTIL = f"until crm_mon -1r | grep -Eq 'vm-{VM}\\s.*:\\s+{{}}\\s*$'; do sleep 0.3; done"


@dataclass
class Measured:
    """Seconds of each of the ``commands``, of the same by Pacemaker ``alone``, and of ``pings``.

    ``jobs`` are the Salt jobs of each command.
    """

    commands: dict[str, float] = field(default_factory=dict)
    alone: dict[str, float] = field(default_factory=dict)
    pings: list[float] = field(default_factory=list)
    jobs: dict[str, int] = field(default_factory=dict)

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return asdict(self)


def measure(results: Measured, say: Say) -> None:
    """Boot a lab, deploy and measure; take the lab down, whatever happens."""
    site = Site(lived_in(), release=recipe.default_release(), kernel=recipe.default_kernel())
    with site.opened("bench") as story:
        _alone(story, results)
        elsewhere = _elsewhere(story)
        commands = {
            "vms": "",
            "console": VM,
            "move_vm": f"{VM} to={elsewhere}",
            "restart_vm": f"{VM} confirm={VM}",
            "stop_vm": f"{VM} confirm={VM}",
            "start_vm": VM,
        }
        for name, words in commands.items():
            run = story.lab.master.run
            story.nodes[0].run(_WAIT, timeout=600)
            results.pings.append(_timed(run, "salt '*' test.ping"))
            before = _jobs(story)
            results.commands[name] = _timed(run, f"salt-run kvmha.{name} {words}")
            results.jobs[name] = len(_jobs(story) - before)
            say(f"{name}: {results.commands[name]:.1f} s, test.ping {results.pings[-1]:.1f} s")


def _alone(story: Story, results: Measured) -> None:
    """Time each change from a cluster at rest until crm_mon shows its outcome."""
    run, alone, to = story.nodes[0].run, results.alone, _elsewhere(story)

    def until(command: str, state: str) -> float:
        run(_WAIT, timeout=600)
        return _timed(run, f"{command} && {_UNTIL.format(state)}")

    alone["move_vm"] = until(f"{_RESOURCE} --move --node {to}", f"Started {to}")
    run(f"{_WAIT} && {_RESOURCE} --clear", timeout=600)
    alone["stop_vm"] = until(f"{_ROLE} Stopped", r"Stopped \(disabled\)")
    alone["start_vm"] = until(f"{_RESOURCE} --meta --delete-parameter target-role", r"Started \S+")
    alone["restart_vm"] = alone["stop_vm"] + alone["start_vm"]
    run(_WAIT, timeout=600)


def _jobs(story: Story) -> set[Path]:
    return {path.parent for path in (story.lab.paths.salt / "cache/jobs").glob("*/*/ha-host*")}


def _elsewhere(story: Story) -> str:
    host = story.host_of(VM)
    return next(str(node.name) for node in story.nodes if node.name != host)


def _timed(run: Callable[..., object], command: str) -> float:
    began = time.monotonic()
    run(command, timeout=900)
    return time.monotonic() - began


def text(results: Measured) -> str:
    """Return everything for a person."""
    ping = statistics.median(results.pings or [0])
    rows = []
    for name, seconds in results.commands.items():
        alone = results.alone.get(name, 0)
        pings = (seconds - alone) / ping
        verdict = "met" if pings <= GOAL else "missed"
        figures = (f"{figure:.1f}" for figure in (seconds, alone, pings))
        rows.append([name, verdict, *figures, str(results.jobs[name])])
    head = ["command", f"goal: {GOAL} pings", "seconds", "Pacemaker alone", "the rest in pings"]
    return f"{table([*head, 'Salt jobs'], rows)}\n\ntest.ping: {ping:.1f} s"
