"""Whether reservations can shut a host out of all that the pillar lets it write. See ADR 111."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from kvmha.core.errors import Problem
from kvmha.core.immutable import immutable
from kvmha.core.memo import derived
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import filesystem_devices, volume_group_devices
from kvmha.model.vms import Vm
from kvmha.model.vms.pools import ISCSI
from kvmha.stack.disks.disk_sources import key, path_of, paths_in, targets
from kvmha.stack.resources.rules.objects import value_of, walked
from kvmha.stack.vms.domain.desired_xml import encode

# The names that a SCSI disk can have. Only a host can tell whether it is one.
_LUN = re.compile(
    r"(?!.*[-/](eui|nvme|uuid)\.)"  # the WWIDs of NVMe, in the name of a multipath map
    r"/dev/(sd[a-z]|mapper/|disk/(?!by-id/(nvme-|md-|virtio-|ata-|usb-|lvm-|dm-uuid-LVM-)))"
)
PARTITION = re.compile(r"[-_]part\d+\Z|(?<=dm-uuid-)part\d+-")
_MULTIPATH = re.compile(r"/dev/(disk/by-id/dm-uuid-(part\d+-)?|mapper/)mpath")
_VM_AGENT = re.compile(r"ocf:.*:(VirtualDomain|Xen)")
_STORAGE_AGENT = re.compile(
    r"ocf:.*:(Filesystem|LVM.*|drbd|Raid1|mdraid|ManageRAID|ZFS|crypt|rbd|iscsi|iSCSI.*|nvmet-.*"
    r"|AoEtarget|sfex|sg_persist|mpathpersist)"
)
_WRITABLE = "[not(readonly or @device='cdrom')]"
_RESERVES = "source/reservations or @sgio='unfiltered' or @rawio='yes'"
# Devices of a domain that write elsewhere than to a path, each with the reason.
_REMOTE = {
    f"devices/disk{_WRITABLE}[@type='network' or source/@protocol]": "has a network disk",
    f"devices/hostdev{_WRITABLE}[source/@protocol]": "has a network disk",
    "*[local-name()='commandline']/*[@value='-drive' or @value='-blockdev']": (
        "has a disk on QEMU's command line"
    ),
}
# The same for those that belong to one host.
_LOCAL = {
    "devices/hostdev[@type='pci']": "has a passed-through PCI device, which may be an HBA",
    f"devices/hostdev{_WRITABLE}[@type='scsi']": "has a passed-through SCSI device",
    f"devices/disk{_WRITABLE}[@type='nvme' or starts-with(@type, 'vhost')]": (
        "has a disk that bypasses the host's SCSI layer"
    ),
}


@immutable
class Writable:
    """Storage at the pillar's ``place``: a ``lun`` to reserve, or the reason why there is none."""

    place: str
    lun: str = ""
    reason: str = ""


def disks(spec: ClusterSpec) -> list[str]:
    """Return the devices whose LUNs are reserved when a host is fenced."""
    by_key: dict[str, str] = {}
    for storage in writable(spec):
        if storage.lun:
            by_key.setdefault(key(spec, storage.lun), storage.lun)
    return list(by_key.values())


def obstacle(spec: ClusterSpec) -> str:
    """Return why this cluster fences by SBD in spite of ``fencing.fast_failover``, or ""."""
    return next((f"{it.place}: {it.reason}" for it in _obstacles(spec)), "")


def is_expected(spec: ClusterSpec) -> bool:
    """Return True if the pillar asks for the fast failover, and has no obstacle to it."""
    return spec.fencing.fast_failover and not obstacle(spec)


