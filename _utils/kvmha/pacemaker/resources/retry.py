"""Pacemaker resources for retries: the clone ``kvmha-retry``, and the VMs' thresholds."""

from __future__ import annotations

from collections import Counter

from kvmha.pacemaker.agents.retry import AGENT
from kvmha.pacemaker.resources.parts import clone, op, values
from kvmha.pacemaker.resources.storage_watch import watched
from kvmha.pacemaker.schema_resources import Resource
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.schema import Vm

RETRY = "kvmha-retry"


def resources(spec: ClusterSpec) -> list[Resource]:
    """Return the clone that clears failures; a cluster without storage has none of our agents."""
    ops = (op("start", "60s"), op("stop", "60s"), op("monitor", "60s", interval="15s"))
    primitive = Resource(id=RETRY, agent=AGENT, meta=values({"failure-timeout": "120s"}), ops=ops)
    return [clone(primitive)] if watched(spec) else []


def leavers(spec: ClusterSpec) -> dict[str, bool]:
    """Return for each VM's resource whether it can leave a host without taking other VMs along."""
    users = Counter(name for vm in spec.vms for name in _single_mounts(spec, vm))
    tied = {name for company in spec.placement.together for name in company.vms}
    tied |= {vm.name for vm in spec.vms for name in _single_mounts(spec, vm) if users[name] > 1}
    return {f"vm-{vm.name}": vm.name not in tied for vm in spec.vms}


def _single_mounts(spec: ClusterSpec, vm: Vm) -> set[str]:
    filesystems = (spec.filesystem_of(vm), *spec.filesystems_of_disks(vm))
    return {each.name for each in filesystems if each and not each.is_shared}
