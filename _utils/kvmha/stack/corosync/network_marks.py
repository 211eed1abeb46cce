"""The files that the service kvmha-network-wait shares with jobs, the status and the agents."""

from __future__ import annotations

import time
from collections.abc import Collection
from pathlib import Path

from kvmha.core import files
from kvmha.stack.agents.state import RUN

ANNOUNCEMENT = Path(RUN, "network-work")  # the uptime at which announced work ends
_WAIT = Path(RUN, "network-wait")  # the uptime at which the last wait has ended, or will at most
_UNANSWERED = Path(RUN, "unanswered-pings")
_FAST_FAILOVER = Path(RUN, "fast-failover")
# The states of the fast failover on a host. ``PREPARING`` normally ends within seconds.
READY, PREPARING, UNAVAILABLE = "ready", "preparing", "unavailable"


def announce(seconds: int) -> None:
    """Announce network work on this host, from now on."""
    files.write(ANNOUNCEMENT, f"{_uptime() + seconds}\n")


def announced_seconds() -> int:
    """Return how much longer network work is announced on this host; 0 if it is not."""
    text = (files.read(ANNOUNCEMENT) or "").strip()
    return max(int(text) - _uptime(), 0) if text.isdecimal() else 0


def record_wait(seconds: int) -> None:
    """Tell the agents for how much longer locks and the other hosts' reports may stall."""
    files.write(_WAIT, f"{_uptime() + seconds}\n")


def record_unanswered(members: Collection[str]) -> None:
    """Store the members that corosync reaches although they answer no pings."""
    files.write(_UNANSWERED, "".join(f"{name}\n" for name in sorted(members)))


def unanswered() -> tuple[str, ...]:
    """Return the members that ``record_unanswered`` has stored."""
    return tuple((files.read(_UNANSWERED) or "").splitlines())


def record_fast_failover(state: str, reason: str) -> None:
    """Store this host's state of the fast failover, and why it is not ``READY``."""
    files.write(_FAST_FAILOVER, f"{state} {reason}\n")


def fast_failover() -> tuple[str, str]:
    """Return the state and the reason; both are empty if the service has recorded none."""
    state, _, reason = (files.read(_FAST_FAILOVER) or "").rstrip("\n").partition(" ")
    return state, reason


def _uptime() -> int:
    return int(time.clock_gettime(time.CLOCK_BOOTTIME))
