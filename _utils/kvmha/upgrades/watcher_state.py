"""The watcher's saved state, in which release 1.1 named each problem's source by its module."""

from __future__ import annotations


def source_name(saved: str) -> str:
    """Convert a check's name in the saved state of release 1.1 to its current name."""
    return saved.removeprefix("kvmha.notifications.system_")
