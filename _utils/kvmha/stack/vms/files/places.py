"""Finds the current file and format of each disk of a VM.

The format comes from the domain XML, never from a header: a guest can write any to a raw disk.

New files are qcow2 by default, because only that records changes for incremental backups. A
conversion is a move to a name with another suffix. One name thus never stands for two formats, one
write of the XML switches both, and the VM can fail over at any moment.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from posixpath import basename

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.memo import cached_query, derived
from kvmha.core.xml_text import select
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.vms import Vm
from kvmha.model.vms.disks import Disk
from kvmha.stack.disks.disk_sources import path_of, sources
from kvmha.stack.host import homes
from kvmha.stack.vms.domain import desired_cdrom as cdrom
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.cdrom_places import is_within, mounts
from kvmha.stack.vms.domain.desired import parse_stored
from kvmha.stack.vms.domain.desired_disks import driver_type, new_format, stem
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.identity import identified
from kvmha.stack.vms.files import images, vm_disks

MOVING = ".moving.json"
_GUIDE = "see docs/how-to/vm-disks.md#convert-a-disk"


@immutable
class Copy:
    """A pending move or conversion of a disk file, to the path ``new`` in ``format``.

    ``disk`` is its entry in the pillar, and ``stored`` its element in the stored domain XML.
    """

    disk: Disk
    stored: Element
    new: str
    format: str

    @property
    def old(self) -> str:
        """The disk's current file; with snapshots, the base image."""
        return _base(self.stored)

    @property
    def converts(self) -> bool:
        """Whether the format changes."""
        return self.format != overlays.format_of(self.stored)


@cached_query
def as_placed(spec: ClusterSpec, vm: Vm) -> Vm:
    """Return ``vm`` with the current file and format of each disk, in place of the pillar's.

    This keeps a deployment from creating a new file for a disk that has yet to be moved.
    """
    pairs = _pairs(spec, vm, _root(spec, vm))
    return replace(vm, disks=tuple(_placed(spec, vm, disk, stored) for disk, stored in pairs))


def copies(spec: ClusterSpec, vm: Vm) -> Iterator[Copy]:
    """Yield a pending move or conversion for each disk that is not yet at the pillar's path."""
    try:
        root = _root(spec, vm)
    except KvmhaError:  # the VM's own plan reports it, and holds up no other VM
        return
    for disk, stored in _pairs(spec, vm, root):
        if stored is None or not _awaits_copy(spec, vm, disk, stored):
            continue
        form = overlays.format_of(stored)
        if not _has_snapshots(stored) and not driver_type(vm, disk):
            form = disk.format or (form if _keeps_name(disk, stored) else new_format(vm, disk))
        yield Copy(disk, stored, path_of(spec, vm, disk), form)


def refuse_mistakes(spec: ClusterSpec, vm: Vm) -> None:
    """Raise Refused if a file would be opened in the wrong format, or replaced by mistake."""
    root, placed = _root(spec, vm), as_placed(spec, vm)
    refuse_stranded_cd(spec, vm)
    for (disk, stored), now in zip(_pairs(spec, vm, root), placed.disks, strict=True):
        if disk.is_block or now.file != disk.file or driver_type(vm, disk):
            continue
        path = path_of(spec, vm, disk)
        if disk.format not in ("", now.format):
            hint = f"to convert it, also set file: {_name_for(disk.file, disk.format)}; {_GUIDE}"
            raise Refused(f"{vm.name} uses {path} as {now.format}, not {disk.format}", hint=hint)
        if stored is not None and _keeps_name(disk, stored):
            continue
        if not Path(path).exists():
            _refuse_replacing(spec, placed, now, root)
        elif not disk.format and now.format == "raw" and _resembles_qcow2(path):
            hint = "set format: qcow2 for the disk; or format: raw, if a guest has used it so"
            raise Refused(f"{path} exists already, and its format is not known", hint=hint)
        elif now.format == "qcow2" and not _resembles_qcow2(path):
            raise Refused(f"{path} is not a qcow2 image", hint=f"set format: raw; {_GUIDE}")


def refuse_stranded_cd(spec: ClusterSpec, vm: Vm) -> None:
    """Raise Refused if ``vm`` would move away from the filesystem that holds its CD image.

    When its node goes into standby, that filesystem would be unmounted while the VM uses the image.
    """
    path = "" if (root := _root(spec, vm)) is None else cdrom.inserted(vm, root)
    if path and not is_within(path, [spec.folder_of(vm), *mounts(spec, homes.wanted(spec, vm))]):
        raise Refused(
            f"{vm.name} would leave the filesystem of its CD {path}",
            hint=f"first run salt-run kvmha.cdrom {vm.name} eject=True",
        )


