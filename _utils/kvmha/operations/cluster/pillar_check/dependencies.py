"""What a failover needs besides quorum and memory: servers, and files that every host has."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kvmha.model.cluster import ClusterSpec
from kvmha.model.servers import HOST, Member, member_at
from kvmha.model.storage.iscsi import portal
from kvmha.model.vms import Vm
from kvmha.operations.cluster.pillar_check import host_loss
from kvmha.stack.disks.disk_sources import sources
from kvmha.stack.fencing.targets import address_in
from kvmha.stack.resources.fencing_order import boards
from kvmha.stack.resources.overlay import flatten
from kvmha.stack.resources.rules.objects import value_of
from kvmha.stack.resources.storage_watch import SAN_NAMES
from kvmha.stack.vms.domain.desired_xml import encode

_HOST_DEVICES = (
    "devices/hostdev[not(source/@startupPolicy='optional')] | devices/interface[@type='hostdev']"
)


def inner_storage(spec: ClusterSpec) -> Iterator[tuple[str, set[Member]]]:
    """Yield each iSCSI target and NFS export that only members of the cluster serve."""
    servers = {
        it.iqn: [portal(text)[0] for text in it.portals] for it in spec.storage.iscsi.targets
    }
    for resource in flatten(spec.cib.resources):
        device = value_of(resource.params, "device") or ""
        if ":/" in device:
            servers[device] = [device.partition(":/")[0]]
    for name, addresses in servers.items():
        members = [member_at(spec, address) for address in addresses]
        if all(members):
            yield name, set(filter(None, members))


def fenced_from_within(spec: ClusterSpec) -> list[str]:
    """Return the hosts whose loss may take down the devices that could fence them."""
    servers = {
        device.name: member
        for device in spec.fencing.devices
        if device.name not in boards(spec)  # one may share the address of its host
        and (member := member_at(spec, address_in(device.params)))
    }
    hosts = []
    for node in spec.nodes:
        lost = [name for name, it in servers.items() if it.kind != HOST or it.name == node.name]
        if node.name in host_loss.unfenceable(spec, lost):
            hosts.append(node.name)
    return hosts


def outside_storage(spec: ClusterSpec, vms: Sequence[Vm]) -> dict[str, list[str]]:
    """Return the disks and folders of ``vms`` that are on none of the pillar's storage."""
    shared = tuple(f"{path.rstrip('/')}/" for path in _shared_directories(spec))
    names = {vm.name for vm in vms}
    outside: dict[str, list[str]] = {}
    for source in sources(spec):
        if source.simple or source.vm not in names or source.path.startswith(SAN_NAMES):
            continue
        if not f"{source.key}/".startswith(shared):
            outside.setdefault(source.vm, []).append(source.path)
    return outside


def with_host_devices(vms: Sequence[Vm]) -> list[str]:
    """Return the VMs to which a device of their host is passed through."""
    return [vm.name for vm in vms if vm.domain and encode(vm.domain).xpath(_HOST_DEVICES)]


def _shared_directories(spec: ClusterSpec) -> Iterator[str]:
    yield from (filesystem.mount for filesystem in spec.storage.filesystems)
    yield from (f"/dev/{group.name}" for group in spec.storage.volume_groups)
    for resource in flatten(spec.cib.resources):
        if directory := value_of(resource.params, "directory"):
            yield directory
        if group := value_of(resource.params, "vgname"):
            yield f"/dev/{group}"
