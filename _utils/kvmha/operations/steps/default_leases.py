"""Decides when ``libvirt.locking: auto`` enables disk leases. See ADR 40.

A VM migrates only between hosts with the same lock manager, so all hosts enable the leases in the
same deployment.
"""

from __future__ import annotations

from kvmha.core.errors import Problem
from kvmha.core.plan import Disruption
from kvmha.core.printable import some
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.model.vms import Vm
from kvmha.observing.facts.aspects import known
from kvmha.operations.plans.survey import Answers


def can_begin(spec: ClusterSpec, hosts: Answers) -> bool:
    """Return True if a deployment can give all VMs their leases without a restart."""
    return _is_automatic(spec, hosts) and not (_obstacle(spec, hosts) or _delay(spec, hosts))


def problems(spec: ClusterSpec, hosts: Answers) -> list[Problem]:
    """Return a problem if VMs need disk leases against running twice, but cannot have them."""
    vms = [vm.name for vm in spec.vms if _needs_leases(spec, vm)]
    if not (vms and _lacks_leases(spec, hosts) and (obstacle := _obstacle(spec, hosts))):
        return []
    text = (
        f"{some(vms, 3)} could run twice on LUNs or logical volumes, because the cluster cannot "
        f"have disk leases: {obstacle.message}"
    )
    hint = f"{obstacle.hint}; to accept the risk instead, set libvirt.locking: none"
    return [Problem(obstacle.place, text, hint, "LEASES_MISSING")]


def notes(spec: ClusterSpec, hosts: Answers) -> list[str]:
    """Return a note on why this deployment does not enable the default disk leases yet."""
    if not _lacks_leases(spec, hosts):
        return []
    if obstacle := _obstacle(spec, hosts):
        return [f"no disk leases yet: {obstacle.message} (hint: {obstacle.hint})"]
    delay = _delay(spec, hosts)
    return [f"disk leases begin with the next deployment: {delay}"] if delay else []


def _is_automatic(spec: ClusterSpec, hosts: Answers) -> bool:
    is_open = spec.libvirt.locking == "auto" and "libvirt" not in spec.as_found
    return is_open and bool(hosts) and all(host.accepts_leases for host in hosts.values())


def _lacks_leases(spec: ClusterSpec, hosts: Answers) -> bool:
    return _is_automatic(spec, hosts) and not any(host.leases for host in hosts.values())


def _obstacle(spec: ClusterSpec, hosts: Answers) -> Problem | None:
    """Return the problem that prevents disk leases, if any.

    They need a filesystem with cluster-wide locks, and no VMs outside the pillar: such a VM would
    be killed whenever its host unmounts the lockspace.
    """
    if not spec.storage.lease_filesystems:
        hint = "add GFS2, or OCFS2 with the pcmk stack, to storage.filesystems"
        return Problem("libvirt.locking", "no filesystem has cluster-wide locks", hint)
    domains = {name for host in hosts.values() if not host.leases for name in host.domains}
    if outside := sorted(domains - {vm.name for vm in spec.vms}):
        text = f"the hosts have VMs outside the pillar: {some(outside, 3)}"
        hint = "adopt them, or shut them down and disable their autostart"
        return Problem("libvirt.locking", text, hint)
    return None


def _delay(spec: ClusterSpec, hosts: Answers) -> str:
    """Return why leases must wait for the next deployment; empty if they can begin in this one.

    libvirt is configured before filesystems are mounted, and a lease needs its filesystem.
    """
    filesystem = spec.default_lockspace
    if filesystem is None or not _may_have_vms(spec, hosts):
        return ""
    if any(host.cluster_wide.plan.disruption is Disruption.CLUSTER_STOP for host in hosts.values()):
        return "this one stops the cluster"
    return "" if _is_mounted(filesystem, hosts) else f"{filesystem.mount} is not mounted yet"


def _may_have_vms(spec: ClusterSpec, hosts: Answers) -> bool:
    """Return True if a VM may run or start before the deployment has created the lockspace."""
    if any(host.domains for host in hosts.values()):
        return True
    for host in hosts.values():
        if (crm := known(host.node.crm)) and crm.running:
            return any(vm.resource in crm.resources for vm in spec.vms)
    return any(host.was_node for host in hosts.values())


def _is_mounted(filesystem: Filesystem, hosts: Answers) -> bool:
    mounted = {name for name, host in hosts.items() if host.node.has_mounted(filesystem.mount)}
    return bool(mounted) and all(name in mounted for name, host in hosts.items() if host.domains)


def _needs_leases(spec: ClusterSpec, vm: Vm) -> bool:
    """Return True if ``vm`` can fail over and has only block devices as disks.

    QEMU locks an image file by itself, but its lock on a block device is local to the host.
    """
    in_domain = vm.domain.devices.disks if vm.domain and vm.domain.devices else ()
    sources = (disk.source for disk in in_domain if not (disk.readonly or disk.device == "cdrom"))
    are_block = [disk.is_block for disk in vm.disks] + [bool(it.dev) for it in sources if it]
    has_failover = len(spec.nodes) > 1 and not spec.only_host(vm)
    return has_failover and bool(are_block) and all(are_block)
