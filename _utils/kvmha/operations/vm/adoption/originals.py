"""The local disks of a VM to adopt: finding them, and renaming them once they are copied."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from pathlib import Path

from kvmha.core import files, values, xml_text
from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.vm.adoption.copies import Copy
from kvmha.stack.disks import disk_sources, identity
from kvmha.stack.host import host, room
from kvmha.stack.vms.actions.leftovers import needed_by
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.files import images
from kvmha.stack.vms.files.guard import chains
from kvmha.stack.vms.libvirt.client import SYSTEM, Libvirt

# A copy would decrypt a disk, or end its sharing.
_COPIABLE = "devices/disk[@device='disk'][not(readonly or shareable or transient or .//encryption)]"


class Originals:
    """The local disks of this host's domains. Results are cached, so use it for one call only."""

    def __init__(self, runner: Runner, spec: ClusterSpec, uri: str = SYSTEM) -> None:
        self._runner, self._spec, self._libvirt = runner, spec, Libvirt(runner, uri)

    def copies(self, root: Element, folder: str) -> Iterator[Copy]:
        """Yield the disks of the domain ``root`` that need a copy in ``folder``."""
        for disk in root.xpath(_COPIABLE):
            path, target = self._path(disk), overlays.target_of(disk)
            is_volume = Path(path).is_block_device()
            if old := self._local_volume(path) if is_volume else self._local_file(disk, path):
                size = self._size(root, disk, path)
                needs = min(size, sum(_used(it, size) for it in self._chain(root, disk, path)))
                yield Copy(target, old, f"{folder}/{target}.qcow2", size, needs, is_volume)

    def obstacles(self, vm: str, copies: Sequence[Copy], begun: Sequence[Copy]) -> Iterator[str]:
        """Yield the reasons why ``copies`` cannot be made.

        ``begun`` lists the copies that an interrupted run has started. Their files are no obstacle,
        because they are deleted before the copying starts again.
        """
        ours = {it.new for it in begun}
        for it in copies:
            for path in sorted({it.new, it.kept} - ours):
                if Path(path).exists():
                    yield f"disk {it.target}: {path} already exists (hint: rename or remove it)"
            for user, paths in self._paths_by_domain.items():
                if user != vm and Path(it.old).resolve() in paths:
                    yield (
                        f"disk {it.target}: {user} uses {it.old} too (hint: if that is its backing "
                        f"file, adopt {user} first; otherwise detach the disk from one of them)"
                    )
        if copies and host.type_at(str(Path(copies[0].new).parents[1])):
            try:
                needs = [(it.new, max(it.needs - _used(it.new, 0), 0)) for it in copies]
                room.require(needs, "the copy")
            except room.NoRoom as error:
                yield str(error)

    @cached_property
    def _paths_by_domain(self) -> dict[str, set[Path]]:
        libvirt, found = self._libvirt, {}
        for name, text in libvirt.xmls(list(libvirt.domains())).items():
            root = domain.parse(text)
            for disk in root.xpath("devices/disk[source/@volume]"):
                with suppress(KvmhaError):
                    disk.find("source").set("file", self._path(disk))
            paths = root.xpath("devices/disk//source/@file | devices/disk//source/@dev")
            with suppress(KvmhaError):  # its broken chain is no obstacle for another VM
                paths = needed_by(self._spec, domain.render(root), self._pool_folders)
            found[name] = {Path(it).resolve() for it in paths}
        return found

    def _chain(self, root: Element, disk: Element, path: str) -> list[str]:
        """Return the image and backing files of ``disk``; raise Refused for a forbidden one."""
        if root.get("id"):
            return [path, *disk.xpath("backingStore//source/@file | backingStore//source/@dev")]
        within = [*chains.places(self._spec, root), *self._pool_folders]
        return [it.path for it in chains.walk(path, overlays.format_of(disk), within)]

    @cached_property
    def _pool_folders(self) -> list[str]:
        names = self._libvirt.active("pool")
        pools = (
            xml_text.parse(self._libvirt.run("pool-dumpxml", "--pool", it), it) for it in names
        )
        return [str(pool.xpath("string(target/path)")) for pool in pools]

    def _path(self, disk: Element) -> str:
        pool, volume = (str(disk.xpath(f"string(source/@{key})")) for key in ("pool", "volume"))
        if not volume:
            return str(disk.xpath("string(source/@file | source/@dev)"))
        try:
            return self._libvirt.run("vol-path", "--pool", pool, "--vol", volume).strip()
        except CommandFailed as error:
            text = f"disk {overlays.target_of(disk)}: {error.output}"
            raise Refused(
                text, hint=f"virsh pool-start {pool}; virsh pool-refresh {pool}"
            ) from None

    def _local_file(self, disk: Element, path: str) -> str:
        """Return the real path of a disk file that must be copied; "" if it is usable as it is."""
        if not Path(path).is_file():
            return ""
        mounts = tuple(f"{it.mount}/" for it in self._spec.storage.filesystems)
        real, form = str(Path(path).resolve()), overlays.format_of(disk)
        is_shared = path.startswith(mounts) and real.startswith(mounts)
        if is_shared and disk.get("type") == "file" and form in ("raw", "qcow2"):
            image = images.inspect(path, format=form)
            return real if image and image.refers else ""
        return real

    def _local_volume(self, path: str) -> str:
        """Return ``/dev/GROUP/VOLUME`` for a logical volume whose group is not the cluster's."""
        mapped = Path("/sys/dev/block", identity.number(path), "dm")
        if not (files.read(mapped / "uuid") or "").startswith("LVM-"):
            return ""
        name = disk_sources.key(
            self._spec, f"/dev/mapper/{(files.read(mapped / 'name') or '').strip()}"
        )
        groups = {group.name for group in self._spec.storage.volume_groups}
        return "" if Path(name).parent.name in groups else name

    def _size(self, root: Element, disk: Element, path: str) -> int:
        form = overlays.format_of(disk)
        if form in ("raw", "qcow2") and (image := images.inspect(path, format=form)):
            return values.rounded_up(image.size)
        text = self._libvirt.run("domblkinfo", root.findtext("name"), overlays.target_of(disk))
        return int(re.findall(r"Capacity:\s*(\d+)", text)[0])


def set_aside(runner: Runner, copy: Copy) -> str:
    """Rename a copied disk's original, and return a note. A failure only changes the note."""
    try:
        if Path(copy.kept).exists():
            pass
        elif copy.is_volume:
            runner.run(["lvrename", copy.old, copy.kept])
        else:
            files.rename(copy.old, copy.kept)
    except (KvmhaError, OSError) as error:
        return f"never use {copy.old} again: it is outdated, and could not be renamed: {error}"
    return f"the original of {copy.target} is kept as {copy.kept}"


def _used(path: str, otherwise: int) -> int:
    return Path(path).stat().st_blocks * values.SECTOR if Path(path).is_file() else otherwise
