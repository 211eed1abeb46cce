"""A cluster that has enough votes, but waits for a host that it has not seen since its start."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from kvmha.core.errors import Problem


def waits_for_all(flags: Collection[str], votes: int, needed: int) -> bool:
    """Return True if only ``wait_for_all`` keeps quorum from a partition that has none."""
    return "WaitForAll" in flags and votes >= needed


def problem(node: str, absent: Sequence[str]) -> Problem:
    """Return why ``node`` starts nothing, and the command that ends its wait."""
    names = ", ".join(absent)
    text = (
        f"has no quorum, and waits for {names}: going on alone is unsafe, since VMs may run there"
    )
    hint = (
        f"to fence {names} and start the VMs, on {node}: kvmha continue-without {' '.join(absent)}"
    )
    return Problem(node, text, hint, "NO_QUORUM")
