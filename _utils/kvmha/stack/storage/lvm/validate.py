"""Rules for shared volume groups, their volumes, and who uses them."""

from __future__ import annotations

import re
from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.core.values import nearest
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import repeated, repeated_in
from kvmha.model.rules import rule
from kvmha.model.storage.lvm import CLVMD, EXCLUSIVE, LogicalVolume
from kvmha.model.volumes import lookup, path, volumes

_RESERVED = re.compile(
    r"(snapshot|pvmove)|.*_(cdata|cmeta|corig|cpool|cvol|wcorig|mimage|mlog|rimage|rmeta|imeta|"
    r"iorig|pmspare|tdata|tmeta|vdata|vorigin)"
)
_LONGEST = 127
_VOLUMES = (
    "storage.volume_groups[].name",
    "storage.volume_groups[].access",
    "storage.volume_groups[].volumes[]",
)


@rule()
def volume_group_names_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require unique volume group names: LVM identifies a group by its name."""
    place, groups = "storage.volume_groups", spec.storage.volume_groups
    hint = "give every volume group its own name"
    yield from repeated_in(place, groups, hint=hint, code="VOLUME_GROUP_DUPLICATE")


@rule()
def volume_names_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require unique logical volume names, including volumes with ``state: absent``."""
    names = ((f"{place}.name", "", lv.name) for place, lv in _placed(spec))
    yield from repeated(names, hint="list each volume only once", code="VOLUME_DUPLICATE")


@rule("storage.volume_groups[].name", "storage.volume_groups[].volumes[].name")
def volume_names_fit(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse volume names that are reserved by LVM or too long for device-mapper.

    Source: lvm(8), "Valid names". Device-mapper joins both names and doubles each dash.
    """
    for place, lv in _placed(spec):
        if _RESERVED.match(lv.volume.name):
            message = f"the name {lv.volume.name!r} is reserved by LVM"
            yield Problem(f"{place}.name", message, "choose another name", "VOLUME_NAME_RESERVED")
        length = len(lv.name) + lv.name.count("-")
        if length > _LONGEST:
            message = f"{lv.name} is too long: {length} characters"
            hint = (
                f"shorten the names: device-mapper allows {_LONGEST} characters, and each dash "
                "counts twice"
            )
            yield Problem(f"{place}.name", message, hint, "VOLUME_NAME_LONG")


@rule(*_VOLUMES, "storage.lvm")
def clvmd_activates_groups(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a mix of shared and exclusive volumes in one group under clvmd.

    Source: ocf_heartbeat_LVM(7): the agent has no parameter for a logical volume.
    """
    if spec.storage.lvm.backend != CLVMD:
        return
    for place, lv in _placed(spec):
        if lv.volume.access not in ("", lv.group.access):
            message = f"clvmd activates all volumes of '{lv.group.name}' as {lv.group.access}"
            hint = "move the volume to a separate group that has the access it needs"
            yield Problem(f"{place}.access", message, hint, "CLVMD_ACCESS_MIXED")


@rule(*_VOLUMES, "storage.filesystems[].device", "vms[].disks[]")
def volumes_are_known(spec: ClusterSpec) -> Iterator[Problem]:
    """Require that every volume used by a filesystem or a VM is defined in the pillar."""
    names = [lv.name for lv in volumes(spec) if lv.present]
    for place, name in _uses(spec):
        if lookup(spec, name) is None:
            hint = nearest(name, names) or "define the volume under storage.volume_groups"
            yield Problem(place, f"unknown volume '{name}'", hint, "VOLUME_UNKNOWN")


@rule("storage.volume_groups[].name", "vms[].disks[].device")
def volumes_are_said_as_volumes(spec: ClusterSpec) -> Iterator[Problem]:
    """Require the key ``volume`` for a logical volume, so that the VM runs where it is active."""
    for i, vm in enumerate(spec.vms):
        for j, disk in enumerate(vm.disks):
            if name := _volume_of(spec, disk.device):
                message = f"{disk.device} is a logical volume"
                hint = f"replace device with volume: {name}"
                yield Problem(f"vms[{i}].disks[{j}].device", message, hint, "VOLUME_AS_DEVICE")


@rule(*_VOLUMES, "storage.filesystems[].device", "storage.filesystems[].type")
def cluster_filesystems_stand_on_shared_volumes(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``access: shared`` for a volume that holds a cluster filesystem."""
    for i, filesystem in enumerate(spec.storage.filesystems):
        lv = lookup(spec, _volume_of(spec, filesystem.device))
        if lv and not lv.shared and filesystem.is_shared:
            message = (
                f"{lv.name} is active on one node only, but {filesystem.type} is mounted on all "
                "nodes"
            )
            place = f"storage.filesystems[{i}].device"
            yield Problem(place, message, "set access: shared on the volume", "VOLUME_NOT_SHARED")


@rule(*_VOLUMES, "vms[].disks[]", "vms[].migrate")
def live_migration_wants_shared_volumes(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse live migration for a VM on an exclusive volume.

    Source: lvmlockd(8). Both hosts have the disk open during a migration, and only a shared lock
    can be held by two nodes.
    """
    for i, vm in enumerate(spec.vms):
        for j, disk in enumerate(vm.disks):
            lv = lookup(spec, disk.volume)
            if vm.migrate and lv and not lv.shared:
                message = f"'{vm.name}' uses live migration, but {lv.name} is {EXCLUSIVE}"
                hint = "set access: shared on the volume, or remove migrate"
                place = f"vms[{i}].disks[{j}].volume"
                yield Problem(place, message, hint, "VOLUME_NOT_SHARED")


def _placed(spec: ClusterSpec) -> Iterator[tuple[str, LogicalVolume]]:
    for i, group in enumerate(spec.storage.volume_groups):
        for j, volume in enumerate(group.volumes):
            yield f"storage.volume_groups[{i}].volumes[{j}]", LogicalVolume(group, volume)


def _uses(spec: ClusterSpec) -> Iterator[tuple[str, str]]:
    """Yield place and ``vg/lv`` of each use of a volume."""
    for i, filesystem in enumerate(spec.storage.filesystems):
        if name := _volume_of(spec, filesystem.device):
            yield f"storage.filesystems[{i}].device", name
    for i, vm in enumerate(spec.vms):
        for j, disk in enumerate(vm.disks):
            if disk.volume:
                yield f"vms[{i}].disks[{j}].volume", disk.volume


def _volume_of(spec: ClusterSpec, device: str) -> str:
    """Return the ``vg/lv`` of the pillar's groups that ``device`` is the path of; or nothing."""
    name = device.removeprefix("/dev/")
    groups = {group.name for group in spec.storage.volume_groups}
    is_ours = name.count("/") == 1 and name.partition("/")[0] in groups
    return name if is_ours and path(name) == device else ""
