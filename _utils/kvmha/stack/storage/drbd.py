"""DRBD, which kvmha does not set up, but which an adopted cluster may have."""

from __future__ import annotations

from pathlib import Path

from kvmha.core.runner import Runner

LOADED = Path("/proc/drbd")
_BEHIND = ("Attaching", "Negotiating", "Inconsistent", "Outdated", "Consistent")


def is_behind(runner: Runner, seconds: float) -> bool:
    """Return True if a DRBD disk of this host lacks data. Each line is ``OWN/PEER``: drbdadm(8)."""
    if not LOADED.exists():
        return False
    lines = runner.run(["drbdadm", "dstate", "all"], ok=None, timeout=seconds).stdout.split()
    return any(line.partition("/")[0] in _BEHIND for line in lines)
