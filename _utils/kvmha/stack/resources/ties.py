"""Constraints that tie VMs to filesystems while their files or leases move."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Any

from kvmha.core.runner import Runner
from kvmha.model.cib import Cib, Constraint
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.resources import apply
from kvmha.stack.resources.desired import of_words
from kvmha.stack.resources.transition.transition import plain, transition


def tie(runner: Runner, ties: Sequence[Constraint]) -> None:
    """Add or update the constraints ``ties`` in the CIB, if Pacemaker runs here."""
    if ties and pacemaker.query(runner) is not None:
        desired = of_words(Cib(constraints=tuple(ties)), unmanaged="keep")
        apply.apply(runner, desired, allow="reload")


def untie(runner: Runner, whom: str, ids: Collection[str]) -> None:
    """Delete the constraints ``ids``; ``whom`` names their VMs in messages."""

    def edit(root: Any) -> None:
        for constraint in root.findall("configuration/constraints/*"):
            if constraint.get("id") in ids:
                constraint.getparent().remove(constraint)

    if pacemaker.query(runner) is not None:
        transition(runner, plain(runner, f"untie {whom} from former filesystems", edit))
