"""The daily commands among a hundred VMs beside the same among three, and a failover of a third."""

from __future__ import annotations

import time
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

from benchmarks.figures import Cell, Target, cells_to_dict, ratio, table
from tests.cluster.many_vms import ManyVms
from tests.pieces.catalog import MANY_VMS

VM, FEW = "vm001", 3
PING, FAILOVER = "test.ping", "after a fencing"
COMMAND_GOAL, FAILOVER_GOAL = 2.0, 1.5


@dataclass
class Measured:
    """The seconds with ``many`` VMs, and of each ``reference``: three VMs, or ``virsh create``.

    ``restarted`` has the number of VMs of each fenced host; ``failures`` are lines of the journals.
    """

    count: int
    many: dict[str, Cell] = field(default_factory=lambda: defaultdict(Cell))
    reference: dict[str, Cell] = field(default_factory=lambda: defaultdict(Cell))
    restarted: list[int] = field(default_factory=list)
    failures: list[str] = field(default_factory=list)

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        cells = {"many": cells_to_dict(self.many), "reference": cells_to_dict(self.reference)}
        return vars(self) | cells


def measure(results: Measured, runs: int, say: Callable[[str], None]) -> None:
    """Boot the hosts, deploy and measure; take them down, whatever happens."""
    with MANY_VMS.opened("bench") as story:
        cluster = ManyVms(story, say)
        for count, cells in ((FEW, results.reference), (results.count, results.many)):
            cluster.deploy(count)
            for _ in range(runs):
                time_commands(cluster, cells)
        for _ in range(runs):
            say(text(results))
            _failover(cluster, results)
            results.failures = cluster.failures()


def time_commands(cluster: ManyVms, cells: dict[str, Cell]) -> None:
    """Add the seconds of a ping, and of each daily command for one VM, to ``cells``."""
    elsewhere = min({*cluster.powered()} - {cluster.hosts()[VM]})
    commands = {
        "vms": "",
        "console": VM,
        "move_vm": f"{VM} to={elsewhere}",
        "stop_vm": f"{VM} confirm={VM}",
        "start_vm": VM,
        "snapshot_vm": f"{VM} measured",
    }
    cells[PING].seconds.append(cluster.lab.master.run(f"salt '*' {PING}").seconds)
    for name, words in commands.items():
        cluster.settle()
        seconds = cluster.run(f"{name} {words}").seconds
        cells[name].seconds.append(seconds)
    cluster.run(f"delete_snapshot {VM} measured confirm={VM}")


def _failover(cluster: ManyVms, results: Measured) -> None:
    """Measure both ways to start the VMs of a host; at the end, they fill that host again."""
    host, vms = cluster.fullest()
    results.many[FAILOVER].seconds.append(cluster.lose(host))
    results.restarted.append(len(vms))
    hosts, names = cluster.hosts(), ",".join(vms)

    def virsh(command: str) -> float:
        def on(survivor: str) -> None:
            own = " ".join(vm for vm in vms if hosts[vm] == survivor)
            cluster.lab.node(survivor).run(f"set -e; for vm in {own}; do virsh {command}; done")

        began = time.monotonic()
        with ThreadPoolExecutor() as pool:
            list(pool.map(on, cluster.powered()))
        return time.monotonic() - began

    cluster.run(f"stop_vm {names} confirm={names}")
    cluster.settle()
    seconds = virsh("create /srv/vmstore/$vm/$vm.xml")
    results.reference[FAILOVER].seconds.append(seconds)
    cluster.note(f"virsh create of {len(vms)} VMs: {seconds:.1f} s")
    virsh("destroy $vm")
    cluster.power_on(host)
    cluster.run(f"start_vm {names}")


def text(results: Measured) -> str:
    """Return everything for a person."""
    rows, goals = [], []
    for name in results.reference | results.many:
        many, reference = results.many[name], results.reference[name]
        beside, goal = f"{FEW} VMs", COMMAND_GOAL
        if name == FAILOVER:
            beside, goal = "virsh create", FAILOVER_GOAL
        rows.append([name, beside, many.shown(), reference.shown(), str(len(many.seconds))])
        if name != PING:
            times = ratio(many.median, reference.median)
            goals.append(Target(f"{name}, beside {beside}", goal, times, unit=" times").line())
    head = [f"with {results.count} VMs", "beside", "seconds", "seconds beside it", "runs"]
    fenced = f"VMs of the fenced hosts: {', '.join(map(str, results.restarted)) or '-'}"
    return "\n".join([table(head, rows), "", *goals, fenced, *results.failures])
