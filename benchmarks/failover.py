"""The phases of a failover after a power loss: by reservations, and by SBD in the same lab."""

from __future__ import annotations

import statistics
import time
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from typing import Any

from benchmarks.figures import Target, table
from tests.cluster import fast_failover
from tests.cluster.fast_failover import Phases
from tests.cluster.storage_loss import recover
from tests.cluster.story import Story
from tests.long.day_two import edited
from tests.pieces import pillars
from tests.pieces.piece import Site

VM = "web1"
FAST, SBD = "fast_failover", "SBD"
_MOMENTS = {
    "token_lost": "token lost",
    "new_membership": "new membership",
    "fenced": "fenced",
    "start_issued": "start issued",
    "agent_called": "the VM's agent called",
    "journal_replayed": "OCFS2's journal replayed, which the start waits for",
}


@dataclass
class Measured:
    """The failovers with each method."""

    failovers: dict[str, list[Phases]] = field(default_factory=lambda: {FAST: [], SBD: []})

    def to_dict(self) -> dict[str, Any]:
        """Return plain data for the JSON."""
        return asdict(self)

    def median(self, method: str, moment: str) -> float | None:
        """Return the median seconds from the loss of power to ``moment``, a field of Phases."""
        times = [getattr(phases, moment) for phases in self.failovers[method]]
        return statistics.median(times) if times else None


def measure(results: Measured, runs: int, say: Callable[[str], None]) -> None:
    """Cut the power of the VM's host ``runs`` times with each method, on three hosts."""
    site = Site(pillars.on_array(3, "gfs"), array=("sbd", "vmstore", "gfs"))
    with site.opened("bench") as story:
        for method, failovers in results.failovers.items():
            if story.spec["fencing"]["fast_failover"] != (method == FAST):
                with edited(story) as pillar:
                    pillar["fencing"]["fast_failover"] = method == FAST
                story.deploy()
            for _ in range(runs):
                if method == FAST:
                    fast_failover.until_ready(story)
                failovers.append(_failover(story))
                say(f"{method}: {failovers[-1]}")


def _failover(story: Story) -> Phases:
    guest, host = story.guest(VM), story.host_of(VM)
    assert host
    last = guest.wait()
    died = time.time()
    story.lab.off(host)
    phases = fast_failover.phases(story, host, VM, died)
    recover(story)
    guest.wait(after=last)
    return phases


def text(results: Measured) -> str:
    """Return the medians, and the target without the time of ``benchmarks agent``."""
    rows = [
        (title, *(f"{results.median(method, moment) or 0:.1f}" for method in (FAST, SBD)))
        for moment, title in _MOMENTS.items()
    ]
    issued = results.median(FAST, "start_issued")
    target = Target("start issued, which leaves QEMU a second", 9.0, issued, unit=" s")
    return f"{table(('seconds after the loss of power', FAST, SBD), rows)}\n\n{target.line()}"
