"""How planning grows with the number of VMs: one node's answer, and the master's work on it."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from benchmarks.figures import Target, exponent, ratio, table
from benchmarks.node import python_path
from kvmha.core.errors import KvmhaError

FEW, MANY, MOST = 3, 300, 3000
_NAMESPACES = ("--mount", "--net", "--uts", "--ipc", "--pid", "--fork", "--mount-proc")

Figures = dict[str, float]  # see ``benchmarks.vms_inside``


@dataclass
class Measured:
    """Figures by the number of VMs: of a plan with nothing to do, and of one with a new VM."""

    unchanged: dict[int, Figures] = field(default_factory=dict)
    one_more: dict[int, Figures] = field(default_factory=dict)

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return vars(self)


def measure(results: Measured, sizes: Sequence[int], runs: int, say: Callable[[str], None]) -> None:
    """Fill ``results`` with medians of ``runs``; ``say`` takes a line before each measurement."""
    for count in sizes:
        say(f"planning {count} VMs")
        results.unchanged[count] = _plan(count, runs, new=0)
    for count in (FEW, MANY):
        say(f"planning a new VM among {count}")
        results.one_more[count] = _plan(count, runs, new=1)


def _plan(count: int, runs: int, *, new: int) -> Figures:
    inside = [sys.executable, "-m", "benchmarks.vms_inside", "all", *map(str, (count, new, runs))]
    env = {"PYTHONPATH": python_path(), "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}
    argv = ["unshare", *_NAMESPACES, "--kill-child", *inside]
    done = subprocess.run(argv, env=env, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        raise KvmhaError(f"the plan of {count} VMs failed, see above")
    return dict(json.loads(done.stdout))


def text(results: Measured) -> str:
    """Return the table, and the targets."""
    head = ["plan", "VMs", "node s", "master s", "programs s", "YAML s", "peak MiB", "answer KiB"]
    rows = [
        [name, str(count)]
        + [f"{figures[key]:.2f}" for key in ("node", "master", "programs", "yaml")]
        + [f"{figures[key]:.0f}" for key in ("peak_mib", "answer_kib")]
        for name, by_count in (("no change", results.unchanged), ("a new VM", results.one_more))
        for count, figures in by_count.items()
    ]
    return "\n".join([table(head, rows), "", *(target.line() for target in _targets(results))])


def _targets(results: Measured) -> list[Target]:
    seconds = {count: it["both"] for count, it in results.unchanged.items()}
    adding = {count: it["both"] for count, it in results.one_more.items()}
    largest = sorted(seconds)[-2:]  # with few VMs, what does not grow hides the rest
    growth = exponent(largest, [seconds[count] for count in largest]) if largest[1:] else None
    many, most = (results.unchanged.get(count, {}) for count in (MANY, MOST))
    return [
        Target(f"CPU for {MANY} VMs, to YAML", 40, ratio(many.get("both"), many.get("yaml"))),
        Target(f"memory for {MANY} VMs", 300, many.get("peak_mib"), unit=" MiB"),
        Target(f"CPU for {MOST} VMs", 20, seconds.get(MOST), unit=" s"),
        Target(f"memory for {MOST} VMs", 300, most.get("peak_mib"), unit=" MiB"),
        Target(f"answer for {MOST} VMs", 999, most.get("answer_kib"), unit=" KiB"),
        Target("growth exponent between the two largest sizes", 1.1, growth),
        Target(
            f"a new VM among {MANY}, to among {FEW}", 2, ratio(adding.get(MANY), adding.get(FEW))
        ),
    ]
