"""Examining this host, for its watcher and for the status."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.stack.host_health import daemons, disks, marks
from kvmha.stack.host_health.verdict import Fault


def present_faults(root: Path, seconds: float) -> tuple[str, ...]:
    """Examine this host for the status, unless its watcher does not examine it either."""
    if not files.below(root, marks.FOLDER).exists():
        return ()
    return tuple(fault.text for fault in examine(root, seconds)[0])


def examine(root: Path, seconds: float) -> tuple[list[Fault], set[str]]:
    """Return the faults, and the daemons that answer."""
    faults, asked = list(disks.faults(root)), daemons.needed(root)
    if any(fault.part == "/run" for fault in faults):
        asked.remove(daemons.LIBVIRT)  # a question could start it: see desired_restarts.py
    faults += daemons.faults(root, asked, seconds)
    return faults, set(asked) - {fault.part for fault in faults}