def _refuse_replacing(spec: ClusterSpec, vm: Vm, new: Disk, root: Element | None) -> None:
    """Raise Refused if the empty qcow2 disk ``new`` would take the place of an existing raw one.

    That is more likely meant as a conversion, with a wrong file name.
    """
    if root is None or new.format != "qcow2":
        return
    target = identified(spec, vm, root).disks[vm.disks.index(new)].target
    for old, stored in overlays.disks(root).items():
        is_replaced = (overlays.target_of(stored), overlays.format_of(stored)) == (target, "raw")
        if is_replaced and Path(old).exists() and all(old != it.path for it in sources(spec)):
            name = _name_for(old.removeprefix(f"{spec.folder_of(vm)}/"), new.format)
            raise Refused(
                f"{new.file} would replace {old}, without its data",
                hint=f"to convert the disk, set file: {name}; to replace it, first deploy "
                f"{vm.name} with both disks or with neither",
            )


def _name_for(file: str, format: str) -> str:
    return stem(file) if file.endswith(f".{format}") else f"{stem(file)}.{format}"


@cached_query
def read_xml(path: str) -> str | None:
    """Return the text of the domain XML at ``path``, or None."""
    return files.read(path)


def _root(spec: ClusterSpec, vm: Vm) -> Element | None:
    return parse_stored(spec, vm, text) if (text := read_xml(xml_path(spec, vm))) else None


@derived
def _pairs(spec: ClusterSpec, vm: Vm, root: Element | None) -> list[tuple[Disk, Element | None]]:
    """Pair each disk of the pillar with its XML element, or None.

    The element's file may be on another filesystem, or have another suffix.
    """
    named = [] if root is None else select(root, "devices/disk[source/@file]")
    free = {_base(stored): stored for stored in named}
    found = {disk: free.pop(path_of(spec, vm, disk), None) for disk in vm.disks}
    for key in (str, stem):
        for disk in (disk for disk in vm.disks if disk.file and found[disk] is None):
            ends = key(path_of(spec, vm, disk)), key(f"/{vm.name}/{disk.file}")
            alike = {path for path in free if key(path).endswith(ends)}
            if alike and (unclaimed := alike - {source.path for source in sources(spec)}):
                found[disk] = free.pop(min(unclaimed))
    return [(disk, found[disk]) for disk in vm.disks]


def _placed(spec: ClusterSpec, vm: Vm, disk: Disk, stored: Element | None) -> Disk:
    path = path_of(spec, vm, disk)
    if disk.is_block:
        return replace(disk, format="raw")
    if stored is not None and _awaits_copy(spec, vm, disk, stored):
        return replace(disk, file=_base(stored), filesystem="", format=_format(disk, stored))
    if stored is not None and _keeps_name(disk, stored):
        form = _format(disk, stored)
        is_corrected = disk.format == "raw" != form and not _resembles_qcow2(path)
        return disk if is_corrected else replace(disk, format=form)
    if disk.format or driver_type(vm, disk) or not Path(path).exists():
        return replace(disk, format=new_format(vm, disk))
    return replace(disk, format=vm_disks.made_as(spec, vm, path))


def _format(disk: Disk, stored: Element) -> str:
    """Return the format of the disk's base image, as given in its XML element ``stored``.

    With snapshots, the XML gives only the format of the top overlay. The result is then the
    pillar's format, or else raw. This fallback is never used to open a file.
    """
    return (disk.format or "raw") if _has_snapshots(stored) else overlays.format_of(stored)


def _awaits_copy(spec: ClusterSpec, vm: Vm, disk: Disk, stored: Element) -> bool:
    """Return True if the disk must still be copied to the pillar's path.

    That is not so if somebody has moved the file by hand.
    """
    old, new, record = _base(stored), path_of(spec, vm, disk), f"{spec.folder_of(vm)}/{MOVING}"
    return old != new and (Path(old).exists() or not Path(new).exists() or Path(record).exists())


def _resembles_qcow2(path: str) -> bool:
    image = images.inspect(path)
    return image is not None and image.format == "qcow2"


def _base(stored: Element) -> str:
    return overlays.base_of(overlays.file_of(stored))


def _has_snapshots(stored: Element) -> bool:
    return bool(overlays.layer_of(overlays.file_of(stored)))


def _keeps_name(disk: Disk, stored: Element) -> bool:
    return basename(_base(stored)) == basename(disk.file)
