"""Hosts in different time zones, if a VM or the schedule of backups uses their local time."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from kvmha.core.errors import Problem
from kvmha.core.printable import some
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.observing.facts.aspects import Host
from kvmha.observing.facts.host_facts import HostFacts


def differing(spec: ClusterSpec, hosts: Mapping[str, Host | HostFacts]) -> Iterator[Problem]:
    """Yield a note that names the zones of ``hosts``, and the settings that depend on them."""
    zones: dict[str, list[str]] = {}
    for node, host in hosts.items():
        if host.time_zone:
            zones.setdefault(host.time_zone, []).append(node)
    vms = [vm.name for vm in spec.vms if _has_local_time(spec, vm)]
    affected = [f"the clock of {some(vms, 3)}"] if vms else []
    if spec.vm_backups.every or any(vm.backup and vm.backup.every for vm in spec.vms):
        affected.append("vm_backups.hour")
    if len(zones) > 1 and affected:
        listed = "; ".join(f"{zone} on {some(nodes, 3)}" for zone, nodes in zones.items())
        text = f"the hosts' time zones differ ({listed}), which shifts {' and '.join(affected)}"
        hint = "on each host: timedatectl set-timezone ZONE"
        yield Problem("", text, hint, "TIME_ZONES_DIFFER")


def _has_local_time(spec: ClusterSpec, vm: Vm) -> bool:
    if vm.domain and vm.domain.clock and vm.domain.clock.offset:
        return vm.domain.clock.offset == "localtime"
    return (vm.os or spec.vm_defaults.os) == "windows"
