"""Reading and checking a VM that is imported. qemu-img gets only open files that were checked."""

from __future__ import annotations

import re
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import PurePath
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.core.values import MIB, rounded_size, rounded_up
from kvmha.operations.vm.importing import format_ovf, format_vmdk, format_vmx
from kvmha.operations.vm.importing.format_vmdk import FLAT, Extent
from kvmha.operations.vm.importing.machine import Machine, SourceDisk, outside
from kvmha.operations.vm.importing.package import COPY_AGAIN, READING, Member, Package
from kvmha.stack.vms.domain.format_image import HEADER, Read, identify, is_whole_qcow2, require_disk
from kvmha.stack.vms.files.images import Readable, measure

_SMALL = 16 * MIB  # a preview verifies files up to this size
_DISK = re.compile(r"(?i)[^.].*\.vmdk")
_PART = re.compile(r"(?i)-(flat|ctk|[sf][0-9]{3,})\.vmdk")


@immutable
class Image:
    """A disk of ``size`` bytes. ``sparse`` are its files with tables, which ``is_whole`` checks."""

    size: int
    readable: Readable
    sparse: tuple[Member, ...] = ()
    is_whole: Callable[[Read, int], bool] = format_vmdk.is_whole


@dataclass
class Source:
    """The VM as its descriptor states it; the disks that can be read; and the files' checksums."""

    machine: Machine
    images: dict[str, Image] = field(default_factory=dict)
    checksums: list[tuple[Member, str]] = field(default_factory=list)

    @property
    def large(self) -> list[tuple[Member, str]]:
        """The checksums that a preview leaves to the run."""
        return [pair for pair in self.checksums if pair[0].length > _SMALL]


@immutable
class Findings:
    """The VM with all obstacles, and the bytes that the copy of each of its files ``needs``."""

    machine: Machine
    stamp: str
    needs: dict[str, int]
    unverified: tuple[str, ...]


def examine(runner: Runner, package: Package) -> Findings:
    """Check all of ``package`` but the data of large files."""
    source = read(package)
    machine, disks, needs = source.machine, [], {}
    obstacles, left_out = list(machine.obstacles), [*machine.left_out, *_unused(package)]
    for disk in machine.disks:
        image = source.images.get(disk.file)
        disks.append(replace(disk, size=image.size) if image else disk)
        if not image:
            continue
        with noting(obstacles):
            _refuse_cut(package, image)
            member = package.member(disk.file)
            if member not in dict(source.checksums):  # vendors often state wrong sizes
                _refuse_short(package.main, member, disk, image)
            needs[disk.file] = measure(
                runner, image.readable, lambda: package.advance(READING, 0, 0)
            )
            if disk.size > image.size + MIB:
                left_out.append(f"the larger capacity of {disk.place} ({rounded_size(disk.size)})")
    for member, checksum in source.checksums:
        if member.length <= _SMALL:
            with noting(obstacles):
                member.verify(checksum, package.advance)
    machine = replace(
        machine,
        name=machine.name or package.path.stem,
        disks=tuple(disks),
        left_out=tuple(left_out),
        obstacles=tuple(obstacles),
    )
    return Findings(machine, package.stamp(), needs, tuple(it.name for it, _ in source.large))


def read(package: Package) -> Source:
    """Open the files of the VM in ``package``, and read their descriptors and headers."""
    is_vmx = package.main.lower().endswith(".vmx")
    parse = format_vmx.parse if is_vmx else format_ovf.parse
    machine = parse(package.member(package.main).whole(), package.main)
    source, obstacles = Source(machine), [*package.obstacles, *machine.obstacles]
    if lock := package.find(f"{package.main}.lck"):
        hint = f"shut it down and close it in VMware; in a copy made after that, delete {lock}"
        obstacles.append(f"VMware has locked the VM, so it may be running (hint: {hint})")
    for disk in machine.disks:
        if disk.file and not outside(package.main, disk.file):
            with noting(obstacles):
                source.images[disk.file] = _image(package, package.member(disk.file))
    if not is_vmx:
        with noting(obstacles):
            source.checksums = list(_checksums(package))
    source.machine = replace(machine, obstacles=tuple(obstacles))
    return source


@contextmanager
def noting(obstacles: list[str]) -> Iterator[None]:
    """Add an error of the block to ``obstacles``, and go on."""
    try:
        yield
    except KvmhaError as error:
        obstacles += str(error).splitlines()


