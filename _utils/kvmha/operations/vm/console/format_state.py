"""The output of ``virsh domstate --reason``, as far as a console needs it."""

from __future__ import annotations


def is_settled(output: str) -> bool:
    """Return False for a VM that is off, or that a migration is bringing or has just taken."""
    return not output.startswith(("shut off", "paused (migrating)"))
