"""Measures this host's filesystems and physical volumes, and their devices. Only reads.

If a function is called with ``foreseen=True``, it reports each device with the size that the
earlier steps of a deployment will give it, instead of its current size.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import partial

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.model.storage.lvm import VolumeGroup
from kvmha.model.volumes import lookup
from kvmha.stack.disks import disk_io, identity, rescan
from kvmha.stack.disks.disk_sources import key
from kvmha.stack.host import format_fstab as fstab
from kvmha.stack.storage import format_gfs2
from kvmha.stack.storage.desired import RESERVED
from kvmha.stack.storage.growth import format as growth_format
from kvmha.stack.storage.growth.desired import FILESYSTEM, PHYSICAL_VOLUME, Layer
from kvmha.stack.storage.growth.format import Geometry


def observe(runner: Runner, spec: ClusterSpec, *, foreseen: bool = False) -> list[Layer]:
    """Return the sizes of all physical volumes and filesystems, except those on missing disks."""
    layers: list[Layer] = []
    for group in spec.storage.volume_groups:
        layers += physical_volumes(runner, group, foreseen=foreseen)
    return [*layers, *_filesystems(runner, spec, foreseen=foreseen)]


def gains(spec: ClusterSpec, layers: Iterable[Layer]) -> dict[str, int]:
    """Return mount point -> the bytes by which its filesystem would grow."""
    mounts = {filesystem.name: filesystem.mount for filesystem in spec.storage.filesystems}
    return {mounts[layer.name]: layer.gain for layer in layers if layer.kind == FILESYSTEM}


def physical_volumes(runner: Runner, group: VolumeGroup, *, foreseen: bool) -> list[Layer]:
    """Return the sizes of the disks of ``group``; a disk that is not a member yet cannot grow."""
    layers = [
        _sized(Layer(PHYSICAL_VOLUME, device, device, None, group.name), foreseen=foreseen)
        for device in filter(identity.number, group.devices)
    ]
    try:
        done = runner.attempt(growth_format.PVS, ok=(0,)) if layers else None
        named = growth_format.physical_volumes(done.stdout, group.name) if done else {}
    except KvmhaError as error:
        return [_unmeasured(layer, error) for layer in layers]
    members = {identity.number(name): geometry for name, geometry in named.items()}
    return [
        layer.measured(member) if (member := members.get(identity.number(layer.device))) else layer
        for layer in layers
    ]


def _filesystems(runner: Runner, spec: ClusterSpec, *, foreseen: bool) -> Iterator[Layer]:
    for filesystem in spec.storage.filesystems:
        layer = Layer(FILESYSTEM, filesystem.name, filesystem.device, None)
        volume = lookup(spec, key(spec, filesystem.device).removeprefix("/dev/"))
        if identity.number(filesystem.device):
            layer = _sized(layer, volume.volume.size if volume else 0, foreseen=foreseen)
            yield _measured(runner, filesystem, layer)
        elif volume:
            yield layer


def _sized(layer: Layer, in_pillar: int = 0, *, foreseen: bool) -> Layer:
    if not foreseen:
        return replace(layer, device_size=identity.device(layer.device)["size"])
    size = max(rescan.foreseen_size(layer.device), in_pillar)
    return replace(layer, device_size=size, note=rescan.obstacle(layer.device))


def _measured(runner: Runner, filesystem: Filesystem, layer: Layer) -> Layer:
    if not _is_writable(filesystem):
        return layer
    try:
        return layer.measured(replace(geometry_of(runner, filesystem), overhead=RESERVED))
    except (KvmhaError, ValueError) as error:
        return _unmeasured(layer, error)


def _unmeasured(layer: Layer, error: Exception) -> Layer:
    return replace(layer, note=f"the size of {layer.title} is unknown: {error}")


def _is_writable(filesystem: Filesystem) -> bool:
    """Return True if the pillar's device is mounted here for writing."""
    table = files.read("/proc/self/mounts") or ""
    mounted = fstab.mounts(table).get(filesystem.mount, {})
    return (
        mounted.get("type") == filesystem.type
        and identity.number(mounted["device"]) == identity.number(filesystem.device)
        and "rw" in fstab.options(table, filesystem.mount)
    )


def geometry_of(runner: Runner, filesystem: Filesystem) -> Geometry:
    """Measure a mounted filesystem. Cluster filesystems are read from the disk, without a lock."""
    read = partial(disk_io.read, filesystem.device)
    match filesystem.type:
        case "ocfs2":
            return growth_format.ocfs2(read(0, growth_format.OCFS2_HEAD))
        case "gfs2":
            return Geometry(format_gfs2.end(read))
        case "xfs":
            return growth_format.xfs(runner.run(["xfs_growfs", "-n", filesystem.mount]).stdout)
    return growth_format.ext4(runner.run(["dumpe2fs", "-h", filesystem.device]).stdout)
