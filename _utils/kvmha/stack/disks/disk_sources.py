"""What the disks of virtual machines stand on, however the pillar says it.

``vms[].disks[]``, ``vms[].domain.devices.disks[]``, raw XML in ``domain``, volumes of libvirt's
pools and shared folders: rules and hosts judge them all by this one list.
"""

from __future__ import annotations

import itertools
import posixpath
import re
import string
from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.model.cluster import ClusterSpec
from kvmha.model.domain import Domain
from kvmha.model.domain.disks import DiskSource, DomainDisk
from kvmha.model.schema.fields import fields_of
from kvmha.model.schema.xml_codec import fragment
from kvmha.model.vms import Vm
from kvmha.model.vms.disks import Disk
from kvmha.model.volumes import pool_volumes

_MEDIA = ("cdrom", "floppy")
_PREFIX = {"virtio": "vd", "scsi": "sd", "sata": "sd", "ide": "hd"}
# The names that udev and multipath make of a disk's WWID, which is of the type NAA.
_WWID = re.compile(
    r"/dev/disk/by-id/(?:scsi-3|wwn-0x|dm-uuid-mpath-3)(?P<naa>[0-9a-f]{16,32})(?P<part>-part\d+)?\Z"
)
_MAPPED = re.compile(r"/dev/mapper/(?P<group>(?:[^/-]|--)+)-(?P<volume>(?:[^/-]|--)+)\Z")


@immutable
class Source:
    """What one disk, or shared folder, of VM ``vm`` stands on.

    ``path`` is that of a device, file or folder, or a name that is no path (``rbd:vms/web1``);
    ``key`` is equal for all paths that lead to the same, as far as they tell it themselves.
    ``shared`` tells that others may use it too: it is ``readonly`` or ``shareable``, or a CD.
    ``simple`` is one of ``vms[].disks[]``.
    """

    place: str
    vm: str
    path: str
    key: str
    shared: bool = False
    simple: bool = False
    folder: bool = False


def path_of(spec: ClusterSpec, vm: Vm, disk: Disk) -> str:
    """Return the path of ``disk``, one of ``vms[].disks[]``, on a node."""
    if disk.volume:
        return f"/dev/{disk.volume}"
    if disk.device or disk.file.startswith("/"):
        return disk.device or disk.file
    for filesystem in spec.storage.filesystems:
        if filesystem.name == disk.filesystem:
            return f"{filesystem.mount}/{vm.name}/{disk.file}"
    return f"{spec.folder_of(vm)}/{disk.file}"


def device_sizes(spec: ClusterSpec) -> dict[str, int]:
    """Return the least size of each device that is a VM's disk, in bytes."""
    return {disk.device: disk.size for vm in spec.vms for disk in vm.disks if disk.device}


def targets(vm: Vm) -> Iterator[tuple[Disk, str]]:
    """Yield each of ``vms[].disks[]`` with its ``target``, or the one that a new VM gives it."""
    used = {disk.target for disk in vm.disks}
    for disk in vm.disks:
        target = disk.target or next(name for name in target_names(disk) if name not in used)
        used.add(target)
        yield disk, target


def target_names(disk: Disk) -> Iterator[str]:
    """Yield the targets on the bus of ``disk``: vda to vdz, vdaa and so on."""
    prefix = _PREFIX.get(disk.bus, disk.bus)  # a bus that is none has a mistake of its own
    for length in itertools.count(1):
        for letters in itertools.product(string.ascii_lowercase, repeat=length):
            yield prefix + "".join(letters)


def key(spec: ClusterSpec, path: str) -> str:
    """Return what is equal for two names of one disk, as far as the names tell it.

    ``scsi-3600...``, ``wwn-0x600...`` and ``dm-uuid-mpath-3600...`` are one disk, and so is an
    alias of ``storage.multipath``; ``/dev/mapper/vg-lv`` is the volume ``/dev/vg/lv``.
    """
    path = posixpath.normpath(path) if path.startswith("/") else path
    for alias in spec.storage.multipath.aliases:
        if alias.name and path == f"/dev/mapper/{alias.name}":
            return f"wwid {alias.wwid}"
    if match := _WWID.match(path):
        return f"wwid 3{match['naa']}{match['part'] or ''}"
    if match := _MAPPED.match(path):
        return "/dev/{}/{}".format(*(name.replace("--", "-") for name in match.groups()))
    return path


