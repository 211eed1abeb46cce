"""Reading and checking a VM that is imported. qemu-img gets only open files that were checked."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import PurePath
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.values import MIB, rounded_up
from kvmha.operations.vm_import import format_ovf, format_vmdk, format_vmx
from kvmha.operations.vm_import.format_vmdk import FLAT, Extent
from kvmha.operations.vm_import.machine import Machine, SourceDisk, outside
from kvmha.operations.vm_import.system_package import COPY_AGAIN, Member, Package
from kvmha.vms.format_image import HEADER, identify
from kvmha.vms.system_images import Readable

_SMALL = 16 * MIB  # a preview verifies files up to this size


@dataclass
class Source:
    """The VM with the sizes of its disks, and ``images`` for those that can be read.

    ``unverified`` are the large files in the manifest, with their checksums.
    """

    machine: Machine
    images: dict[SourceDisk, Readable] = field(default_factory=dict)
    unverified: list[tuple[Member, str]] = field(default_factory=list)


def read(package: Package) -> Source:
    """Return the VM in ``package``, with all obstacles that its files have."""
    is_vmx = package.main.lower().endswith(".vmx")
    parse = format_vmx.parse if is_vmx else format_ovf.parse
    machine = parse(package.member(package.main).whole(), package.main)
    source, disks = Source(machine), []
    obstacles = [*package.obstacles, *machine.obstacles]
    if lock := package.find(f"{package.main}.lck"):
        hint = f"shut it down and close it in VMware; in a copy made after that, delete {lock}"
        obstacles.append(f"VMware has locked the VM, so it may be running (hint: {hint})")
    for disk in machine.disks:
        sized = disk
        if disk.file and not outside(package.main, disk.file):
            with noting(obstacles):
                size, image = _image(package, package.member(disk.file))
                sized = replace(disk, size=size)
                source.images[sized] = image
        disks.append(sized)
    if not is_vmx:
        with noting(obstacles):
            source.unverified = list(_check_manifest(package, obstacles))
    source.machine = replace(machine, disks=tuple(disks), obstacles=tuple(obstacles))
    return source


@contextmanager
def noting(obstacles: list[str]) -> Iterator[None]:
    """Add an error of the block to ``obstacles``, and go on."""
    try:
        yield
    except KvmhaError as error:
        obstacles += str(error).splitlines()


def _check_manifest(package: Package, obstacles: list[str]) -> Iterator[tuple[Member, str]]:
    """Verify the small files, and yield the large ones."""
    is_archive = package.main != package.path.name
    own = package.find(f"{PurePath(package.main).stem}.mf")
    for manifest in package.names:
        if manifest != own and not (is_archive and manifest.lower().endswith(".mf")):
            continue
        for name, checksum in format_ovf.checksums(package.member(manifest).whole(), manifest):
            with noting(obstacles):
                _refuse(outside(manifest, name))
                member = package.member(name)
                if member.length > _SMALL:
                    yield member, checksum
                else:
                    member.verify(checksum)


def _image(package: Package, member: Member) -> tuple[int, Readable]:
    """Return the size of the disk ``member``, and how qemu-img reads it."""
    head = member.read(0, HEADER)
    image = identify(head, member.length)
    if format_vmdk.header(head):
        return _sparse_size(member), _readable("vmdk", member)
    if image.refers:
        raise KvmhaError(f"{member.name} refers to {image.refers} outside itself", hint=COPY_AGAIN)
    if image.format == "qcow2" or (
        image.format == "raw" and member.name.lower().endswith((".raw", ".img"))
    ):
        return rounded_up(image.size), _readable(image.format, member)
    descriptor = format_vmdk.descriptor(member.read(0, MIB), member.name)
    _refuse(list(descriptor.obstacles))
    if member.length > MIB or not descriptor.extents:
        hint = "export the VM with VMDK disks; of a flat VMDK, name the small descriptor file"
        raise KvmhaError(f"{member.name} is not a VMDK, qcow2 or raw disk", hint=hint)
    return sum(e.size for e in descriptor.extents), _joined(package, member, descriptor.extents)


def _sparse_size(member: Member) -> int:
    """Return the size of a sparse VMDK file that stands alone; raise KvmhaError for any other."""
    header = format_vmdk.header(member.read(0, HEADER))
    if not header:
        raise KvmhaError(f"{member.name} is not a sparse VMDK file", hint=COPY_AGAIN)
    if header.descriptor_offset:
        embedded = member.read(header.descriptor_offset, min(header.descriptor_length, MIB))
        _refuse(list(format_vmdk.descriptor(embedded, member.name).obstacles))
    return header.size


def _joined(package: Package, disk: Member, extents: tuple[Extent, ...]) -> Readable:
    """Return a disk of several files, through a descriptor of our own that names the open ones."""
    obstacles: list[str] = []
    checked, descriptors = [], set()
    for extent in extents:
        with noting(obstacles):
            member = package.member(extent.file)
            has = member.length - extent.offset if extent.kind == FLAT else _sparse_size(member)
            if has < extent.size:
                text = f"{member.name} is shorter than {disk.name} specifies"
                raise KvmhaError(text, hint=COPY_AGAIN)
            if member.offset and extent.kind != FLAT:
                hint = "unpack the archive, and name its .ovf file"
                raise KvmhaError(f"{disk.name} is split into sparse files", hint=hint)
            checked.append(replace(extent, file=member.path, offset=member.offset + extent.offset))
            descriptors.add(member.descriptor)
    _refuse(obstacles)
    stream = package.stack.enter_context(tempfile.TemporaryFile())  # noqa: SIM115 - by the stack
    length = stream.write(format_vmdk.render(checked).encode())
    stream.flush()
    image = _readable("vmdk", Member(disk.name, stream.fileno(), 0, length))
    return replace(image, descriptors=(*image.descriptors, *descriptors))


def _readable(driver: str, member: Member) -> Readable:
    file: dict[str, Any] = {"driver": "file", "filename": member.path}
    if member.offset:
        size = rounded_up(member.length)  # tar pads with zeros
        file = {"driver": "raw", "offset": member.offset, "size": size, "file": file}
    options = {"driver": driver, "file": file, **({} if driver == "raw" else {"backing": None})}
    return Readable(options, (member.descriptor,), f"this is the disk {member.name}")


def _refuse(obstacles: list[str]) -> None:
    if obstacles:
        raise KvmhaError("\n".join(obstacles))
