"""The logical volumes and the volumes of libvirt's pools that a pillar names."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.memo import derived
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage.lvm import LogicalVolume
from kvmha.model.vms.pools import Pool, PoolVolume


def volumes(spec: ClusterSpec) -> Iterator[LogicalVolume]:
    """Yield every logical volume that ``spec`` names, those that are to go too."""
    for group in spec.storage.volume_groups:
        for volume in group.volumes:
            yield LogicalVolume(group, volume)


def lookup(spec: ClusterSpec, name: str) -> LogicalVolume | None:
    """Return the logical volume ``vg/lv`` that ``spec`` wants, None when there is none.

    One with ``state: absent`` is none.
    """
    return _present(spec).get(name)


@derived
def _present(spec: ClusterSpec) -> dict[str, LogicalVolume]:
    return {lv.name: lv for lv in reversed([*volumes(spec)]) if lv.present}  # the first counts


def path(name: str) -> str:
    """Return the device of ``vg/lv``: ``/dev/vg/lv``, there while it is active on the node."""
    return f"/dev/{name}"


def used_by_a_vm(spec: ClusterSpec, name: str) -> bool:
    """Tell whether a VM has a disk on ``vg/lv``."""
    disks = (disk for vm in spec.vms for disk in vm.disks)
    return any(disk.volume == name for disk in disks)


def pool_volumes(spec: ClusterSpec) -> Iterator[tuple[Pool, PoolVolume]]:
    """Yield every volume of a pool that is to exist, beside its pool."""
    for pool in spec.libvirt.pools:
        if pool.present:
            for volume in pool.volumes:
                yield pool, volume
