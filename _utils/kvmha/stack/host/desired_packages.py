"""Packages that the pillar needs on a platform, and filesystems that the platform lacks."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from kvmha.core.errors import InvalidInput, Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import SHARED, Filesystem
from kvmha.model.vms import Vm
from kvmha.model.vms.disks import Seed
from kvmha.stack.host.platforms import Platform

# Fence agents that are in the package of another one (fence-agents.spec.in).
_AGENTS_TOGETHER = {
    "evacuate": "compute",
    "ilo": "ilo2",
    "shelly_gen2": "shelly",
    "tripplite_snmp": "apc_snmp",
    "zvmip": "zvm",
    **dict.fromkeys(("ilo3", "ilo4", "ilo5", "imm", "idrac", "ipmilanplus"), "ipmilan"),
    **dict.fromkeys(("ilo3_ssh", "ilo4_ssh", "ilo5_ssh"), "ilo_ssh"),
}


def features(spec: ClusterSpec) -> tuple[str, ...]:
    """Return the choices of ``spec`` that need packages of their own."""
    agents = [device.agent for device in spec.fencing.devices]
    used = {filesystem.type for filesystem in spec.storage.filesystems}
    pools = {pool.type for pool in spec.libvirt.pools if pool.present}
    chosen = {
        "dnsmasq": any(network.address and network.present for network in spec.libvirt.networks),
        "fence-agents": any(agent.startswith("fence_") for agent in agents),
        "ipmi": any("ipmi" in _package_name(agent) for agent in agents),
        "ext4": "ext4" in used,
        "exporter": spec.monitoring.exporter,
        "gfs2": "gfs2" in used,
        "https": any(vm.monitor.http.has_tls for vm in spec.vms if vm.monitor and vm.monitor.http),
        "ping": any(vm.monitor.tcp or vm.monitor.http for vm in spec.vms if vm.monitor),
        "iscsi": bool(spec.storage.iscsi.targets),
        "iscsi-pool": "iscsi" in pools,
        "logical-pool": "logical" in pools,
        "lvm": bool(spec.storage.volume_groups),
        "media": any(map(_uses_xorriso, spec.vms)),
        "multipath": spec.storage.multipath.used,
        "nwfilter": uses_network_filters(spec),
        "o2cb": spec.storage.ocfs2_stack == "o2cb",
        "qdevice": bool(spec.corosync.quorum.device.model),
        "tcp": spec.libvirt.migration.transport == "tcp" and bool(spec.moves),
        "virtlockd": spec.lockspace is not None,
        "xfs": "xfs" in used,
    }
    return tuple(name for name, is_chosen in chosen.items() if is_chosen)


def uses_network_filters(spec: ClusterSpec) -> bool:
    """Return True if an interface of a VM names one of libvirt's network filters."""
    devices = (vm.domain.devices for vm in spec.vms if vm.domain and vm.domain.devices)
    return any(interface.filterref for each in devices for interface in each.interfaces)


def _uses_xorriso(vm: Vm) -> bool:
    """Return True if an ISO image is written for ``vm``, or a kernel is read from one."""
    return vm.seed != Seed() or bool(vm.install.answers or (vm.install.iso and vm.install.cmdline))


def packages_for(
    platform: Platform, spec: ClusterSpec, of_domains: Iterable[str] = ()
) -> tuple[str, ...]:
    """Return the packages that ``spec`` needs on ``platform``, each once.

    ``of_domains`` are the choices that only the domain XML of its VMs shows.
    """
    chosen = (*features(spec), *of_domains)
    more = [name for feature in chosen for name in platform.optional.get(feature, ())]
    if platform.split_agents:
        more += [_package_of(platform, device.agent) for device in spec.fencing.devices]
    return tuple(dict.fromkeys((*platform.packages, *filter(None, more))))


def _package_of(platform: Platform, agent: str) -> str:
    """Return the package of a fence agent where each has its own; empty for other kinds."""
    if agent in platform.agent_packages:
        return platform.agent_packages[agent]
    if not agent.startswith("fence_"):
        return ""
    if agent in ("fence_virt", "fence_xvm"):
        return "fence-virt"
    return f"fence-agents-{_package_name(agent).replace('_', '-')}"


def _package_name(agent: str) -> str:
    """Return the name of the agent after which the package of ``agent`` is called."""
    name = agent.removeprefix("fence_")
    return _AGENTS_TOGETHER.get(name, name)


def modules(spec: ClusterSpec) -> list[str]:
    """Return the kernel modules that the shared storage of ``spec`` needs."""
    types = {filesystem.type for filesystem in spec.storage.filesystems if filesystem.is_shared}
    return ["dlm", *sorted(types)] if spec.storage.uses_dlm else sorted(types)


def refuse_unavailable(
    platform: Platform, spec: ClusterSpec, tolerated: Collection[str] = ()
) -> None:
    """Raise InvalidInput for the problems that ``unavailable`` returns."""
    if problems := unavailable(platform, spec, tolerated):
        raise InvalidInput(f"pillar kvmha, for {platform.name} on this host,", problems)


def unavailable(
    platform: Platform, spec: ClusterSpec, tolerated: Collection[str] = ()
) -> list[Problem]:
    """Return the filesystems that ``platform`` does not support, except the ``tolerated`` names."""
    return [
        _unsupported(platform, filesystem, f"storage.filesystems[{index}].type")
        for index, filesystem in enumerate(spec.storage.filesystems)
        if filesystem.type not in platform.filesystems and filesystem.name not in tolerated
    ]


def _unsupported(platform: Platform, filesystem: Filesystem, place: str) -> Problem:
    message = f"{platform.name} does not support {filesystem.type}"
    hint = f"set it to {' or '.join(_alike(platform, filesystem))}"
    if filesystem.type == "gfs2" and platform.gfs2_from:
        message = f"SUSE supports writing to gfs2 only from {platform.gfs2_from}"
        hint += ", or upgrade the hosts"
    return Problem(place, message, hint, "TYPE_NOT_ON_PLATFORM")


def _alike(platform: Platform, filesystem: Filesystem) -> list[str]:
    """Return the types of ``platform`` that are mounted as ``filesystem`` is, or else all.

    Some are mounted by all nodes, others by one.
    """
    alike = [kind for kind in platform.filesystems if (kind in SHARED) == filesystem.is_shared]
    return alike or [*platform.filesystems]
