"""Builds the clone ``storage-watch``, and the constraints that avoid hosts with lost disks."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterator

from kvmha.core.immutable import immutable
from kvmha.core.values import SECOND
from kvmha.model import timeouts
from kvmha.model import volumes as model_volumes
from kvmha.model.cib import Constraint
from kvmha.model.cib.parts import Condition, Rule
from kvmha.model.cib.resources import Resource
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.model.storage.lvm import EXCLUSIVE, VolumeGroup
from kvmha.model.vms import Vm
from kvmha.stack.agents.state import STORAGE_LOST
from kvmha.stack.disks import disk_sources
from kvmha.stack.resources.agents.storage_watch import AGENT
from kvmha.stack.resources.parts import clone, op, values

WATCH = "storage-watch"
FAMILY = "location-storage-"
SAN_NAMES = ("/dev/disk/by-id/", "/dev/mapper/")


@immutable
class Watched:
    """A filesystem, volume group or LUN, with the disks that a host must be able to read.

    ``holds`` lists the mount points and exclusively activated volumes on these disks. A host that
    has lost the disks can neither unmount nor deactivate anything on them. It is therefore fenced
    if it has one of the listed items in use.
    """

    name: str
    disks: tuple[str, ...]
    holds: tuple[str, ...] = ()


def watched(spec: ClusterSpec) -> list[Watched]:
    """Return all shared storage of the cluster, except SBD's disks."""
    filesystems = [_filesystem(spec, filesystem) for filesystem in spec.storage.filesystems]
    groups = [_group(group) for group in spec.storage.volume_groups]
    of_vms = [each for vm in spec.vms for each in _block_storage(spec, vm)]
    return list(dict.fromkeys((*filesystems, *groups, *of_vms)))


def data_disks(spec: ClusterSpec) -> list[str]:
    """Return the disks of filesystems, volume groups and VMs."""
    return list(dict.fromkeys(disk for each in watched(spec) for disk in each.disks))


def needed_by(spec: ClusterSpec, vm: Vm) -> list[str]:
    """Return the names of all storage that ``vm`` needs."""
    filesystems = filter(None, (spec.filesystem_of(vm), *spec.filesystems_of_disks(vm)))
    storage = (*(_filesystem(spec, each) for each in filesystems), *_block_storage(spec, vm))
    return [each.name for each in storage]


def resources(spec: ClusterSpec) -> list[Resource]:
    """Return the clone that monitors the disks; with storage failover off it only reports."""
    storage = watched(spec)
    if not storage:
        return []
    params = {
        "disks": " ".join(f"{each.name}={';'.join(each.disks)}" for each in storage),
        "holds": " ".join(f"{each.name}={';'.join(each.holds)}" for each in storage if each.holds),
        "timeout": str(timeouts.derive(spec).storage_loss // SECOND),
    }
    ops = (op("start", "60s"), op("stop", "60s"), op("monitor", "60s", interval="5s"))
    return [clone(Resource(id=WATCH, agent=AGENT, params=values(params), ops=ops))]


def constraints(spec: ClusterSpec, vm: Vm) -> Iterator[Constraint]:
    """Yield the bans of ``vm`` from hosts that have lost one of its volumes or LUNs."""
    return (_ban(vm.resource, each.name) for each in _block_storage(spec, vm))


def mount_constraints(spec: ClusterSpec) -> Iterator[Constraint]:
    """Yield constraints that ban each single-host mount from hosts that have lost its disks.

    The VMs on such a filesystem move with its mount. Cluster filesystems need no ban: a host that
    loses their disks is fenced, and cannot mount them afterwards.
    """
    single = (each for each in spec.storage.filesystems if not each.is_shared)
    return (_ban(each.resource, _filesystem(spec, each).name) for each in single)


def _ban(resource: str, storage: str) -> Constraint:
    lost = Condition(attribute=f"{STORAGE_LOST}{storage}", operation="eq", value="1")
    return Constraint(
        kind="location",
        id=f"{FAMILY}{storage}-{resource}",
        rsc=resource,
        rules=(Rule(score="-INFINITY", conditions=(lost,)),),
    )


def _block_storage(spec: ClusterSpec, vm: Vm) -> list[Watched]:
    groups, luns = _groups_and_luns(spec, vm)
    return list(dict.fromkeys((*map(_group, groups), *(_lun(spec, lun) for lun in luns))))


def _groups_and_luns(spec: ClusterSpec, vm: Vm) -> tuple[list[VolumeGroup], list[str]]:
    """Return the volume groups and the LUNs that ``vm`` uses.

    If the VM must avoid some hosts (``avoid`` in the pillar), LUNs that only its raw domain XML
    names are assumed to be local disks, and are left out.
    """
    volumes = [model_volumes.lookup(spec, disk.volume) for disk in vm.disks]
    luns = [disk.device for disk in vm.disks if disk.device]
    for source in disk_sources.domain_devices(spec, vm):
        if volume := model_volumes.lookup(spec, source.key.removeprefix("/dev/")):
            volumes.append(volume)
        elif source.path.startswith(SAN_NAMES) and not vm.avoid:
            luns.append(source.path)
    return [volume.group for volume in volumes if volume], luns


def _filesystem(spec: ClusterSpec, filesystem: Filesystem) -> Watched:
    volume = model_volumes.lookup(spec, filesystem.device.removeprefix("/dev/"))
    disks = volume.group.devices if volume else (filesystem.device,)
    is_read_only = "ro" in filesystem.options.split(",")
    return Watched(f"fs-{filesystem.name}", disks, () if is_read_only else (filesystem.mount,))


def _group(group: VolumeGroup) -> Watched:
    exclusive = (
        model_volumes.path(f"{group.name}/{volume.name}")
        for volume in group.volumes
        if volume.present and group.access_of(volume) == EXCLUSIVE
    )
    return Watched(f"vg-{group.name}", group.devices, tuple(exclusive))


def _lun(spec: ClusterSpec, device: str) -> Watched:
    """Return the ``Watched`` entry for the LUN ``device``, named after its device file.

    If an earlier LUN in the pillar has the same name, a hash of the path is appended.
    """
    name = _short_name(device)
    luns = (lun for vm in spec.vms for lun in _groups_and_luns(spec, vm)[1])
    if next((lun for lun in luns if _short_name(lun) == name), device) != device:
        name += f"-{hashlib.sha256(device.encode()).hexdigest()[:8]}"
    return Watched(f"lun-{name}", (device,))


def _short_name(device: str) -> str:
    return re.sub(r"[^A-Za-z0-9_.-]", "_", device.rpartition("/")[2])
