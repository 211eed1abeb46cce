"""Converts the names of checks in the state that the watcher of release 1.1 has saved.

That release stored each problem with the name of the module that had detected it.
"""

from __future__ import annotations


def source_name(saved: str) -> str:
    """Convert a check's name in the saved state of release 1.1 to its current name."""
    return saved.removeprefix("kvmha.notifications.system_")
