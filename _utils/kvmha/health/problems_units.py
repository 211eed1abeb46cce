"""What is wrong with kvmha's own services. No gate looks at it: the VMs do not need them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from kvmha.core.errors import Problem
from kvmha.core.plan import DEPLOY
from kvmha.core.printable import short
from kvmha.spec.cluster import ClusterSpec

if TYPE_CHECKING:
    from kvmha.health.status import Status


def failed(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield a dead watcher, each stopped timer, and each service whose last run has failed."""
    for node in status.snapshot.nodes:
        for unit, fault in node.failed_units.items():
            hint = f"{DEPLOY}; for the cause, on the node: journalctl -u {short(unit, 50)}"
            yield Problem(node.name, short(f"{unit} {fault}", 200), hint, "SERVICE_FAILED")
