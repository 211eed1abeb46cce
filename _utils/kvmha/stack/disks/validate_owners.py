"""Rules for whose a disk is: they hold for each way in which the pillar can say a disk of a VM.

What only a host can see, one disk under two names, is judged there by the same list of disks:
``kvmha.stack.disks.owners``.
"""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import filesystem_devices, sbd_devices, volume_group_devices
from kvmha.model.rules import rule
from kvmha.stack.disks.disk_sources import Source, key, sources

SHARE = "to share a disk between VMs, set shareable: true or readonly: true for it in"
_HINT = f"{SHARE} domain.devices.disks of each VM"


def claimed(spec: ClusterSpec) -> Iterator[tuple[str, str]]:
    """Yield path and use of each disk that the cluster has for itself."""
    for _, device in sbd_devices(spec):
        yield device, "an SBD disk"
    for _, device in filesystem_devices(spec):
        yield device, "the disk of a filesystem in storage.filesystems"
    for _, device in volume_group_devices(spec):
        yield device, "a disk of a volume group"


@rule()
def vms_spare_the_clusters_disks(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse to give a VM an SBD disk, or the disk of a filesystem or volume group.

    ``devices_have_one_use`` checks ``vms[].disks[]``. Read-only access is refused too: the guest
    would see the disks of all other guests.
    """
    uses = {key(spec, path): use for path, use in claimed(spec)}
    for source in sources(spec):
        if source.key in uses and not source.simple:
            message = f"'{source.vm}' would use {source.path}, which is {uses[source.key]}"
            yield Problem(source.place, message, "specify another disk", "DISK_OF_CLUSTER")


@rule("vms[].name", "vms[].filesystem", "storage.filesystems[].mount")
def vms_have_disks_of_their_own(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a disk that two VMs use, unless both declare it shareable or read-only.

    Two guests that mount one filesystem destroy it. libvirt only locks files, and between nodes
    only with virtlockd. Everything in a VM's directory belongs to that VM.
    """
    listed = list(sources(spec))
    first: dict[str, Source] = {}
    for source in listed:
        other = first.setdefault(source.key, source)
        if other.vm == source.vm or source.folder or (other.shared and source.shared):
            continue
        if not (other.simple and source.simple):  # devices_have_one_use, disk_files_differ
            message = f"'{source.vm}' would use {source.path}, a disk of '{other.vm}'"
            yield Problem(source.place, message, _HINT, "DISK_OF_VM")
    yield from _in_folders(spec, listed, first)


def _in_folders(
    spec: ClusterSpec, listed: list[Source], first: dict[str, Source]
) -> Iterator[Problem]:
    """Yield what reaches into the folder of another VM, or holds it."""
    folders = {spec.folder_of(vm): vm.name for vm in spec.vms if spec.filesystem_of(vm)}
    for source in listed:
        owner = next((folders[parent] for parent in _above(source.key) if parent in folders), "")
        if first[source.key].vm != source.vm:  # told already
            owner = ""
        if source.folder and not owner:
            inside = (name for folder, name in folders.items() if source.key in _above(folder))
            owner = next((name for name in inside if name != source.vm), "")
        if owner not in ("", source.vm):
            message = (
                f"'{source.vm}' would use {source.path}, which overlaps the directory of '{owner}'"
            )
            yield Problem(
                source.place, message, "give the VM its own file or directory", "DISK_OF_VM"
            )


def _above(path: str) -> list[str]:
    """Return an absolute ``path`` and the folders that it is in."""
    parts = path.split("/") if path.startswith("/") else []
    return ["/".join(parts[:count]) or "/" for count in range(len(parts), 0, -1)]
