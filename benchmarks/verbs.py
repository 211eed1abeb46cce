"""The commands for one VM, the status and an empty plan in pings, among three VMs and many."""

from __future__ import annotations

import json
import shlex
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from benchmarks.figures import Cell, Target, cells_to_dict, ratio, table
from benchmarks.hundred import FEW, PING
from kvmha.core.wait import pause
from lab.model import CHECKOUT
from tests.cluster.many_vms import ManyVms
from tests.pieces import pillars
from tests.pieces.catalog import MANY_VMS

VM = "measured"
_REST = 1.0  # seconds; a command ends while the nodes still store its history
GOALS = {"status": 2.0, "plan": 3.0, "create": 6.0, "memory": 4.0, "disk": 4.0}  # in pings
GROWTH_GOAL, _OF_ONE_VM = 1.5, ("create", "memory", "disk")


@dataclass
class Measured:
    """The seconds of each command among ``few`` VMs, and among ``count``."""

    count: int
    few: dict[str, Cell] = field(default_factory=lambda: defaultdict(Cell))
    many: dict[str, Cell] = field(default_factory=lambda: defaultdict(Cell))

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return vars(self) | {"few": cells_to_dict(self.few), "many": cells_to_dict(self.many)}


def measure(results: Measured, runs: int, say: Callable[[str], None]) -> None:
    """Boot the hosts, deploy and measure. With ``count`` 0, the large cluster is left out."""
    with MANY_VMS.opened("bench") as story:
        cluster = ManyVms(story, say)
        for count, cells in ((FEW, results.few), (results.count, results.many)):
            if count:
                cluster.deploy(count)
                for _ in range(runs):
                    _round(cluster, cells, views=count == FEW)
                say(text(results))


def _round(cluster: ManyVms, cells: dict[str, Cell], *, views: bool) -> None:
    settings = {**pillars.many_vms(1)["kvmha"]["vms"][0], "stop_timeout": "10s"}
    del settings["name"]
    kvmha = shlex.quote(str(CHECKOUT / "_bin/kvmha"))
    lines = {PING: f"salt '*' {PING}"}
    for view in ("status", "plan") if views else ():
        lines |= {view: f"{kvmha} {view}", f"salt-run {view}": f"salt-run kvmha.{view}"}
    lines |= {
        "create": f"{kvmha} create-vm {VM} --settings {shlex.quote(json.dumps(settings))}",
        "memory": f"{kvmha} set-vm {VM} --memory 48MiB",
        "disk": f"{kvmha} set-vm {VM} --disk 1MiB,8MiB",
        "delete": f"{kvmha} delete-vm {VM} --yes --allow data_loss",
    }
    for name, line in lines.items():
        cluster.settle()
        pause(_REST)
        cells[name].seconds.append(cluster.lab.master.run(line).seconds)


def text(results: Measured) -> str:
    """Return the medians and the goals for a person."""
    few, many, rows, goals = results.few, results.many, [], []
    for name in list(few):
        pings = [ratio(it[name].median, it[PING].median) for it in (few, many)]
        growth = ratio(pings[1], pings[0])  # the guests slow down a ping, too
        shown = [f"{it:.2f}" if it else "-" for it in (*pings, growth)]
        rows.append([name, few[name].shown(), many[name].shown(), *shown])
        if name in GOALS:
            goals.append(Target(name, GOALS[name], pings[0], unit=" pings").line())
        if name in _OF_ONE_VM:
            goals.append(Target(f"{name} among many", GROWTH_GOAL, growth, unit=" times").line())
    count = results.count
    head = ["command", f"s, {FEW} VMs", f"s, {count}", f"pings, {FEW}", f"pings, {count}", "growth"]
    return "\n".join([table(head, rows), "", *goals])
