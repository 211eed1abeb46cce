"""The power cuts and failed migrations that the resource agent has recorded on this host."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files

RECORDS = Path("/run/kvmha")  # see ``record`` in the agent VirtualDomain


def power_cuts() -> dict[str, int]:
    """Return the VMs whose last stop on this host was forced, each with the epoch time."""
    return _recorded("power-cut")


def failed_migrations() -> dict[str, int]:
    """Return the VMs that this host has stopped after a failed migration, with the last time."""
    return _recorded("failed-migration")


def incidents() -> dict[str, dict[str, int]]:
    """Return both, as a node adds them to the result of a step."""
    return {"power_cuts": power_cuts(), "failed_migrations": failed_migrations()}


def _recorded(kind: str) -> dict[str, int]:
    times = {path.name: (files.read(path) or "").strip() for path in RECORDS.glob(f"{kind}/*")}
    return {vm: int(time) for vm, time in times.items() if time.isdecimal()}