def obstacle_warnings(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of each obstacle to ``fencing.fast_failover``."""
    hint = "remove fencing.fast_failover, or see what it needs in docs/how-to/fencing.md"
    for it in _obstacles(spec) if spec.fencing.fast_failover else ():
        message = f"{it.reason}, so the cluster fences by SBD and has no fast failover"
        yield Problem(it.place, message, hint, "FAST_FAILOVER_BLOCKED")


def is_multipath(spec: ClusterSpec, device: str) -> bool:
    """Return True if the pillar shows that ``device`` is a multipath map."""
    names = (alias.name or alias.wwid for alias in spec.storage.multipath.aliases)
    maps = {key(spec, f"/dev/mapper/{name}") for name in names}
    return key(spec, device) in maps or _MULTIPATH.match(device) is not None


def _obstacles(spec: ClusterSpec) -> list[Writable]:
    if not writable(spec):
        return [Writable("storage", reason="the cluster has no shared storage")]
    found = [storage for storage in writable(spec) if storage.reason]
    whole = [it for it in spec.fencing.disks if _LUN.match(it) and not PARTITION.search(it)]
    if spec.fencing.disks and not whole:
        reason = "no SBD disk is a whole SCSI LUN, on which the array could be proven"
        found.append(Writable("fencing.sbd.devices", reason=reason))
    return found


@derived
def writable(spec: ClusterSpec) -> tuple[Writable, ...]:
    """Return all storage that the hosts and guests of the cluster may write."""
    devices = (*filesystem_devices(spec), *volume_group_devices(spec))
    return (
        *(storage for place, path in devices for storage in _at(spec, place, path)),
        *(storage for i, vm in enumerate(spec.vms) for storage in _of_vm(spec, vm, f"vms[{i}]")),
        *(
            Writable(f"libvirt.pools[{i}]", reason=f"the pillar does not list the LUNs of {it.iqn}")
            for i, it in enumerate(spec.libvirt.pools)
            if it.present and it.type == ISCSI
        ),
        *_in_cib_section(spec),
    )


def _at(spec: ClusterSpec, place: str, path: str) -> Iterator[Writable]:
    """Yield the storage at ``path``, unless it is within a filesystem or volume group."""
    folders = [filesystem.mount.rstrip("/") for filesystem in spec.storage.filesystems]
    folders += [f"/dev/{group.name}" for group in spec.storage.volume_groups]
    if any(f"{key(spec, path)}/".startswith(f"{folder}/") for folder in folders):
        return
    if _LUN.match(path):
        yield Writable(place, lun=path)
    elif path.startswith("/dev/drbd"):
        yield Writable(place, reason=f"{path} is on DRBD, which has no SCSI reservations")
    elif path.startswith("/dev/"):
        yield Writable(place, reason=f"{path} is no SCSI LUN, and on none that the pillar lists")
    else:
        yield Writable(place, reason=f"{path} is outside the cluster's filesystems")


def _of_vm(spec: ClusterSpec, vm: Vm, place: str) -> Iterator[Writable]:
    root = encode(vm.domain) if vm.domain else None
    read_only = root.xpath("devices/disk[readonly]/target/@dev") if root is not None else ()
    for index, (disk, target) in enumerate(targets(vm)):
        if target not in read_only:
            yield from _at(spec, f"{place}.disks[{index}]", path_of(spec, vm, disk))
    if root is not None:
        yield from _of_domain(spec, vm, root, f"{place}.domain")


def _of_domain(spec: ClusterSpec, vm: Vm, root: Any, place: str) -> Iterator[Writable]:
    """Yield the storage in the domain XML ``root``, except the local disks of a pinned VM."""
    can_fail_over = not spec.only_host(vm)
    reasons = {
        f"devices/disk[{_RESERVES}]": "may use SCSI reservations itself",
        "devices/hostdev[@type='scsi_host']": "has a passed-through SCSI host",
        **_REMOTE,
        **(_LOCAL if can_fail_over else {}),
    }
    for reason in dict.fromkeys(reason for path, reason in reasons.items() if root.xpath(path)):
        yield Writable(place, reason=f"'{vm.name}' {reason}")
    holders = f"(devices/disk | devices/filesystem){_WRITABLE}"
    for source in root.xpath(f"{holders}/source[not(@protocol)] | {holders}//dataStore/source"):
        is_shared = bool(source.xpath("../shareable"))
        for path in paths_in(spec, source.attrib):
            if can_fail_over or is_shared or is_multipath(spec, path):
                yield from _at(spec, place, path)


def _in_cib_section(spec: ClusterSpec) -> Iterator[Writable]:
    """Yield the VMs and the storage under ``cib``, except additions to kvmha's own resources."""
    own = {vm.resource for vm in spec.vms} | {f"fs-{it.name}" for it in spec.storage.filesystems}
    for placed in walked(spec.cib.resources, "cib.resources"):
        name, agent = placed.resource.id, placed.resource.agent or ""
        if name in own or "ro" in (value_of(placed.resource.params, "options") or "").split(","):
            continue
        if _VM_AGENT.fullmatch(agent):
            yield Writable(placed.place, reason=f"the pillar does not show the disks of {name}")
        elif _STORAGE_AGENT.fullmatch(agent):
            yield Writable(placed.place, reason=f"{name} is storage that kvmha does not manage")
