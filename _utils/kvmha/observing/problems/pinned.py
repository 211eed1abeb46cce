"""VMs that have only one host. While it is out of service, they are down on purpose."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.core.names import vm_resource
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.snapshot import Snapshot


def waiting(spec: ClusterSpec, snapshot: Snapshot) -> set[str]:
    """Return the VMs that are down because an operator has taken their host out of service."""
    parked = (vm for vm, host in spec.pins.items() if snapshot.is_parked(host))
    return {vm for vm in parked if not snapshot.active_on(vm_resource(vm))}


def notes(spec: ClusterSpec, snapshot: Snapshot) -> Iterator[Problem]:
    """Yield a note for each pinned VM that is not stopped."""
    down = waiting(spec, snapshot)
    for vm, host in spec.pins.items():
        if not snapshot.is_stopped(vm_resource(vm)):
            fate = "starts when that host is in service again" if vm in down else "has no failover"
            yield Problem("", f"{vm} is pinned to {host}, and {fate}", code="VM_PINNED")
