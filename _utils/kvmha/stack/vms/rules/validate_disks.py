"""Validation rules for the disks of VMs: their location, their source images and installers."""

from __future__ import annotations

import re
from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known
from kvmha.model.rules import rule
from kvmha.model.vms import Vm
from kvmha.model.vms.disks import Disk
from kvmha.stack.disks.disk_sources import Source, sources, target_names
from kvmha.stack.vms.domain import cdrom_places
from kvmha.stack.vms.domain.format_image import PACKED_SUFFIXES

_CHECKSUM = re.compile(r"(sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128})\Z", re.IGNORECASE)
_REACHABLE = ("salt://", "http://", "https://", "/")
OURS = ("serial.log", "monitor", "disks.json", "seed.iso", "answers.iso")


@rule("vms[].disks[].file", "vms[].disks[].volume", "vms[].disks[].device")
def disks_have_one_place(spec: ClusterSpec) -> Iterator[Problem]:
    """Require exactly one of ``file``, ``volume`` and ``device`` for each disk."""
    for place, _, disk in _disks(spec):
        keys = [key for key in ("file", "volume", "device") if getattr(disk, key)]
        if len(keys) != 1:
            message = f"sets {' and '.join(keys)}" if keys else "has no file, volume or device"
            yield Problem(
                place, message, "set exactly one of file, volume and device", "DISK_PLACE"
            )


@rule("vms[].disks[].target", "vms[].disks[].bus")
def disk_targets_fit(spec: ClusterSpec) -> Iterator[Problem]:
    """Require each ``target`` to belong to the disk's bus, and to be unique in its VM."""
    for place, vm, disk in _disks(spec):
        if not disk.target:
            continue
        first = next(target_names(disk))
        if not re.fullmatch(f"{first[:-1]}[a-z]+", disk.target):
            message = f"is not a target on the bus {disk.bus}"
            hint = f"use a name such as {first}, or set bus"
        elif [other.target for other in vm.disks].count(disk.target) > 1:
            message, hint = f"{vm.name} has another disk {disk.target}", "remove one of the keys"
        else:
            continue
        yield Problem(f"{place}.target", message, hint, "DISK_TARGET")


