"""Why the cluster services of a host cannot be stopped."""

from __future__ import annotations

from collections.abc import Collection

from kvmha.core.unknown import Unknown
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.stack.fencing.desired_watchdog import reset


def resets(snapshot: Snapshot, names: Collection[str]) -> list[str]:
    """Return a sentence for each of the hosts ``names`` that might reset once SBD has stopped."""
    reasons = []
    for node in (node for node in snapshot.nodes if node.name in names):
        if isinstance(node.watchdog, Unknown):
            if node.answered and not node.failure:
                reasons.append(
                    f"{node.name}: cannot check whether its watchdog can be stopped: "
                    f"{node.watchdog.reason} (hint: salt-run kvmha.status)"
                )
        elif node.watchdog.nowayout:
            reasons.append(reset(node.name, node.watchdog.nowayout))
    return reasons