def _refuse_cut(package: Package, image: Image) -> None:
    for member in image.sparse:

        def part(begin: int, count: int, member: Member = member) -> bytes:
            package.advance(READING, 0, 0)
            return member.read(begin, count)

        if not image.is_whole(part, member.length):
            text = f"{member.name} is incomplete: data is missing after its {member.length} bytes"
            raise KvmhaError(text, hint=COPY_AGAIN)


def _refuse_short(main: str, member: Member, disk: SourceDisk, image: Image) -> None:
    """Compare a file with its descriptor. Nothing else tells how long a raw one should be."""
    is_raw = image.readable.options["driver"] == "raw"
    expected = disk.length or (disk.size if is_raw else 0)
    if is_raw and not expected:
        hint = "if it is whole, convert it with qemu-img convert -f raw -O vmdk, and name that file"
        raise KvmhaError(f"{member.name} may be incomplete: {main} states no size", hint=hint)
    if member.length < expected:
        raise KvmhaError(
            f"{member.name} is incomplete: it has {member.length} bytes, {main} states {expected}",
            hint=f'{COPY_AGAIN}; if the file is whole, give it ovf:size="{member.length}" there',
        )


def _unused(package: Package) -> list[str]:
    """Return the disks that the descriptor does not name: a VMX file may have lost its end."""
    others = (name for name in package.names if name not in package.members)
    return [name for name in others if _DISK.fullmatch(name) and not _PART.search(name)]


def _checksums(package: Package) -> Iterator[tuple[Member, str]]:
    """A vendor's manifest may list itself, and files that were not shipped."""
    is_archive = package.main != package.path.name
    own = package.find(f"{PurePath(package.main).stem}.mf")
    for manifest in package.names:
        if manifest != own and not (is_archive and manifest.lower().endswith(".mf")):
            continue
        for name, checksum in format_ovf.checksums(package.member(manifest).whole(), manifest):
            if package.find(name) not in ("", manifest):
                yield package.member(name), checksum


def _image(package: Package, member: Member) -> Image:
    head = member.read(0, HEADER)
    image = identify(head, member.length)
    if format_vmdk.header(head):
        return Image(_sparse_size(member), _readable("vmdk", member), (member,))
    if image.refers:
        raise KvmhaError(f"{member.name} refers to {image.refers} outside itself", hint=COPY_AGAIN)
    if image.format == "qcow2":
        return Image(rounded_up(image.size), _readable("qcow2", member), (member,), is_whole_qcow2)
    if image.format == "raw" and member.name.lower().endswith((".raw", ".img")):
        require_disk(head, member.name)
        return Image(rounded_up(image.size), _readable("raw", member))
    descriptor = format_vmdk.descriptor(member.read(0, MIB), member.name)
    _refuse(list(descriptor.obstacles))
    if member.length > MIB or not descriptor.extents:
        hint = "export the VM with VMDK disks; of a flat VMDK, name the small descriptor file"
        raise KvmhaError(f"{member.name} is not a VMDK, qcow2 or raw disk", hint=hint)
    return _joined(package, member, descriptor.extents)


def _sparse_size(member: Member) -> int:
    """Return the size of a sparse VMDK file that stands alone; raise KvmhaError for any other."""
    header = format_vmdk.header(member.read(0, HEADER))
    if not header:
        raise KvmhaError(f"{member.name} is not a sparse VMDK file", hint=COPY_AGAIN)
    if header.descriptor_offset:
        embedded = member.read(header.descriptor_offset, min(header.descriptor_length, MIB))
        _refuse(list(format_vmdk.descriptor(embedded, member.name).obstacles))
    return header.size


def _joined(package: Package, disk: Member, extents: tuple[Extent, ...]) -> Image:
    """Return a disk of several files, through a descriptor of our own that names the open ones."""
    obstacles: list[str] = []
    checked, sparse, descriptors = [], [], set()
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
            if extent.kind != FLAT:
                sparse.append(member)
    _refuse(obstacles)
    stream = package.stack.enter_context(tempfile.TemporaryFile())  # noqa: SIM115 - by the stack
    length = stream.write(format_vmdk.render(checked).encode())
    stream.flush()
    image = _readable("vmdk", Member(disk.name, stream.fileno(), 0, length))
    image = replace(image, descriptors=(*image.descriptors, *descriptors))
    return Image(sum(extent.size for extent in extents), image, tuple(sparse))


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
