"""Whether reservations can shut a host out of all that the pillar lets it write. See ADR 111."""

from __future__ import annotations

from kvmha.model.cluster import ClusterSpec
from kvmha.stack.resources.storage_watch import data_disks


def disks(spec: ClusterSpec) -> list[str]:
    """Return the devices whose LUNs are reserved when a host is fenced."""
    return data_disks(spec)


def obstacle(spec: ClusterSpec) -> str:
    """Return why this cluster fences by SBD in spite of ``fencing.fast_failover``, or ""."""
    return "" if disks(spec) else "the cluster has no shared storage"
