"""The VM of the acceptance test, which master and nodes derive from the pillar. See ADR 105."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from typing import Any, cast

from kvmha.core.values import duration
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem

NAME = "kvmha-acceptance"
DISK = "disk0.raw"
REMOVAL = "its test removes it; after an interruption, repeat salt-run kvmha.acceptance_test"


def home(spec: ClusterSpec) -> Filesystem | None:
    """Return the filesystem for the VM: on a single mount, other VMs would move with it."""
    return next((it for it in spec.storage.filesystems if it.is_shared), None)


def is_listed(spec: ClusterSpec) -> bool:
    """Return True if a VM of the pillar has, or had, the name of the test's VM."""
    return any(NAME in (vm.name, *vm.former_names) for vm in (*spec.vms, *spec.former_vms))


def with_acceptance_vm(document: Mapping[str, Any], spec: ClusterSpec) -> Mapping[str, Any]:
    """Return ``document``, whose cluster is ``spec``, with the VM; unchanged if it cannot have it.

    The VM comes first, so that drills and the failover test choose it.
    """
    if not (filesystem := home(spec)) or is_listed(spec):
        return document
    whole: Any = copy.copy(document)  # keeps its class, which says whose it is
    whole["vms"] = [_entry(spec, filesystem), *(whole.get("vms") or ())]
    whole.pop("validate", None)
    return cast("Mapping[str, Any]", whole)


def _entry(spec: ClusterSpec, filesystem: Filesystem) -> dict[str, Any]:
    """It asks nothing of the hosts that the pillar's VMs do not, and is as patient as they are."""
    entry: dict[str, Any] = {
        "name": NAME,
        "filesystem": filesystem.name,
        "memory": "32MiB",
        "os": "linux",
        "heartbeat": "serial",
        "migrate": spec.moves,
        "disks": [{"file": DISK, "size": "1MiB", "bus": "ide"}],
    }
    if spec.vm_defaults.interfaces:
        entry["interfaces"] = []
    if spec.vm_defaults.vcpus:
        entry["vcpus"] = 1
    if spec.vm_defaults.machine:
        entry["machine"] = "pc"  # q35 has no IDE
    if spec.vms:
        entry["type"] = "kvm" if any(vm.type == "kvm" for vm in spec.vms) else "qemu"
        entry["start_timeout"] = duration(max(vm.start_timeout for vm in spec.vms))
        entry["monitor_timeout"] = duration(max(vm.monitor_timeout for vm in spec.vms))
    return entry
