"""Pacemaker resources for retries: the clone ``kvmha-retry``, and the VMs' thresholds."""

from __future__ import annotations

from collections import Counter

from kvmha.model.cib.resources import Resource
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.resources import placement
from kvmha.stack.resources.agents.retry import AGENT
from kvmha.stack.resources.parts import clone, op, values
from kvmha.stack.resources.storage_watch import watched

RETRY = "kvmha-retry"


def resources(spec: ClusterSpec) -> list[Resource]:
    """Return the clone that clears failures; a cluster without storage has none of our agents."""
    ops = (op("start", "60s"), op("stop", "60s"), op("monitor", "60s", interval="15s"))
    primitive = Resource(id=RETRY, agent=AGENT, meta=values({"failure-timeout": "120s"}), ops=ops)
    return [clone(primitive)] if watched(spec) else []


def leavers(spec: ClusterSpec) -> dict[str, bool]:
    """Return for each VM's resource whether it can leave a host without moving other VMs."""
    users = Counter(name for vm in spec.vms for name in _single_mounts(spec, vm))
    vms = {vm.resource: vm for vm in spec.vms}
    rules = placement.constraints(spec)
    tied = {name for it in rules if it.rsc in vms for name in (it.rsc, it.with_rsc)}
    return {
        name: name not in tied and all(users[mount] == 1 for mount in _single_mounts(spec, vm))
        for name, vm in vms.items()
    }


def _single_mounts(spec: ClusterSpec, vm: Vm) -> set[str]:
    filesystems = (spec.filesystem_of(vm), *spec.filesystems_of_disks(vm))
    return {each.name for each in filesystems if each and not each.is_shared}
