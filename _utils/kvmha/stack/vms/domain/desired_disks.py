"""Builds the disks in a VM's domain XML, and plans the work on its volumes, devices and seed.

``disks.json``, beside the domain XML, records which volumes and devices were begun and finished.
Unlike a file, a device cannot be written under a temporary name first.
"""

from __future__ import annotations

import hashlib
import json
import re
import string
from collections.abc import Mapping
from dataclasses import field
from typing import Any

from kvmha.core import consent, values
from kvmha.core.consent import Objection, Signature, Stamp
from kvmha.core.errors import KvmhaError, Problem
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change
from kvmha.core.xml_text import select
from kvmha.model.cluster import ClusterSpec
from kvmha.model.domain.disks import DomainDisk
from kvmha.model.vms import Vm
from kvmha.model.vms.disks import Disk
from kvmha.stack.disks import disk_sources
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.merge import owned

SEED, ANSWERS = "seed.iso", "answers.iso"
STARTED, FILLED, FINISHED = "started", "filled", "finished"
INSTALL = "install"  # ends the address of an unattended installation
_POLICY = {"error_policy": "stop", "rerror_policy": "report"}
_DRIVER = "devices/disk[target/@dev=$target]/driver"
# Targets for media: from the end of the first SATA controller, and far behind any virtio disk.
_TARGETS = {
    "sata": [f"sd{letter}" for letter in "fedcbaghijklmnopqrstuvwxyz"],
    "virtio": [f"vdz{letter}" for letter in reversed(string.ascii_lowercase)],
}


@immutable
class Block:
    """The observed state of a volume or device: size, signatures, and kvmha's progress in writing.

    A volume that is not active on this host has size 0, and nothing else is known of it. ``stamp``
    identifies the current content. A user's consent to overwrite the disk is valid only for that
    content.
    """

    size: int = 0
    signatures: tuple[Signature, ...] = ()
    record: str = ""
    stamp: Stamp = field(default=consent.unstamped, repr=False, compare=False)


@immutable
class ObservedDisks:
    """The observed state of a VM's volumes, devices, cloud-init seed and installation.

    ``blocks`` is keyed by ``Disk.place``. ``seed`` and ``wanted_seed`` are digests of the current
    and the desired seed, empty for none. They are never shown, as they would allow guessing the
    passwords in a seed. ``install`` is the installer's recorded progress.
    """

    blocks: Mapping[str, Block] = field(default_factory=dict)
    seed: str = field(default="", repr=False)
    wanted_seed: str = field(default="", repr=False)
    install: str = ""

    @property
    def lacks_seed(self) -> bool:
        """Whether the seed is missing or outdated. ``actions.seeds`` removes unneeded ones."""
        return self.wanted_seed not in ("", self.seed)


def file_disks(vm: Vm) -> list[Disk]:
    """Return the disks of ``vm`` that are files."""
    return [disk for disk in vm.disks if not disk.is_block]


def block_disks(vm: Vm) -> list[Disk]:
    """Return the disks of ``vm`` that are volumes or devices."""
    return [disk for disk in vm.disks if disk.is_block]


def new_format(vm: Vm, disk: Disk) -> str:
    """Return the format that ``disk`` is created in. libvirt lets guests share only raw files."""
    is_shared = any(map(disk_sources.is_shared, _settings(vm, disk)))
    is_raw = disk.is_block or is_shared or disk.file.endswith((".raw", ".img"))
    return disk.format or driver_type(vm, disk) or ("raw" if is_raw else "qcow2")


def driver_type(vm: Vm, disk: Disk) -> str:
    """Return the image format that the pillar key ``domain`` sets for ``disk``, if any."""
    return next((str(entry.driver.get("type", "")) for entry in _settings(vm, disk)), "")


def _settings(vm: Vm, disk: Disk) -> list[DomainDisk]:
    entries = vm.domain.devices.disks if vm.domain and vm.domain.devices else ()
    return [it for it in entries if (disk, str(it.target.get("dev"))) in disk_sources.targets(vm)]


def stem(path: str) -> str:
    """Return ``path`` without its format suffix (``.raw``, ``.img`` or ``.qcow2``)."""
    return re.sub(r"\.(raw|img|qcow2)\Z", "", path)


def unwritten(vm: Vm, observed: ObservedDisks) -> list[Disk]:
    """Return the volumes and devices of ``vm`` that are still to be written."""
    return [
        disk
        for disk in block_disks(vm)
        if not disk.existing and observed.blocks.get(disk.place, Block()).record != FINISHED
    ]


def seed_path(spec: ClusterSpec, vm: Vm) -> str:
    """Return the path of the seed of ``vm``."""
    return f"{spec.folder_of(vm)}/{SEED}"


def seed_drives(root: Any, spec: ClusterSpec, vm: Vm) -> list[Any]:
    """Return the disks and CD-ROMs of the domain ``root`` that hold the seed of ``vm``."""
    return list(select(root, "devices/disk[source/@file=$path]", path=seed_path(spec, vm)))


