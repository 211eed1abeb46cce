"""Each daemon that a host needs is killed, frozen and restarted, and nobody repairs anything.

The lab test, chaos and the table in docs/reference/failures.md share ``MATRIX``.
"""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum

from kvmha.core.wait import pause
from lab.api import Node
from tests.cluster.promises import Disruptions
from tests.cluster.story import Story


class Outcome(Enum):
    RUNS_ON = "VMs run on"
    SICK = "VMs run on; `host_sick`"
    REFUSED = "systemd refuses"
    MOVED = "VMs move away"
    MAY_BE_FENCED = "host may be fenced"
    FENCED = "host is fenced"


RUNS_ON, SICK, REFUSED, MOVED, MAY_BE_FENCED, FENCED = Outcome
FAULTS = ("killed", "frozen", "restarted")
# A daemon without a unit has no third cell: it restarts with Pacemaker.
MATRIX = {
    "libvirtd": (RUNS_ON, SICK, RUNS_ON),
    "virtlockd": (RUNS_ON, SICK, RUNS_ON),
    "virtlogd": (RUNS_ON, SICK, RUNS_ON),
    "kvmha-notifications": (RUNS_ON, RUNS_ON, RUNS_ON),
    "salt-minion": (RUNS_ON, RUNS_ON, RUNS_ON),
    "corosync": (FENCED, FENCED, MOVED),
    "sbd": (MAY_BE_FENCED, FENCED, REFUSED),
    "dlm_controld": (FENCED, FENCED),
    "pacemaker": (RUNS_ON, RUNS_ON, MOVED),
    "pacemaker-attrd": (RUNS_ON, RUNS_ON),
    "pacemaker-fenced": (RUNS_ON, RUNS_ON),
    "pacemaker-schedulerd": (MAY_BE_FENCED, MAY_BE_FENCED),
    "pacemaker-based": (MAY_BE_FENCED, MAY_BE_FENCED),
    "pacemaker-controld": (MAY_BE_FENCED, MAY_BE_FENCED),
    "pacemaker-execd": (MAY_BE_FENCED, MAY_BE_FENCED),
}
_BOOT = "cat /proc/sys/kernel/random/boot_id"
# Each disk has a lease: web1 has two, and db1 one.
_IS_READY = """disks=$(($(pgrep -c qemu-system) + $(pgrep -cf '[g]uest=web1,')))
test ! -e /run/kvmha/host/no-starts &&
test $(ls -l /proc/$(pgrep -ox virtlockd)/fd | grep -c '/[.]virtlockd/') = $disks
"""
_NOTICED = 20  # seconds in which Pacemaker decides on a fencing


@dataclass(frozen=True)
class Cell:
    daemon: str
    fault: str
    outcome: Outcome

    def __str__(self) -> str:
        return f"{self.daemon}-{self.fault}"

    @property
    def disrupts(self) -> Disruptions:
        return Disruptions(hosts=int(self.outcome in (FENCED, MAY_BE_FENCED)))

    def process(self, node: Node) -> int:
        has_unit = len(MATRIX[self.daemon]) == len(FAULTS)
        unit = f"systemctl show --value --property=MainPID {self.daemon}"
        return int(node.run(unit if has_unit else f"pgrep -ox {self.daemon[:15]}").stdout)

    def cause(self, node: Node, pid: int) -> None:
        assert pid > 1, f"{self.daemon} does not run on {node.name}"
        print(f"# {time.strftime('%T')} {self} on {node.name}", flush=True)
        command = {
            "killed": f"kill -KILL {pid}",
            "frozen": f"kill -STOP {pid}",
            "restarted": f"systemctl restart --no-block {self.daemon}",
        }[self.fault]
        node.run(f"! {command}" if self.outcome is REFUSED else command)

    def is_over(self, node: Node, pid: int, boot: str) -> bool:
        if self.outcome is REFUSED or node.run(_BOOT).stdout != boot:
            return True
        if self.outcome is FENCED:
            return False
        if (now := self.process(node)) != pid:
            return bool(now)
        return self.fault == "frozen" and "T" not in node.run(f"ps -o stat= {pid}").stdout


CELLS = tuple(
    Cell(daemon, fault, outcome)
    for daemon, outcomes in MATRIX.items()
    for fault, outcome in zip(FAULTS, outcomes, strict=False)
)


def table() -> str:
    """Return the matrix as the manual has it."""
    rows = [["Daemon", *map(str.capitalize, FAULTS)], ["---"] * 4]
    for daemon, outcomes in MATRIX.items():
        rows.append([f"`{daemon}`", *(it.value for it in outcomes), "has no unit"][:4])
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def survive(story: Story, faults: Sequence[tuple[Cell, Node]]) -> None:
    """Cause all ``faults`` at once, and wait until the cluster is well again."""
    began = time.monotonic()
    hit = [(cell, node, cell.process(node), node.run(_BOOT).stdout) for cell, node in faults]
    for cell, node, pid, _ in hit:
        cell.cause(node, pid)
    story.until(lambda: all(cell.is_over(*rest) for cell, *rest in hit))
    if any(cell.outcome is MAY_BE_FENCED for cell, _ in faults):
        pause(_NOTICED)
    until_well(story)
    reset = sorted({node.name for _, node, _, boot in hit if node.run(_BOOT).stdout != boot})
    print(f"# well after {time.monotonic() - began:.0f} s; reset: {reset}", flush=True)


def until_well(story: Story) -> None:
    """Wait until each guest has its lease, each host takes VMs, and the status is healthy."""

    def is_well() -> bool:
        if not (all(story.succeeds(it.name, _IS_READY) for it in story.nodes) and story.is_whole()):
            return False
        done = story.lab.master.run("salt-run kvmha.status 2>&1", check=False)
        print(done.stdout if done.returncode else "", end="", flush=True)
        return not done.returncode

    story.until(is_well)
