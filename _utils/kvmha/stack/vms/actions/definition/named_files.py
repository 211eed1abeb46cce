"""Checks that the files named in a VM's new XML exist. libvirt only notices at the VM's start."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from kvmha.core.errors import Refused
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.model.volumes import pool_volumes
from kvmha.stack.disks.disk_sources import path_of
from kvmha.stack.host import host
from kvmha.stack.resources.overlay import flatten
from kvmha.stack.vms.domain.desired_disks import seed_path, seed_texts
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.needs import needs


def require(spec: ClusterSpec, vm: Vm, node: str, new: Element, old: Element) -> None:
    """Raise Refused if the XML ``new`` adds a file that is missing and that no deployment creates.

    Files that ``old`` names too are not checked. If ``vm`` avoids this ``node``, only files on
    shared filesystems count.
    """
    missing = {it for it in _required(new) - _required(old) if not it.exists()}
    if not missing:
        return
    shared = [it.mount for it in spec.storage.filesystems if it.is_shared]
    visible, later = shared if node in vm.avoid else ["/"], list(_filled_later(spec))
    if names := sorted(
        str(path)
        for path in missing - {*map(Path, _created(spec, vm))}
        if any(map(path.is_relative_to, visible)) and not any(map(path.is_relative_to, later))
    ):
        raise Refused(
            f"{vm.name} would not start with its new XML: there is no {', '.join(names)}",
            hint="correct the path in the pillar, or first copy the file there",
        )


def _required(root: Element) -> set[Path]:
    things = needs(root).things
    return {Path(name) for name in (*things["disks"], *things["files"])}


def _created(spec: ClusterSpec, placed: Vm) -> Iterator[str]:
    """Yield the paths that a deployment creates for all VMs and pools.

    All VMs count, because a VM may share the disk of one that is created after it.
    """
    for vm in filter(spec.filesystem_of, (placed, *spec.vms)):
        yield from (path_of(spec, vm, disk) for disk in vm.disks)
        if seed_texts(vm):
            yield seed_path(spec, vm)
    yield from (pool.target for pool in spec.libvirt.pools)
    yield from (pool.path_of(volume) for pool, volume in pool_volumes(spec))


def _filled_later(spec: ClusterSpec) -> Iterator[str]:
    """Yield the directories in which a missing file may still appear during a deployment.

    These are ``/dev``, where an iSCSI login or the activation of a logical volume adds devices, and
    the configured mount points on which nothing is mounted yet.
    """
    yield "/dev"
    mounts = [it.mount for it in spec.storage.filesystems]
    mounts += [it.target for it in spec.libvirt.pools if it.type != "dir"]
    params = (nvset.values for it in flatten(spec.cib.resources) for nvset in it.params)
    mounts += [str(it.get("directory", "")) for it in params]
    yield from (mount for mount in mounts if mount and not host.type_at(mount))
