"""The throughput of the default live migration, beside a plain one and libvirt's tunnel."""

from __future__ import annotations

import os
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from statistics import median
from typing import Any

from benchmarks.figures import table
from kvmha.core.values import MIB
from tests.support.real.migrating_hosts import deploy, pillar, started

PLAIN, OURS, TUNNEL = "plain", "kvmha's default", "tunnel through SSH"
_UNLIMITED = 1_000_000  # MiB/s
_PILLARS = {
    PLAIN: pillar(encrypt=False),
    OURS: pillar(),
    TUNNEL: pillar(options="--auto-converge --p2p --tunnelled", bandwidth=_UNLIMITED),
}


@dataclass
class Measured:
    """The MiB/s of each run by way, and the machine's load average before and after."""

    rates: dict[str, list[float]] = field(default_factory=dict)
    load: list[float] = field(default_factory=list)

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return asdict(self)


def measure(results: Measured, data: int, runs: int, say: Callable[[str], None]) -> None:
    """Fill ``results``, for a guest with ``data`` MiB of random memory."""
    results.load.append(os.getloadavg()[0])
    with started(os.urandom(MIB) * data) as hosts:
        known = deploy(hosts, pillar())
        for name, document in [*_PILLARS.items()] * runs:
            say(name)
            source, target = hosts
            source.set_up(document, known)
            source.migrate(document, target)
            results.rates.setdefault(name, []).append(target.last_rate())
            hosts.reverse()
    results.load.append(os.getloadavg()[0])


def text(results: Measured) -> str:
    """Return the table, and the load."""
    rows = [
        [
            name,
            *(f"{of(rates):.0f}" for of in (median, min, max)),
            f"{median(rates) / median(results.rates[PLAIN]):.2f}",
        ]
        for name, rates in results.rates.items()
    ]
    load = " and ".join(f"{it:.1f}" for it in results.load)
    head = ["MiB/s", "median", "least", "most", "of plain"]
    return f"{table(head, rows)}\n\nload average {load}, on {os.cpu_count()} cores"
