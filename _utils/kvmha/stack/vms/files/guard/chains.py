"""Reads backing chains without QEMU, and accepts backing files only in permitted locations."""

from __future__ import annotations

import os
import re
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import KvmhaError, Refused, of_system
from kvmha.core.immutable import immutable
from kvmha.core.values import SECTOR
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.format_image import HEADER, Header, identify, qcow2_header
from kvmha.stack.vms.files.guard import guard

_DEFAULT_POOL = "/var/lib/libvirt/images"
_PROTOCOL = re.compile(r"[^/]*:")  # as path_has_protocol in QEMU's block.c
_FORMATS = ("raw", "qcow2", "qcow", "qed", "vmdk", "vdi", "vhdx", "vpc")


@immutable
class Member:
    """One file of a backing chain, with its virtual ``size`` and allocated (``used``) bytes."""

    path: str
    format: str
    size: int
    used: int
    header: Header

    @property
    def backing(self) -> str:
        """The path of the backing file that the header names, or empty. It is unchecked."""
        name = self.header.backing
        return str(Path(self.path).parent / name) if name and not _PROTOCOL.match(name) else name


def places(cluster: ClusterSpec, root: Element) -> list[str]:
    """Return the files and directories permitted for backing files of the domain ``root``."""
    return [
        *root.xpath("devices/disk//backingStore/source/@*[name()='file' or name()='dev']"),
        *(filesystem.mount for filesystem in cluster.storage.filesystems),
        *(pool.target for pool in cluster.libvirt.pools if pool.target),
        _DEFAULT_POOL,
    ]


def walk(path: str, format: str, within: Collection[str] = ()) -> Iterator[Member]:
    """Yield the image ``path``, then its backing files; each is opened only when it is reached.

    A snapshot's overlay may be backed by an earlier file of its disk. Any other image may be backed
    by a file in its own folder, a file or device in ``within``, or a file below a folder in
    ``within``. Raises Refused for any other backing file.
    """
    seen = set()
    while path not in seen:
        seen.add(path)
        yield (member := _read(path, format))
        if member.header.has_data_file:
            raise _refused(member, "an external data file")
        if not member.backing:
            return
        path = _earlier_layer(member) if overlays.layer_of(path) else _admitted(member, within)
        if (format := member.header.backing_format) not in ("", *_FORMATS):
            raise _refused(member, f"a backing file of the format {format}")
    raise _refused(member, f"{path}, and so to itself")


def image(path: str, format: str, within: Collection[str] = ()) -> dict[str, Any]:
    """Return QEMU's block options for ``path`` and its backing chain, as checked by ``walk``."""
    return stacked(list(walk(path, format, within)))


def stacked(members: Sequence[Member]) -> dict[str, Any]:
    """Return QEMU's nested block options for a backing chain, which is given top first."""
    top, *below = members
    return guard.image(top.path, top.format) | ({"backing": stacked(below)} if below else {})


def _read(path: str, format: str) -> Member:
    """Read an image's header. Without ``format``, which old headers omit, probe the content."""
    try:
        with guard.opened(path) as stream:
            file, length = stream.fileno(), stream.seek(0, os.SEEK_END)
            if Path(path).is_block_device():  # this host's cache of a LUN may be stale
                os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)
            found = identify(b"" if format == "raw" else os.pread(file, HEADER, 0), length)
            format, header = format or found.format, Header()
            if format == "qcow2":
                if found.format != format:
                    raise KvmhaError(f"{path} is not a qcow2 image", hint=f"see: file {path}")
                header = qcow2_header(lambda at, count: os.pread(file, count, at))
            size = found.size + -found.size % SECTOR
            return Member(path, format, size, os.fstat(file).st_blocks * SECTOR, header)
    except FileNotFoundError as error:
        raise of_system(error) from None


def _earlier_layer(overlay: Member) -> str:
    layer = overlays.layer_of(overlay.backing)
    path = overlays.at_layer(overlay.path, layer)
    is_own = _real(overlay.backing) == _real(path)
    if not is_own or layer >= overlays.layer_of(overlay.path):
        text = f"{overlay.path} refers to {overlay.backing}, which is no earlier file of its disk"
        hint = "do not start the VM before you know who changed that; salt-run kvmha.vm_backups"
        raise Refused(printable.line(text), hint=hint)
    return path


def _admitted(member: Member, within: Collection[str]) -> str:
    real, named = _real(member.backing), Path(member.backing)
    allowed = [_real(place) for place in within if place.startswith("/")]
    is_beside = real.parent == _real(member.path).parent
    is_inside = is_beside or any(map(real.is_relative_to, allowed))
    if real not in allowed and (not is_inside or real.is_block_device()):
        raise _refused(member, f"{member.backing}, which is outside the storage for VMs")
    return str(named.parent.resolve() / named.name)  # QEMU looks for the next one beside a link


def _real(name: str) -> Path:
    """Resolve the symbolic links in an absolute path; return any other name unresolved.

    A name with a protocol, such as ``nbd:...``, thus matches no permitted location.
    """
    return Path(os.path.realpath(name) if name.startswith("/") else name)


def _refused(member: Member, target: str) -> Refused:
    hint = (
        "if you trust it, stop the VM and replace the image with a copy: "
        f"qemu-img convert -f qcow2 -O qcow2 {member.path} NEW"
    )
    return Refused(printable.line(f"{member.path} refers to {target}"), hint=printable.line(hint))
