"""The watcher's saved state, in which release 1.1 named each problem's source by its module."""

from __future__ import annotations


def source_name(saved: str) -> str:
    """Return the current name of the check that has found a saved problem."""
    return saved.removeprefix("kvmha.notifications.system_")
