"""Whether the hosts are ready for the fast failover. See ADR 111."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.core.printable import short
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Storage
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.stack.fencing.desired_fast_failover import is_expected


def unready(spec: ClusterSpec, snapshot: Snapshot) -> Iterator[Problem]:
    """Yield a note for each member that is not ready, unless the pillar explains that."""
    for node, storage in _members(snapshot).items() if is_expected(spec) else ():
        if not storage.fast_failover_ready:
            reason = short(storage.fast_failover_reason, 300) or "its service has reported nothing"
            text = f"is not ready for a fast failover, so a failover takes SBD's time: {reason}"
            hint = "run journalctl -u kvmha-network-wait on the node"
            yield Problem(node, text, hint, "FAST_FAILOVER_UNREADY")


def preparing(snapshot: Snapshot) -> list[str]:
    """Return the members that are still preparing the fast failover."""
    return [node for node, it in _members(snapshot).items() if it.fast_failover_preparing]


def ready(snapshot: Snapshot) -> list[str]:
    """Return the members that have proven the fast failover."""
    return [node for node, it in _members(snapshot).items() if it.fast_failover_ready]


def _members(snapshot: Snapshot) -> dict[str, Storage]:
    return {node: it for node, it in snapshot.each(Storage).items() if snapshot.is_member(node)}
