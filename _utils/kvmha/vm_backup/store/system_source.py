"""A backup as untrusted input: what it consists of, and whether all of it is intact. See ADR 54."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import BinaryIO

from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError
from kvmha.core.values import MIB
from kvmha.spec.cluster import ClusterSpec
from kvmha.vm_backup.format_records import Manifest, SavedDisk
from kvmha.vm_backup.store import system as store
from kvmha.vms.domain import format as domain
from kvmha.vms.format_image import HEADER, identify

_XML, _FIRMWARE = "domain.xml", "firmware/"
_NAME = r"\w[\w.-]*"
_TARGET = r"[a-z]{3,8}"
_STATE = rf"{_NAME}_VARS\.[a-z0-9]+|tpm/tpm(2|1\.2)/\.?{_NAME}"
_FILE = re.compile(rf"domain\.xml|{_TARGET}\.qcow2|{_FIRMWARE}({_STATE})", re.ASCII)
_LARGEST = 128 * MIB  # of a file that is no disk


@dataclass(frozen=True)
class Backup:
    """A backup in the ``folder`` of its VM; ``chain`` is its manifest, then those it builds on."""

    folder: Path
    chain: tuple[Manifest, ...]
    stamps: tuple[tuple[int, int, int], ...] = ()

    @property
    def name(self) -> str:
        """The name of the backup."""
        return self.chain[0].name

    @property
    def disks(self) -> tuple[SavedDisk, ...]:
        """The disks that it has."""
        return self.chain[0].disks

    @property
    def has_firmware(self) -> bool:
        """Whether it has UEFI variables or TPM state."""
        return any(file.startswith(_FIRMWARE) for file in self.chain[0].checksums)

    def xml(self) -> domain.Element:
        """Return the domain XML as it was saved. It may name any file of the host."""
        text = self._read(_XML).decode(errors="replace")
        if domain.is_unfinished(text):  # its error would recommend a command from the backup
            raise self._damaged(self.name, _XML, "it describes no domain")
        return domain.parse(text, where=str(self.folder / self.name / _XML))

    def firmware(self, vm: str) -> dict[str, bytes]:
        """Return the UEFI variables and the TPM state, by their paths in the folder of ``vm``."""
        state = {}
        for file in (file for file in self.chain[0].checksums if file.startswith(_FIRMWARE)):
            data = self._read(file)
            if refers := identify(data[:HEADER], len(data)).refers:
                raise self._damaged(self.name, file, f"it refers to {refers}")
            state[re.sub(r"^[^/]*_VARS\.", f"{vm}_VARS.", file.removeprefix(_FIRMWARE))] = data
        return state

    def layers(self, target: str) -> list[Path]:
        """Return the qcow2 files of a disk, the full one last."""
        layers = []
        for manifest in self.chain:
            disk = next((disk for disk in manifest.disks if disk.target == target), None)
            if disk is None:
                break
            layers.append(self.folder / manifest.name / f"{target}.qcow2")
            if not disk.is_incremental:
                return layers
        raise self._damaged(self.name, store.MANIFEST, f"{target} builds on no full backup")

    @contextmanager
    def verified(self, tell: Callable[[str], None]) -> Iterator[None]:
        """Verify all files of the chain before a block, and afterwards that none has changed."""
        with self.unchanged():
            for manifest in self.chain:
                tell(f"verifying backup {manifest.name}")
                for file in manifest.checksums:
                    digest = hashlib.sha256()
                    with self._opened(manifest.name, file) as stream:
                        while block := stream.read(MIB):
                            digest.update(block)
                    self._compare(manifest, file, digest.hexdigest())
                for disk in manifest.disks:
                    self._check_header(manifest, disk)
            yield

    @contextmanager
    def unchanged(self) -> Iterator[None]:
        """Raise KvmhaError, before and after a block, if a file has changed since ``find``."""

        def check() -> None:
            if _stamps(self.folder, self.chain) != self.stamps:
                text = f"{self.folder / self.name} changed while it was being read"
                raise KvmhaError(text, hint="repeat the command")

        check()
        yield
        check()

    def check_manifests(self, name: str) -> None:
        """Raise KvmhaError unless the chain describes the backup ``name``, and only own files."""
        names = [name, *(manifest.parent for manifest in self.chain[:-1])]
        for place, manifest in zip(names, self.chain, strict=True):
            if flaw := next(_flaws(manifest, self.folder.name, place), ""):
                raise self._damaged(place, store.MANIFEST, flaw)
        for disk in self.disks:
            self.layers(disk.target)

    def _check_header(self, manifest: Manifest, disk: SavedDisk) -> None:
        file = f"{disk.target}.qcow2"
        expected = f"../{manifest.parent}/{file}" if disk.is_incremental else ""
        with self._opened(manifest.name, file) as stream:
            head = stream.read(HEADER)
            offset, length = int.from_bytes(head[8:16], "big"), int.from_bytes(head[16:20], "big")
            stream.seek(min(offset, 2 * MIB))  # the name is in the first cluster
            backing = stream.read(min(length, 1024)) if offset else b""
        image = identify(head[:8] + bytes(8) + head[16:], 0)  # apart from its backing file
        if (image.format, image.size) != ("qcow2", disk.size):
            raise self._damaged(manifest.name, file, f"it is no qcow2 image of {disk.size} bytes")
        if image.refers or backing != expected.encode():
            raise self._damaged(manifest.name, file, "it refers to a file outside its chain")

    def _read(self, file: str) -> bytes:
        with self._opened(self.name, file) as stream:
            data = stream.read(_LARGEST)
        self._compare(self.chain[0], file, hashlib.sha256(data).hexdigest())
        return data

    def _compare(self, manifest: Manifest, file: str, digest: str) -> None:
        if digest != manifest.checksums[file]:
            raise self._damaged(manifest.name, file, "its checksum is wrong")

    def _opened(self, name: str, file: str) -> BinaryIO:
        path = self.folder / name / file
        if path.resolve() != self.folder.resolve() / name / file:
            raise self._damaged(name, file, "a symbolic link leads to it")
        try:
            return files.reading(path)
        except FileNotFoundError:
            raise self._damaged(name, file, "it is missing") from None

    def _damaged(self, name: str, file: str, why: str) -> KvmhaError:
        hint = f"choose another backup with backup=NAME; see: ls {self.folder}"
        text = f"{self.folder / name / file} is damaged: {why}"
        return KvmhaError(printable.line(text), hint=hint)


def require_name(name: str) -> None:
    """Raise KvmhaError unless a VM or a cluster can have ``name``."""
    if not re.fullmatch(_NAME, name, re.ASCII):
        raise KvmhaError(f"{name!r} is not a name", hint="use letters, digits, '.', '-' and '_'")


def find(cluster: ClusterSpec, vm: str, name: str = "", former: str = "") -> Backup:
    """Return the backup ``name`` of ``vm``, or its newest, by this or the ``former`` cluster.

    Reads only manifests. Raises KvmhaError if there is none, or one is damaged.
    """
    require_name(vm)
    if former:
        require_name(former)
        cluster = replace(cluster, cluster=replace(cluster.cluster, name=former, former_names=()))
    folder = store.folder_of(cluster, vm)
    names = store.names(folder)
    if not names:
        others = [path.parent.name for path in folder.parents[1].glob(f"*/{vm}") if path != folder]
        hint = f"add cluster=NAME for those of {printable.some(sorted(others), 5)}"
        listing = "salt-run kvmha.vm_backups lists them, and salt-run kvmha.backup_vm takes one"
        raise KvmhaError(f"{folder} has no backup", hint=hint if others else listing)
    if name and name not in names:
        hint = f"the newest are {printable.some(names[::-1], 5)}"
        raise KvmhaError(f"{folder} has no backup {name!r}", hint=hint)
    backup = Backup(folder, tuple(store.chain(folder, name or names[-1])))
    backup.check_manifests(name or names[-1])
    return replace(backup, stamps=_stamps(folder, backup.chain))


def _stamps(folder: Path, chain: tuple[Manifest, ...]) -> tuple[tuple[int, int, int], ...]:
    paths = (folder / item.name / file for item in chain for file in item.checksums)
    found = (path.stat() for path in paths if path.exists())
    return tuple((status.st_ino, status.st_size, status.st_mtime_ns) for status in found)


def _flaws(manifest: Manifest, vm: str, name: str) -> Iterator[str]:
    if (manifest.vm, manifest.name) != (vm, name):
        yield "it describes another backup"
    for file in manifest.checksums:
        if not _FILE.fullmatch(file):
            yield f"it names the file {printable.short(ascii(file))}"
    disks = [f"{disk.target}.qcow2" for disk in manifest.disks]
    for file in (_XML, *disks):
        if file not in manifest.checksums:
            yield f"it has no checksum of {printable.short(ascii(file))}"
    for disk in manifest.disks:
        is_size = isinstance(disk.size, int) and 0 < disk.size < 2**63
        is_valid = is_size and re.fullmatch(_TARGET, disk.target)
        if not is_valid or disk.format not in ("raw", "qcow2") or len({*disks}) < len(disks):
            yield "its list of disks is invalid"