def seed_texts(vm: Vm) -> dict[str, str]:
    """Return the files of the cloud-init NoCloud seed, as set in the pillar; empty without one.

    Source: cloud-init's documentation of the NoCloud datasource: ``user-data`` and ``meta-data``
    are required, ``network-config`` is optional.
    """
    seed = vm.seed
    if not (seed.user_data or seed.meta_data or seed.network_config):
        return {}
    meta = seed.meta_data or f"instance-id: {vm.first_name}\nlocal-hostname: {vm.first_name}\n"
    texts = {"user-data": seed.user_data or "#cloud-config\n", "meta-data": meta}
    return texts | ({"network-config": seed.network_config} if seed.network_config else {})


def digest(texts: Mapping[str, str]) -> str:
    """Return the SHA-256 of the files of a seed, empty when there are none."""
    if not texts:
        return ""
    return hashlib.sha256(json.dumps(dict(texts), sort_keys=True).encode()).hexdigest()


def add(devices: Any, spec: ClusterSpec, vm: Vm, stored: Any = None) -> None:
    """Add the disks and read-only media of ``vm`` to the XML element ``devices``.

    ``stored`` is the VM's existing domain XML, if any. A disk file without a format in the pillar
    keeps the format that it has there. The cloud-init seed and the driver CD keep their target
    names.
    """
    kept = [] if stored is None else select(stored, "devices/disk[source/@file]")
    formats = {overlays.target_of(element): overlays.format_of(element) for element in kept}
    for disk, target in disk_sources.targets(vm):
        kind, source = ("block", "dev") if disk.is_block else ("file", "file")
        element = domain.add(devices, "disk", type=kind, device="disk")
        form = disk.format or (disk.file and formats.get(target)) or new_format(vm, disk)
        policy = _error_policy(vm, disk, target, stored)
        # The page cache of one node must never hold what another one has to read.
        domain.add(element, "driver", name="qemu", type=form, cache="none", **policy)
        domain.add(element, "source", **{source: disk_sources.path_of(spec, vm, disk)})
        domain.add(element, "target", dev=target, bus=disk.bus)
    if any(disk.bus == "scsi" for disk in vm.disks):
        domain.add(devices, "controller", type="scsi", index="0", model="virtio-scsi")
    had = {} if stored is None else domain.disk_files(stored)
    if seed_texts(vm):
        add_medium(devices, seed_path(spec, vm), had, _seed_bus(spec, vm, stored))
    if vm.driver_disk:  # the VM starts without it
        had |= dict.fromkeys(_driver_drives(spec, vm, stored), vm.driver_disk)
        add_medium(devices, vm.driver_disk, had).find("source").set("startupPolicy", "optional")


def _error_policy(vm: Vm, disk: Disk, target: str, stored: Any) -> dict[str, str]:
    """Return the driver attributes that pause the guest on a write error, so no write is lost.

    The resource agent resumes the paused guest. Errors in reading are still passed to the guest,
    because a bad sector must not pause it indefinitely. The result is empty for a disk that several
    guests share, so they see all its errors. It is also empty if the pillar or an administrator has
    set an error policy.
    """
    entries = _settings(vm, disk)
    if any(disk_sources.is_shared(it) or "error_policy" in it.driver for it in entries):
        return {}
    drivers = [] if stored is None else select(stored, _DRIVER, target=target)
    for key in (key for driver in drivers for key in _POLICY if key in driver.attrib):
        if f"disk[{target}].driver@{key}" not in owned(stored):
            return {}
    return _POLICY


def _driver_drives(spec: ClusterSpec, vm: Vm, stored: Any) -> list[str]:
    """Return the CD drives that hold a former ``driver_disk``, so the new image can reuse one."""
    if stored is None:
        return []
    entries = vm.domain.devices.disks if vm.domain and vm.domain.devices else ()
    named = {entry.target.get("dev") for entry in entries if entry.source}
    drives = "devices/disk[@device='cdrom'][not(alias)][source/@file != $seed]"
    files = {
        target: overlays.file_of(drive)
        for drive in select(stored, drives, seed=seed_path(spec, vm))
        if (target := overlays.target_of(drive)) not in named and f"disk[{target}]" in owned(stored)
    }
    return [] if vm.driver_disk in files.values() else list(files)


def _seed_bus(spec: ClusterSpec, vm: Vm, stored: Any) -> str:
    """Return the bus for the seed: its current one, or else virtio or SATA.

    Cloud kernels have no driver for SATA, so virtio is the default. A guest that boots from SATA or
    IDE gets SATA, as it may have no driver for virtio.
    """
    for drive in [] if stored is None else seed_drives(stored, spec, vm):
        return "sata" if drive.get("device") == "cdrom" else "virtio"
    return "sata" if vm.disks and vm.disks[0].bus in ("sata", "ide") else "virtio"


def put_seed_last(root: Any, spec: ClusterSpec, vm: Vm) -> None:
    """Put a virtio seed behind all other disks of ``root``: libvirt boots the first one."""
    for drive in seed_drives(root, spec, vm):
        later = select(
            drive, "self::*[@device='disk']/following-sibling::disk[not(@device='cdrom')]"
        )
        if later and seed_texts(vm):
            later[-1].addnext(drive)