@rule(
    "storage.filesystems[].name",
    "storage.filesystems[].type",
    "vms[].disks[].filesystem",
    "vms[].disks[].file",
)
def disks_are_on_shared_filesystems(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a disk with ``filesystem`` to be on OCFS2 or GFS2, under a unique file name."""
    shared = [item.name for item in spec.storage.filesystems if item.is_shared]
    for place, vm, disk in _disks(spec):
        if not disk.filesystem:
            continue
        if disk.filesystem not in shared:
            message, hint = (
                f"{disk.filesystem!r} is not an OCFS2 or GFS2 filesystem",
                known(disk.filesystem, shared),
            )
        elif not disk.file or "/" in disk.file:
            message, hint = "applies only to a file name without a path", "remove this key"
        elif [other.file for other in vm.disks].count(disk.file) > 1:
            message, hint = (
                f"{vm.name} has another disk named {disk.file}",
                "give each file its own name",
            )
        else:
            continue
        yield Problem(f"{place}.filesystem", message, hint, "DISK_FILESYSTEM")


@rule("storage.filesystems[].mount")
def disk_files_stay_inside(spec: ClusterSpec) -> Iterator[Problem]:
    """Keep disk files in the VM's directory or filesystem, and refuse reserved file names."""
    for place, vm, disk in _disks(spec):
        filesystem = spec.filesystem_of(vm)
        mount = f"{filesystem.mount}/" if filesystem else "/"
        inside = disk.file.removeprefix(mount) if disk.file.startswith(mount) else disk.file
        parts = inside.split("/")
        if disk.file and (".." in parts or "" in parts):
            message = "is outside the VM's directory"
            hint = f"use a relative path without '..', or an absolute path under {mount}"
            yield Problem(f"{place}.file", message, hint, "DISK_OUTSIDE")
        elif disk.file in (f"{vm.name}.xml", *OURS):
            message = f"the file name {disk.file} is reserved for kvmha"
            yield Problem(f"{place}.file", message, "for example disk0.raw", "DISK_RESERVED")


@rule("vms[].name", "vms[].filesystem", "storage.filesystems[].mount")
def disk_files_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a separate file for each unshared disk: QEMU allows only one writer."""
    first: dict[str, Source] = {}
    for source in sources(spec):
        if not (source.simple and source.place.endswith(".file")):
            continue
        other = first.setdefault(source.key, source)
        if other is not source and not (other.shared and source.shared):
            message = f"{source.path} is already used by {other.place}"
            hint = "give every disk its own file"
            yield Problem(source.place, message, hint, "DISK_DUPLICATE")


@rule("vms[].disks[].format")
def block_disks_are_raw(spec: ClusterSpec) -> Iterator[Problem]:
    """Require raw format on volumes and devices: qcow2 could outgrow the device."""
    for place, _, disk in _disks(spec):
        if disk.is_block and disk.format == "qcow2":
            message = f"{disk.place} is a block device and must be raw, not {disk.format}"
            hint = "remove format; a qcow2 source is converted to raw"
            yield Problem(f"{place}.format", message, hint, "BLOCK_NOT_RAW")


@rule("vms[].disks[].source")
def disk_sources_are_reachable(spec: ClusterSpec) -> Iterator[Problem]:
    """Require each image source to be ``salt://``, ``http(s)://`` or a path on the node."""
    sources = [(f"{place}.source", disk.source) for place, _, disk in _disks(spec)]
    for i, vm in enumerate(spec.vms):
        for key in ("iso", "kernel", "initrd"):
            sources.append((f"vms[{i}].install.{key}", getattr(vm.install, key)))
    for place, source in sources:
        if source and not source.startswith(_REACHABLE):
            message = "must be a salt:// or http(s):// URL, or an absolute path"
            yield Problem(place, message, "for example salt://images/leap.raw", "DISK_SOURCE")


@rule("vms[].disks[].source")
def disk_sources_are_not_packed(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a source that is named like a packed file. A node also checks the content."""
    for place, _, disk in _disks(spec):
        if disk.source.partition("?")[0].lower().endswith(PACKED_SUFFIXES):
            hint = "unpack it, and name the disk in it; if the disk exists already, remove source"
            yield Problem(f"{place}.source", "is packed, not a disk image", hint, "DISK_SOURCE")


@rule("vms[].disks[].source", "vms[].install.iso")
def checksums_belong_to_a_source(spec: ClusterSpec) -> Iterator[Problem]:
    """Require each checksum to be a full ``sha256:`` or ``sha512:`` digest, with an image."""
    images = [(f"{place}.checksum", disk.checksum, disk.source) for place, _, disk in _disks(spec)]
    images += [
        (f"vms[{i}].install.checksum", vm.install.checksum, vm.install.iso)
        for i, vm in enumerate(spec.vms)
    ]
    for place, checksum, source in images:
        if checksum and not _CHECKSUM.match(checksum):
            message = "is not a valid checksum"
            yield Problem(
                place,
                message,
                "use sha256: followed by 64 hexadecimal digits, or sha512: followed by 128",
                "BAD_CHECKSUM",
            )
        elif checksum and not source:
            message = "there is no image to verify"
            yield Problem(
                place, message, "specify the image, or remove the checksum", "CHECKSUM_ALONE"
            )


@rule("vms[].disks[].source", "vms[].disks[].existing")
def existing_disks_are_not_filled(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse ``existing`` together with ``source``, or with ``file``: files are always kept."""
    for place, _, disk in _disks(spec):
        if disk.existing and disk.file:
            message = "does not apply to files, which are always kept"
            yield Problem(f"{place}.existing", message, "remove existing", "EXISTING_FILE")
        elif disk.existing and disk.source:
            message = "conflicts with source, which would overwrite the existing data"
            yield Problem(
                f"{place}.existing", message, "remove either existing or source", "EXISTING_FILLED"
            )


@rule("vms[].install", "vms[].disks")
def installers_are_complete(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a disk and either ``iso`` or ``kernel`` with ``initrd`` for an installation."""
    for i, vm in enumerate(spec.vms):
        installer, place = vm.install, f"vms[{i}].install"
        if installer.iso and installer.kernel:
            hint = "set either iso, or kernel and initrd"
            yield Problem(place, "sets both iso and kernel", hint, "INSTALL_TWICE")
        elif installer.kernel and not installer.initrd:
            yield Problem(place, "sets kernel without initrd", "set initrd", "INSTALL_INITRD")
        elif not installer.is_wanted and (
            installer.initrd or installer.cmdline or installer.answers
        ):
            hint = "set either iso, or kernel and initrd"
            yield Problem(place, "sets neither iso nor kernel", hint, "INSTALL_NOTHING")
        elif installer.is_wanted and not vm.disks:
            message = f"'{vm.name}' has no disk to install on"
            yield Problem(place, message, "add a disk to disks", "INSTALL_DISKLESS")


@rule("vms[].cdrom")
def cds_are_beside_their_vm(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a CD to be on a filesystem that is mounted wherever its VM runs."""
    for i, vm in enumerate(spec.vms):
        mounts = cdrom_places.mounts(spec, vm) if vm.cdrom else []
        if mounts and not cdrom_places.is_within(vm.cdrom, mounts):
            message = f"{vm.cdrom} is not on a filesystem of '{vm.name}'"
            hint = f"copy the image to {mounts[0]}/iso, and set that path"
            yield Problem(f"vms[{i}].cdrom", message, hint, "CDROM_ELSEWHERE")


def _disks(spec: ClusterSpec) -> Iterator[tuple[str, Vm, Disk]]:
    for i, vm in enumerate(spec.vms):
        for j, disk in enumerate(vm.disks):
            yield f"vms[{i}].disks[{j}]", vm, disk
