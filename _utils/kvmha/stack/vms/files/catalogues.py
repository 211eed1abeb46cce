"""Reads and writes the catalogue of a VM's snapshots, ``.snapshots.json`` in its folder."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.memo import cached_query
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.vms import Vm
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.files import images
from kvmha.stack.vms.files.format_catalogue import Catalogue, Usage

_SECTOR = 512  # the unit of st_blocks


@cached_query
def names(cluster: ClusterSpec, vm: Vm) -> tuple[str, ...]:
    """Return the VM's snapshot names, oldest first, including one being created or deleted."""
    return tuple(saved.name for saved in read(cluster, vm).snapshots)


_FILE = ".snapshots.json"


def read(cluster: ClusterSpec, vm: Vm) -> Catalogue:
    """Return the catalogue of ``vm``; raise KvmhaError if it is damaged."""
    return read_in(cluster.folder_of(vm))


def read_in(folder: str) -> Catalogue:
    """Return the catalogue in the ``folder`` of a VM."""
    path = f"{folder}/{_FILE}"
    if (text := files.read(path)) is None:
        return Catalogue()
    hint = "repair it: see docs/how-to/snapshots.md#files"
    return records.parse(Catalogue, text, path, hint=hint)


def write(cluster: ClusterSpec, vm: Vm, catalogue: Catalogue) -> None:
    """Replace the snapshot catalogue of ``vm``. Its ``last_layer`` never decreases."""
    last = max(read(cluster, vm).highest_layer(), catalogue.highest_layer())
    files.write(_path(cluster, vm), records.text_of(replace(catalogue, last_layer=last)))


def usages(cluster: ClusterSpec) -> dict[str, Usage]:
    """Return the snapshots and their disk usage for each VM that has any. Runs no program."""
    catalogues = ((vm, read(cluster, vm)) for vm in cluster.vms)
    return {vm.name: usage(cluster, vm, it) for vm, it in catalogues if it != Catalogue()}


def usage(cluster: ClusterSpec, vm: Vm, catalogue: Catalogue) -> Usage:
    """Return ``catalogue`` with the sizes of its files."""
    path = xml_path(cluster, vm)
    disks = overlays.disks(domain_format.parse(files.read(path) or "<domain/>", where=path))
    sizes = {
        saved.name: sum(_used(overlays.at_layer(base, saved.layer)) for base in disks)
        for saved in catalogue.snapshots
    }
    tops = (
        images.inspect(overlays.file_of(disk), format=overlays.format_of(disk))
        for disk in disks.values()
    )
    return Usage(catalogue, sizes, sum(image.size for image in tops if image))


def _used(path: str) -> int:
    with suppress(FileNotFoundError):  # the disk is newer than the snapshot
        return Path(path).stat().st_blocks * _SECTOR
    return 0


def _path(cluster: ClusterSpec, vm: Vm) -> Path:
    return Path(cluster.folder_of(vm), _FILE)
