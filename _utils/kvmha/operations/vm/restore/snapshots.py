"""A restore in place discards the VM's snapshots, without merging them. See ADR 54."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.disks import disk_sources
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vms.actions.snapshots.machine import DRAFT, SAVED
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.desired_disks import new_format
from kvmha.stack.vms.files import catalogues, layers
from kvmha.stack.vms.files.format_catalogue import Catalogue


def without_overlays(here: NodeContext, vm: Vm, xml: str) -> str:
    """Return the domain ``xml`` with each disk at its base file, which the restore replaces."""
    if not overlays.in_use(root := domain.parse(xml)):
        return xml
    for base, disk in overlays.disks(root).items():
        if overlays.file_of(disk) != base:
            overlays.point(disk, base, _format_of_base(here, vm, overlays.file_of(disk)))
    return domain.render(root)


def _format_of_base(here: NodeContext, vm: Vm, overlay: str) -> str:
    """A damaged disk needs its restore most, and gets the format of a new one."""
    try:
        return layers.chain(here.runner, overlay)[-1].format
    except (KvmhaError, OSError):
        base = overlays.base_of(overlay)
        listed = (it for it in vm.disks if disk_sources.path_of(here.cluster, vm, it) == base)
        return next((new_format(vm, it) for it in listed), overlays.FORMAT)


def overlays_of(base: Path) -> list[Path]:
    """Return the existing overlays of the disk file ``base``."""
    return [Path(it) for it in layers.existing(str(base)) if overlays.layer_of(it)]


def discard(cluster: ClusterSpec, vm: Vm, paths: list[Path]) -> None:
    """Delete all snapshots of ``vm``, and the overlays ``paths``. Its XML must name none of these.

    The catalogue is emptied first, so that no snapshot is listed without its files.
    """
    if catalogues.read(cluster, vm) != Catalogue():
        catalogues.write(cluster, vm, Catalogue())
    folder = Path(cluster.folder_of(vm))
    files.remove_folder(folder / SAVED)
    for path in (*paths, folder / DRAFT):
        files.remove(path)