def sources(spec: ClusterSpec) -> Iterator[Source]:
    """Yield what every disk of every VM stands on, in the order of the pillar."""
    for index, vm in enumerate(spec.vms):
        place = f"vms[{index}]"
        devices = vm.domain.devices if vm.domain else None
        by_target = {entry.target.get("dev"): entry for entry in (devices.disks if devices else ())}
        for j, (disk, target) in enumerate(targets(vm)):
            if disk.place and (disk.is_block or spec.filesystem_of(vm)):
                field = "file" if disk.file else "volume" if disk.volume else "device"
                path = path_of(spec, vm, disk)
                where = f"{place}.disks[{j}].{field}"
                shared = target in by_target and is_shared(by_target[target])
                yield Source(where, vm.name, path, key(spec, path), shared=shared, simple=True)
        if vm.domain is not None:
            yield from _of_domain(spec, vm, vm.domain, f"{place}.domain")


def domain_devices(spec: ClusterSpec, vm: Vm) -> list[Source]:
    """Return the block devices that ``domain`` gives to ``vm`` alone, as an adopted VM has them."""
    found = _of_domain(spec, vm, vm.domain, "") if vm.domain else ()
    return [item for item in found if item.path.startswith("/dev/") and not item.shared]


def _of_domain(spec: ClusterSpec, vm: Vm, domain: Domain, place: str) -> Iterator[Source]:
    devices = domain.devices
    for i, disk in enumerate(devices.disks if devices else ()):
        where = f"{place}.devices.disks[{i}].source"
        shared = is_shared(disk)
        for attribute, path in _paths(spec, disk.source):
            yield Source(f"{where}.{attribute}", vm.name, path, key(spec, path), shared=shared)
    for i, filesystem in enumerate(devices.filesystems if devices else ()):
        path = str(filesystem.source.get("dir", ""))
        if path:
            where = f"{place}.devices.filesystems[{i}].source.dir"
            yield Source(
                where, vm.name, path, key(spec, path), shared=filesystem.readonly, folder=True
            )
    for where, text, holder in _raw(domain, place):
        yield from _of_xml(spec, vm, where, text, holder)


def is_shared(disk: DomainDisk) -> bool:
    """Return True if other VMs may use ``disk`` too."""
    return disk.readonly or disk.shareable or disk.device in _MEDIA


def _paths(spec: ClusterSpec, source: DiskSource | None) -> Iterator[tuple[str, str]]:
    if source is None:
        return
    attributes = {attribute: getattr(source, attribute) for attribute in ("file", "dev", "dir")}
    yield from _named(spec, attributes | {"pool": source.pool, "volume": source.volume})
    if source.protocol and source.name:
        yield "name", f"{source.protocol}:{source.name}"


def paths_in(spec: ClusterSpec, attributes: Mapping[str, str]) -> Iterator[str]:
    """Yield the path of a disk whose ``<source>`` has ``attributes``, as ``Source`` has it."""
    yield from (path for _, path in _named(spec, dict(attributes)))
    if "protocol" in attributes and "name" in attributes:
        yield f"{attributes['protocol']}:{attributes['name']}"


def _named(spec: ClusterSpec, attributes: dict[str, Any]) -> Iterator[tuple[str, str]]:
    for attribute in ("file", "dev", "dir"):
        if attributes.get(attribute):
            yield attribute, attributes[attribute]
    pool, volume = attributes.get("pool"), attributes.get("volume")
    if pool and volume:
        paths = {(p.name, v.name): p.path_of(v) for p, v in pool_volumes(spec)}
        targets = {storage_pool.name: storage_pool.target for storage_pool in spec.libvirt.pools}
        path = paths.get((pool, volume)) or f"{targets.get(pool, f'pool {pool}')}/{volume}"
        yield "volume", path


def _raw(item: Any, place: str) -> Iterator[tuple[str, str, Any]]:
    """Yield the raw elements of an object and of all below it: place, text, and what holds it."""
    cls: Any = type(item)
    for name, meta in fields_of(cls):
        value = getattr(item, name)
        if meta.kind == "object" and value is not None:
            listed = enumerate(value) if meta.many else ()
            children = [(f"{place}.{name}[{i}]", child) for i, child in listed]
            for where, child in children if meta.many else [(f"{place}.{name}", value)]:
                yield from _raw(child, where)
        elif meta.xml == "*":
            yield from ((f"{place}.{name}[{i}]", text, item) for i, text in enumerate(value))


def _of_xml(spec: ClusterSpec, vm: Vm, place: str, text: str, holder: Any) -> Iterator[Source]:
    """Yield the sources that raw XML names: that of a disk, or a whole one."""
    try:
        root = fragment(text)
    except KvmhaError:  # another rule tells it
        return
    disks = [root] if root.tag == "disk" else list(root.iter("disk"))
    if root.tag == "source" and isinstance(holder, DomainDisk):
        disks = [fragment("<disk/>")]
        disks[0].append(root)
    for disk in disks:
        removable = disk.get("device") in _MEDIA
        shared = removable or any(disk.find(tag) is not None for tag in ("readonly", "shareable"))
        for source in disk.iter("source"):
            for _, path in _named(spec, dict(source.attrib)):
                yield Source(place, vm.name, path, key(spec, path), shared=shared)
