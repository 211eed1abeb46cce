"""The disks of a stopped VM. They are neither written nor locked, so it can always start."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.vms import Vm
from kvmha.model.volumes import path, volumes
from kvmha.stack.disks.disk_sources import key
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.vm_backup.format_records import BACKUP, Manifest
from kvmha.stack.vm_backup.take import format_libvirt, images
from kvmha.stack.vm_backup.take.format_libvirt import Disk
from kvmha.stack.vm_backup.take.images import Instant, Source
from kvmha.stack.vm_backup.transfer.nbd import Options
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files.guard import chains, guard

_STARTS = "//lrm_resource[@id=$id]/*[@operation!='monitor']/@transition-key"


def xml(cluster: ClusterSpec, vm: Vm, kind: str = BACKUP) -> domain.Element:
    """Return the domain as it would start; raise KvmhaError if a disk cannot be read meanwhile."""
    file = xml_path(cluster, vm)
    root = domain.parse(files.read(file) or "", where=file)
    # Pacemaker fences a node on which it cannot deactivate a volume, because that is open.
    managed = {key(cluster, path(volume.name)) for volume in volumes(cluster)}
    for disk in format_libvirt.disks(root):
        if not disk.path or key(cluster, disk.path) in managed:
            text = (
                f"disk {disk.target} of {vm.name} is a volume: it needs a running VM for a {kind}"
            )
            other = ", or add it to vm_backups.exclude" if kind == BACKUP else ""
            raise KvmhaError(text, hint=f"start the VM{other}")
    return root


@contextmanager
def opened(
    here: NodeContext, vm: Vm, previous: Manifest | None, kind: str = BACKUP
) -> Iterator[Instant]:
    """Yield the disks, with their changes since ``previous``; raise Refused if the VM ran."""
    root = xml(here.cluster, vm, kind)
    disks = format_libvirt.disks(root)
    places = chains.places(here.cluster, root)
    before = _signs_of_life(here.runner, vm, disks)
    try:
        sources = tuple(_source(here.runner, disk, places, previous) for disk in disks)
        is_tracked = any(source.is_tracked for source in sources)
        bitmap = previous.bitmap if previous and is_tracked else ""
        yield Instant(sources, bitmap, is_quiesced=True, xml=domain.render(root))
    finally:
        if _signs_of_life(here.runner, vm, disks) - before:
            raise Refused(f"{vm.name} was started during its {kind}", hint=f"repeat the {kind}")


def _signs_of_life(runner: Runner, vm: Vm, disks: list[Disk]) -> set[str]:
    """Return what changes when the VM runs on any node: its last operations, and its files."""
    text = pacemaker.query(runner)
    signs = set(cib.parse(text).xpath(_STARTS, id=vm.resource)) if text else set()
    times = (Path(disk.path).stat().st_mtime_ns for disk in disks if not disk.is_block)
    return {*signs, *map(str, times)}


def _source(runner: Runner, disk: Disk, places: list[str], previous: Manifest | None) -> Source:
    """The bitmap of ``previous`` stays in use: to begin a new one would be a write."""
    members = list(chains.walk(disk.path, disk.format, places))
    image = unlocked(disk, members)
    if not (previous and previous.tracks(disk.target, disk.path)):
        return Source(disk, image)
    if not _has_all_writes(runner, disk, members, previous.bitmap):
        return Source(disk, image)
    return Source(disk, image, images.marked(runner, image, previous.bitmap), is_tracked=True)


def unlocked(disk: Disk, members: list[chains.Member]) -> Options:
    """Return the chain ``members`` as one image. This host's cache of a LUN may be stale."""
    return chains.stacked(members) | {"force-share": True, "cache": {"direct": disk.is_block}}


def _has_all_writes(runner: Runner, disk: Disk, members: list[chains.Member], bitmap: str) -> bool:
    """Return True if the top file has ``bitmap`` intact, and no file below has a part of it.

    libvirt continues a bitmap with an empty namesake in each new overlay; qemu-nbd reads only one.
    """
    top, *below = (
        guard.bitmaps(runner, unlocked(disk, [it])) if it.header.has_bitmaps else {}
        for it in members
    )
    return top.get(bitmap) == ["auto"] and not any(bitmap in others for others in below)
