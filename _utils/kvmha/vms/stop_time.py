"""How long VMs may take to stop when their guests use all the time that they have."""

from __future__ import annotations

from kvmha.resources import migration_time
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.schema import Vm


def of_vm(vm: Vm) -> int:
    """Return the milliseconds for the guest's shutdown, and for the forced stop after it."""
    return vm.stop_timeout + vm.forced_stop_timeout


def of_cluster(spec: ClusterSpec) -> int:
    """Return the milliseconds for all VMs to leave a host, live or by a shutdown."""
    return migration_time.to_empty(spec)
