"""Clustered LVM in Pacemaker's words: ``lvmlockd``, and ``lv-<vg>-<lv>`` for each volume.

One resource for each logical volume, never one for a whole group: LVM-activate takes a group
for active as soon as any of its volumes is (its ``lvm_status``), so a volume that is added to a
running group would be active nowhere; and a group may hold volumes of both kinds of access.
A shared volume is a clone, an exclusive one a primitive outside of any clone.

For clvmd the resource is the group's, since that is all that ``ocf:heartbeat:LVM`` knows.
"""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.model.cib import Constraint
from kvmha.model.cib.resources import Resource
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage.lvm import CLVMD, EXCLUSIVE, SHARED, LogicalVolume, VolumeGroup
from kvmha.model.volumes import lookup, used_by_a_vm, volumes
from kvmha.stack.resources.agents import lvmlockd
from kvmha.stack.resources.parts import after, clone, op, values

# What stands on an exclusive volume pulls it along; on its own it has no reason to stay.
_FOLLOWS = {"resource-stickiness": "0"}
_OPS = (
    op("start", "90s"),
    op("stop", "90s", on_fail="fence"),
    op("monitor", "90s", interval="30s"),
)


def locking(spec: ClusterSpec) -> tuple[list[Resource], list[Constraint]]:
    """Return the daemon that locks volume groups, on every node after DLM; nothing without any."""
    if not spec.storage.volume_groups:
        return [], []
    daemon = _daemon(spec)
    return [clone(daemon)], after(f"{daemon.id}-clone", "dlm-clone", "locking")


def activation(
    spec: ClusterSpec, *, for_vms: bool = False
) -> tuple[list[Resource], list[Constraint]]:
    """Return what activates volumes: those that only a VM needs, or all others.

    A VM's own exclusive volume comes with the VM: before that, its disk is filled on the node
    where the volume was made.
    """
    resources: list[Resource] = []
    constraints: list[Constraint] = []
    for primitive, shared, waits in _activated_volumes(spec):
        if waits != for_vms:
            continue
        resource = clone(primitive) if shared else primitive
        resources.append(resource)
        constraints += after(resource.id, f"{_daemon(spec).id}-clone", "locking")
    return resources, constraints


def base(spec: ClusterSpec, name: str) -> str | None:
    """Return the id of the resource after which the user of volume ``vg/lv`` runs.

    That is a clone for a shared volume, a primitive for an exclusive one, and None for a
    volume that the pillar does not want.
    """
    volume = lookup(spec, name)
    if volume is None:
        return None
    identity = _resource_id(spec, volume)
    return f"{identity}-clone" if volume.shared else identity


def identity(volume: LogicalVolume) -> str:
    """Return the id of the resource of ``volume``."""
    return f"lv-{joined(volume.name)}"


def joined(name: str) -> str:
    """Return ``vg/lv`` as a part of ids, joined as device-mapper does it: each dash doubled.

    So group ``a-b`` with volume ``c`` is another than group ``a`` with volume ``b-c``.
    """
    return name.replace("-", "--").replace("/", "-")


def resources(volume: LogicalVolume) -> tuple[str, ...]:
    """Return the ids that the resource of ``volume`` may have, outermost first."""
    return f"{identity(volume)}-clone", identity(volume)


def owners(spec: ClusterSpec) -> dict[str, str]:
    """Return the VM of each volume that only one VM has a disk on, by the volume's resource."""
    if spec.storage.lvm.backend == CLVMD:
        return {}  # there the resource is that of a whole group
    users: dict[str, set[str]] = {}
    for vm in spec.vms:
        for disk in vm.disks:
            if volume := lookup(spec, disk.volume):
                users.setdefault(identity(volume), set()).add(vm.name)
    return {resource: min(vms) for resource, vms in users.items() if len(vms) == 1}


def places(spec: ClusterSpec) -> dict[str, str]:
    """Return where the pillar says what each resource here stands for, by the resource's id."""
    places = {}
    for i, group in enumerate(spec.storage.volume_groups):
        for j, volume in enumerate(group.volumes):
            resource = _resource_id(spec, LogicalVolume(group, volume))
            places[resource] = f"storage.volume_groups[{i}].volumes[{j}]"
    if places:
        places[_daemon(spec).id] = "storage.lvm"
    return {resource: place for key, place in places.items() for resource in (key, f"{key}-clone")}


def _resource_id(spec: ClusterSpec, volume: LogicalVolume) -> str:
    old = spec.storage.lvm.backend == CLVMD
    return f"vg-{volume.group.name}" if old else identity(volume)


def _activated_volumes(spec: ClusterSpec) -> Iterator[tuple[Resource, bool, bool]]:
    """Yield each primitive, whether it is cloned, and whether it waits for the VMs."""
    present = [volume for volume in volumes(spec) if volume.present]
    if spec.storage.lvm.backend != CLVMD:
        for volume in present:
            waits = not volume.shared and used_by_a_vm(spec, volume.name)
            yield _volume_resource(volume), volume.shared, waits
        return
    for group in spec.storage.volume_groups:
        inside = [volume for volume in present if volume.group is group]
        shared = group.access == SHARED
        waits = not shared and any(used_by_a_vm(spec, volume.name) for volume in inside)
        if inside:
            yield _group_resource(group), shared, waits


def _daemon(spec: ClusterSpec) -> Resource:
    old = spec.storage.lvm.backend == CLVMD
    return Resource(
        id="clvmd" if old else "lvmlockd",
        agent="ocf:lvm2:clvmd" if old else lvmlockd.AGENT,
        ops=(
            op("start", "90s"),
            op("stop", "100s" if old else "90s"),
            op("monitor", "90s", interval="60s"),
        ),
    )


def _volume_resource(volume: LogicalVolume) -> Resource:
    return Resource(
        id=identity(volume),
        agent="ocf:heartbeat:LVM-activate",
        params=values(
            {
                "vgname": volume.group.name,
                "lvname": volume.volume.name,
                "vg_access_mode": "lvmlockd",
                "activation_mode": SHARED if volume.shared else EXCLUSIVE,
            }
        ),
        meta=values({} if volume.shared else _FOLLOWS),
        ops=_OPS,
    )


def _group_resource(group: VolumeGroup) -> Resource:
    exclusive = group.access == EXCLUSIVE
    return Resource(
        id=f"vg-{group.name}",
        agent="ocf:heartbeat:LVM",
        params=values({"volgrpname": group.name, "exclusive": str(exclusive).lower()}),
        meta=values(_FOLLOWS if exclusive else {}),
        ops=_OPS,
    )
