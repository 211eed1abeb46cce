"""Notifications that do not arrive."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from kvmha.core.errors import Problem
from kvmha.core.values import age
from kvmha.spec.cluster import ClusterSpec

if TYPE_CHECKING:
    from kvmha.health.status import Status

_LATE = 900  # seconds


def undelivered(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the recipients for whom a node has an old message."""
    for node in status.snapshot.nodes:
        for to, delay in node.undelivered.items():
            if delay.seconds >= _LATE:
                reason = delay.error or "the service kvmha-notifications has not tried it"
                text = f"a message to {to} has waited for {age(delay.seconds)}: {reason}"
                hint = "fix the cause, then salt-run kvmha.notify"
                yield Problem(node.name, text, hint, "NOTIFY_UNDELIVERED")
