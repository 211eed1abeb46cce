"""The daily commands for a VM on a real cluster, each beside a ping and the VM's own time."""

from __future__ import annotations

import statistics
import tempfile
import time
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from benchmarks.figures import table
from tests.cluster.story import Story
from tests.long.day_two import lived_in

Say = Callable[[str], None]
VM = "db1"
GOAL = 4  # pings
_RESOURCE = f"crm_resource --resource vm-{VM}"
_ROLE = f"{_RESOURCE} --meta --set-parameter target-role --parameter-value"
_WAIT = "crm_resource --wait"


@dataclass
class Measured:
    """Seconds of each of the ``commands``, of the same by Pacemaker ``alone``, and of ``pings``."""

    commands: dict[str, float] = field(default_factory=dict)
    alone: dict[str, float] = field(default_factory=dict)
    pings: list[float] = field(default_factory=list)

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return asdict(self)


def measure(results: Measured, say: Say) -> None:
    """Boot a lab, deploy and measure; take the lab down, whatever happens."""
    with tempfile.TemporaryDirectory() as folder, lived_in("bench", Path(folder)) as story:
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
            results.pings.append(_timed(run, "salt '*' test.ping"))
            results.commands[name] = _timed(run, f"salt-run kvmha.{name} {words}")
            say(f"{name}: {results.commands[name]:.1f} s, test.ping {results.pings[-1]:.1f} s")


def _alone(story: Story, results: Measured) -> None:
    run, alone = story.nodes[0].run, results.alone
    alone["move_vm"] = _timed(run, f"{_RESOURCE} --move --node {_elsewhere(story)} && {_WAIT}")
    run(f"{_RESOURCE} --clear && {_WAIT}", timeout=600)
    alone["stop_vm"] = _timed(run, f"{_ROLE} Stopped && {_WAIT}")
    alone["start_vm"] = _timed(run, f"{_RESOURCE} --meta --delete-parameter target-role && {_WAIT}")
    alone["restart_vm"] = alone["stop_vm"] + alone["start_vm"]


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
        rows.append([name, verdict, f"{seconds:.1f}", f"{alone:.1f}", f"{pings:.1f}"])
    head = ["command", f"goal: {GOAL} pings", "seconds", "Pacemaker alone", "the rest in pings"]
    return f"{table(head, rows)}\n\ntest.ping: {ping:.1f} s"
