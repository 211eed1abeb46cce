"""A full backup and its restore on a throttled NFS mount, beside ``qemu-img convert``.

The lab has one node and the NAS. ``nas_node`` does the work on that node.
"""

from __future__ import annotations

import base64
import json
import subprocess
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from benchmarks.figures import Target, ratio, table
from benchmarks.nas_node import JOBS, OURS, PEER
from lab.api import Lab
from lab.model import CHECKOUT
from lab.nas import MOUNT, NFS, Nas

_CODE = ("_utils/kvmha", "benchmarks", "pillar/examples/lab.sls")


@dataclass
class Measured:
    """The rows that ``nas_node`` has printed."""

    rows: list[dict[str, Any]] = field(default_factory=list)

    def figure(self, size: int, job: str, tool: str, name: str = "seconds") -> float | None:
        """Return one figure, if it was measured."""
        rows = {(row["size"], row["job"], row["tool"]): row[name] for row in self.rows}
        return rows.get((size, job, tool))

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return asdict(self)


def measure(
    results: Measured, sizes: Sequence[int], megabits: int, say: Callable[[str], None]
) -> None:
    """Fill ``results`` for disks with ``sizes`` MiB of data."""
    code = subprocess.check_output(["tar", "-C", CHECKOUT, "--exclude=*.pyc", "-cz", *_CODE])
    with Lab("bench", say).up(1, "3008", release="trixie", kernel="packaged", nas=True) as lab:
        nas, node = Nas(lab), lab.nodes[0]
        nas.set_up([NFS])
        node.run("base64 -d | tar -xz", text=base64.b64encode(code).decode())
        node.run("systemctl stop salt-minion; systemctl start libvirtd")
        with nas.throttled(megabits):
            for size in sizes:
                say(f"{size} MiB")
                python = "PYTHONPATH=_utils /opt/salt/bin/python"
                printed = node.run(f"{python} -m benchmarks.nas_node {MOUNT} {size}").stdout
                results.rows += map(json.loads, printed.splitlines())


def text(results: Measured) -> str:
    """Return the table, and the targets."""
    head = ["job", "tool", "MiB", "seconds", "peak MiB", "MiB on the link"]
    figures, figure, targets = ("seconds", "peak", "traffic"), results.figure, []
    rows = [
        [row["job"], row["tool"], str(row["size"]), *(f"{row[name]:.1f}" for name in figures)]
        for row in results.rows
    ]
    sizes = sorted(row["size"] for row in results.rows) or [0]
    least, most = sizes[0], sizes[-1]
    for job in JOBS:
        seconds = figure(most, job, OURS), figure(most, job, PEER)
        peaks = figure(most, job, OURS, "peak"), figure(least, job, OURS, "peak")
        targets += [
            Target(f"{job}: time, to {PEER}", 1.2, ratio(*seconds)),
            Target(
                f"{job}: traffic, to data", 1.2, ratio(figure(most, job, OURS, "traffic"), most)
            ),
            Target(f"{job}: memory for {most} MiB, to that for {least} MiB", 1.1, ratio(*peaks)),
        ]
    return "\n".join([table(head, rows), "", *(target.line() for target in targets)])