def add_medium(
    devices: Any, path: str, had: Mapping[str, str] | None = None, bus: str = "sata"
) -> Any:
    """Add the image ``path`` as a CD-ROM, or on virtio as a disk; return the new element.

    ``had`` maps the existing targets to their files, so that a medium keeps its target. The medium
    is read-only, so it takes no lease, and libvirt lets it migrate with any cache mode.
    """
    used = {target.get("dev") for target in devices.iterfind("disk/target")}
    free = [name for name in _TARGETS[bus] if name not in used]
    files = had or {}
    target = min(free, key=lambda name: (files.get(name) != path, name in files))
    element = domain.add(devices, "disk", type="file", device="cdrom" if bus == "sata" else "disk")
    domain.add(element, "driver", name="qemu", type="raw")
    domain.add(element, "source", file=path)
    domain.add(element, "target", dev=target, bus=bus)
    domain.add(element, "readonly")
    return element


def changes(
    spec: ClusterSpec, vm: Vm, observed: ObservedDisks, notes: list[str], *, files: bool
) -> list[Change]:
    """Plan the changes to the volumes, devices and seed of ``vm``, and its installation.

    ``files`` is True if any image file of the VM exists. Raises Refused if a device holds data that
    the user has not consented to overwrite. Raises KvmhaError if a device is too small.
    """
    refused: list[Objection | None] = []
    planned = []
    for disk in block_disks(vm):
        block = observed.blocks.get(disk.place, Block())
        if block.record != FINISHED:
            planned += _block_change(spec, vm, disk, block, notes=notes, refused=refused)
    consent.refuse(refused)
    if installs(vm, observed, files=files):
        medium = vm.install.iso or vm.install.kernel
        limit = values.duration(vm.install.timeout)
        key, text = INSTALL, f"install from {medium}, timeout {limit}"
        if vm.install.is_by_hand:
            key, text = "cdrom", f"insert {medium}, for an installation by hand"
        planned.append(Change(Action.RUN, f"domain:{vm.name}:{key}", None, text))
    elif vm.install.is_wanted and observed.install != FINISHED:
        notes.append(f"{vm.name}: installation skipped because its disks already exist")
    if observed.lacks_seed:
        old = "a seed" if observed.seed else None
        planned.append(Change.between(f"domain:{vm.name}:seed", old, "a new seed"))
    elif observed.seed and not observed.wanted_seed:
        notes.append(f"{seed_path(spec, vm)} is not needed: the node that runs the VM deletes it")
    return planned


def advice(vm: Vm, observed: ObservedDisks) -> list[str]:
    """Return a note if the seed is replaced. The former ``instance-id`` is not recorded."""
    if not (observed.seed and observed.lacks_seed):
        return []
    text = "after its first boot, cloud-init applies a changed seed only if instance-id is new"
    hint = (
        "make the change in the guest, or set a new instance-id in seed.meta_data, which also "
        "renews the SSH host keys and repeats runcmd"
    )
    return [Problem(vm.name, text, hint).text()]


def installs(vm: Vm, observed: ObservedDisks, *, files: bool) -> bool:
    """Return True if the installer must run: all disks are new, or its run was interrupted."""
    known = files or any(
        observed.blocks.get(disk.place, Block()).record == FINISHED for disk in block_disks(vm)
    )
    taken = any(disk.existing for disk in vm.disks)  # perhaps after an interrupted installation
    if not vm.install.is_wanted or observed.install == FINISHED or taken:
        return False
    return observed.install == STARTED or not known


def _block_change(
    spec: ClusterSpec,
    vm: Vm,
    disk: Disk,
    block: Block,
    *,
    notes: list[str],
    refused: list[Objection | None],
) -> list[Change]:
    path = disk_sources.path_of(spec, vm, disk)
    kind = "volume" if disk.volume else "device"
    address = f"domain:{vm.name}:{kind}[{disk.place}]"
    if block.size and block.size < disk.size:
        have, want = values.size(block.size), values.size(disk.size)
        raise KvmhaError(
            f"{path} has {have}, expected at least {want}",
            hint=f"check that the pillar names the right {kind} and size",
        )
    if disk.existing:
        if disk.volume and not block.size:
            notes.append(f"{path} is not active here and is used unchecked")
        return []
    if not block.size:
        notes.append(f"{path} is not visible here yet; it will be checked for data before writing")
    signatures = block.signatures
    if block.record in (STARTED, FILLED):
        notes.append(f"{path}: an earlier run was interrupted; starting over")
    reason = (
        f"{path} contains {consent.described(signatures)} (set existing: true to keep the data)"
    )
    refused.append(consent.foreign(path, signatures, spec.consent.overwrite, block.stamp, reason))
    description = f"from {disk.source}" if disk.source else "empty"
    old = consent.described(signatures) or None
    return [Change.between(address, old, description, consent.cost(signatures))]
