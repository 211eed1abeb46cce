"""Reads a backup as untrusted input, and checks that it can be restored. See ADR 54."""

from __future__ import annotations

import hashlib
import os
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache, partial
from pathlib import Path
from typing import BinaryIO

from kvmha.core import files, limits, printable
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.records import NewerFormat
from kvmha.core.values import MIB
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.vm_backup.desired_domain import hardware
from kvmha.stack.vm_backup.format_records import Identity, Manifest, SavedDisk
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.transfer.load import Damaged, Layer, damage_mark
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired_firmware import store_path
from kvmha.stack.vms.domain.format_image import HEADER, identify, qcow2_header
from kvmha.stack.vms.files.tasks.child import Advance, in_child

_XML, _FIRMWARE = "domain.xml", "firmware/"
_NAME = r"\w[\w.-]*"
_TARGET = r"[a-z]{3,8}"
_TPM = rf"tpm/tpm(2|1\.2)/\.?{_NAME}"
_VARIABLES = rf"{_NAME}_VARS\.(fd|qcow2)"
_FILE = re.compile(rf"domain\.xml|{_TARGET}\.qcow2|{_FIRMWARE}({_TPM}|{_VARIABLES})", re.ASCII)
# These files are held in memory. The UEFI variables of an ARM guest have 64 MiB.
_VARIABLES_BYTES, _TPM_BYTES, _TPM_FILES = 65 * MIB, 4 * MIB, 32


@immutable
class Backup:
    """A validated backup in its VM's backup ``folder``; everything but the disks is in memory.

    ``text`` is the domain XML. ``layers`` has each disk's chain of files, the full backup last, and
    ``lengths`` their sizes in bytes. ``variables`` are the UEFI variables. ``tpm`` has the TPM's
    files, by their paths relative to a VM's folder.
    """

    folder: Path
    manifest: Manifest
    text: str
    variables: bytes
    tpm: Mapping[str, bytes]
    layers: Mapping[str, Sequence[Layer]]
    lengths: Mapping[Path, int]
    notes: tuple[str, ...] = ()
    suspects: tuple[str, ...] = ()  # the layers that their last reader found damaged

    @property
    def name(self) -> str:
        """The name of the backup."""
        return self.manifest.name

    @property
    def disks(self) -> tuple[SavedDisk, ...]:
        """The disks in the backup."""
        return self.manifest.disks

    def xml(self) -> domain.Element:
        """Return the domain XML as it was saved. It may name any file of the host."""
        return domain.parse(self.text)

    def room(self, disk: SavedDisk) -> int:
        """Return the maximum bytes that ``disk`` occupies when it is restored as a sparse file."""
        return min(disk.size, sum(self.lengths[layer.path] for layer in self.layers[disk.target]))


def require_name(name: str) -> None:
    """Raise KvmhaError unless ``name`` is a valid name for a VM or a cluster."""
    if not re.fullmatch(_NAME, name, re.ASCII):
        raise KvmhaError(f"{name!r} is not a name", hint="use letters, digits, '.', '-' and '_'")


def find(
    cluster: ClusterSpec, vm: str, name: str = "", former: str = "", *, prefer_own: bool = False
) -> Backup:
    """Find and validate the backup ``name`` of ``vm``, by default the newest.

    With ``former``, the backups of the cluster of that name are searched. A child process reads the
    directory. Raises KvmhaError if there is no such backup, Hangs if the storage does not respond,
    and Damaged. If several VMs of that name have backups, raises Refused unless ``name`` or
    ``prefer_own`` is given.
    """
    require_name(vm)
    try:
        identity = store.identity(cluster, vm)
    except KvmhaError:  # a damaged history must not prevent a restore
        identity = Identity()
    if former:
        require_name(former)
        cluster = replace(cluster, cluster=replace(cluster.cluster, name=former, former_names=()))
    work = partial(_find, cluster, vm, name, identity, prefer_own=prefer_own)
    return in_child(work, cluster.vm_backups.directory)


def holding(own: Path, vm: str, names: Sequence[str]) -> Path:
    """Return the folder that contains the backups listed in ``names``.

    This is normally the VM's own backup folder, ``own``. A renamed VM keeps the folder of its first
    name, so the folder named ``vm`` may belong to an earlier VM. That folder is returned if it has
    one of the backups that ``own`` lacks. Call this in a child process, since the NAS may hang.
    """
    other = own.with_name(vm)
    if other != own and {*names} & ({*store.names(other)} - {*store.names(own)}):
        return other
    return own


def check(
    folder: Path, chain: Sequence[Manifest], path: Path | None = None, *, firmware: bool = True
) -> Backup:
    """Validate and return the first backup of ``chain``; raise Damaged if it is not restorable.

    The files of its parent backups are not checked, and neither are the disks' checksums. For an
    unfinished backup, pass its folder as ``path``. If ``firmware`` is False, the UEFI and TPM files
    are skipped. Call this in a child process, since the NAS may hang.
    """
    own = _Folder(path or folder / chain[0].name, chain[0])
    lengths, text = own.check_disks(), own.read(_XML, limits.DOMAIN.most).decode(errors="replace")
    if domain.is_unfinished(text):  # its error would recommend a command from the backup
        raise own.damaged(_XML, "it describes no domain")
    try:
        _check_domain(text, folder.name, chain[0].disks)
    except KvmhaError as error:
        raise own.damaged(_XML, error.message) from None
    layers = {disk.target: _layers(folder, chain, disk) for disk in chain[0].disks}
    variables, tpm = (own.variables(domain.parse(text)), own.tpm()) if firmware else (b"", {})
    return Backup(folder, chain[0], text, variables, tpm, layers, lengths)


@lru_cache(maxsize=4)
def _check_domain(text: str, vm: str, disks: tuple[SavedDisk, ...]) -> None:
    """Most backups of a VM have the same XML, and checking it takes as long as all the rest."""
    hardware(domain.parse(text, where="it"), vm, disks)


def _find(
    cluster: ClusterSpec,
    vm: str,
    name: str,
    identity: Identity,
    advance: Advance,
    *,
    prefer_own: bool,
) -> Backup:
    folder = holding(store.folder_of(cluster, vm), vm, [name])
    name, notes = _choose(folder, name, identity, advance, prefer_own=prefer_own)
    try:
        chain = store.chain(folder, name)
    except NewerFormat:
        raise
    except KvmhaError as error:
        raise Damaged(error.message, hint=error.hint) from None
    lengths: dict[Path, int] = {}
    for manifest, place in zip(chain, [name, *(it.parent for it in chain)], strict=False):
        advance(place, 0, 0)
        lengths |= _Folder(folder / place, manifest).check_disks()
    backup = check(folder, chain)
    paths = (layer.path for layers in backup.layers.values() for layer in layers)
    suspects = tuple(f"{it.parent.name}/{it.name}" for it in paths if damage_mark(it).exists())
    return replace(backup, lengths=lengths, notes=notes, suspects=suspects)


def _choose(
    folder: Path, name: str, identity: Identity, advance: Advance, *, prefer_own: bool
) -> tuple[str, tuple[str, ...]]:
    """Return ``name`` or else the VM's newest backup, and notes on other VMs of the same name."""
    vm, names = folder.name, store.names(folder)
    if not names:
        others = [path.parent.name for path in folder.parents[1].glob(f"*/{vm}") if path != folder]
        hint = f"add cluster=NAME for those of {printable.some(sorted(others), 5)}"
        listing = "salt-run kvmha.vm_backups lists them, and salt-run kvmha.backup_vm takes one"
        raise KvmhaError(f"{folder} has no backup", hint=hint if others else listing)
    if name and name not in names:
        hint = f"the newest are {printable.some(names[::-1], 5)}"
        raise KvmhaError(f"{folder} has no backup {name!r}", hint=hint)
    foreign, own = {}, ""
    for item in names:
        advance(item, 0, 0)
        with suppress(KvmhaError):  # a damaged one is not passed over in silence
            if identity.owns(manifest := store.manifest(folder, item)):
                own = item
            else:
                foreign[item] = manifest.identity
    if not (name or prefer_own):
        _refuse_namesakes(vm, own, foreign)
    name = name or [item for item in names if not (own and item in foreign)][-1]
    notes = []
    if name in foreign and (foreign[name] or identity != Identity()):
        notes.append(
            f"backup {name} is of another VM named {vm}: a former one, or another cluster's"
        )
    if rest := [item for item, owner in foreign.items() if owner != foreign.get(name)]:
        notes.append(f"another VM named {vm} has backups too; its newest is {rest[-1]}")
    return name, tuple(notes)


def _refuse_namesakes(vm: str, own: str, foreign: Mapping[str, str]) -> None:
    """Raise Refused if several VMs named ``vm`` have backups.

    The user must choose the backup. The present VM's backups are no safe default, because after a
    disaster that VM is a newly created, empty one.
    """
    others = sorted({owner: name for name, owner in foreign.items()}.values(), reverse=True)
    newest = [f"{own} of the present {vm}"] if own else []
    newest += [f"{name} of a former {vm}, or another cluster's" for name in others]
    if len(newest) > 1:
        raise Refused(
            f"{len(newest)} VMs named {vm} have backups; the newest are {'; '.join(newest[:5])}",
            hint=f"choose one with backup=NAME; salt-run kvmha.vm_backups {vm} lists them all",
        )


def _layers(folder: Path, chain: Sequence[Manifest], disk: SavedDisk) -> list[Layer]:
    layers, file = [], f"{disk.target}.qcow2"
    for manifest in chain:
        saved = next((it for it in manifest.disks if it.target == disk.target), None)
        if saved is None or saved.size != disk.size or file not in manifest.checksums:
            break
        layers.append(Layer(folder / manifest.name / file, manifest.checksums[file], disk.size))
        if not saved.is_incremental:
            return layers
    top = _Folder(folder / chain[0].name, chain[0])
    raise top.damaged(store.MANIFEST, f"{disk.target} builds on no full backup")


@immutable
class _Folder:
    """The files of one backup. An unfinished backup has a hidden ``path``."""

    path: Path
    manifest: Manifest

    def check_disks(self) -> dict[Path, int]:
        """Check the manifest and the disks' headers; return the lengths of their files."""
        if flaw := next(self._flaws(), ""):
            raise self.damaged(store.MANIFEST, flaw)
        return dict(map(self._check_header, self.manifest.disks))

    def variables(self, root: domain.Element) -> bytes:
        """Return the UEFI variables that the domain ``root`` used."""
        vm = self.manifest.vm
        for name in (store_path(root).rpartition("/")[2], f"{vm}_VARS.fd", f"{vm}_VARS.qcow2"):
            if (file := _FIRMWARE + name) in self.manifest.checksums:
                data = self.read(file, _VARIABLES_BYTES)
                if refers := identify(data[:HEADER], len(data)).refers:
                    raise self.damaged(file, f"it refers to {refers}")
                return data
        return b""

    def tpm(self) -> dict[str, bytes]:
        """Return the files of the TPM."""
        contents, left = {}, _TPM_BYTES
        for name in self._tpm_names():
            contents[name] = self.read(_FIRMWARE + name, left)
            left -= len(contents[name])
        return contents

    def read(self, file: str, most: int) -> bytes:
        """Return the content of ``file``; raise Damaged if over ``most`` bytes or corrupt."""
        with self._opened(file) as stream:
            if (length := os.fstat(stream.fileno()).st_size) > most:
                raise self.damaged(file, "it is too large")
            data = stream.read(length)
        if hashlib.sha256(data).hexdigest() != self.manifest.checksums[file]:
            raise self.damaged(file, "its checksum is wrong")
        return data

    def damaged(self, file: str, why: str) -> Damaged:
        """Return the exception which reports that ``file`` is damaged, and ``why``."""
        hint = f"choose another backup=NAME from: salt-run kvmha.vm_backups {self.path.parent.name}"
        return Damaged(printable.line(f"{self.path / file} is damaged: {why}"), hint=hint)

    def _tpm_names(self) -> list[str]:
        names = (file.removeprefix(_FIRMWARE) for file in self.manifest.checksums)
        return [name for name in names if re.fullmatch(_TPM, name, re.ASCII)]

    def _check_header(self, disk: SavedDisk) -> tuple[Path, int]:
        file = f"{disk.target}.qcow2"
        expected = f"../{self.manifest.parent}/{file}" if disk.is_incremental else ""
        with self._opened(file) as stream:
            handle = stream.fileno()  # SMB's buffer and read-ahead would take megabytes of each
            os.posix_fadvise(handle, 0, 0, os.POSIX_FADV_RANDOM)
            head, size = os.pread(handle, HEADER, 0), os.fstat(handle).st_size
            header = qcow2_header(lambda at, count: os.pread(handle, count, at))
        image = identify(head, 0)
        if (image.format, image.size) != ("qcow2", disk.size):
            raise self.damaged(file, f"it is no qcow2 image of {disk.size} bytes")
        if header.has_data_file or header.backing != expected:
            raise self.damaged(file, "it refers to a file outside its chain")
        return self.path / file, size

    def _opened(self, file: str) -> BinaryIO:
        path = self.path / file
        if any(map(Path.is_symlink, (path, *path.parents[: file.count("/") + 1]))):
            raise self.damaged(file, "a symbolic link leads to it")
        try:
            return files.reading(path)
        except FileNotFoundError:
            raise self.damaged(file, "it is missing") from None

    def _flaws(self) -> Iterator[str]:
        manifest, is_draft = self.manifest, self.path.parent.name.startswith(".")
        if not is_draft and (manifest.vm, manifest.name) != self.path.parts[-2:]:
            yield "it describes another backup"
        for file in manifest.checksums:
            if not (_FILE.fullmatch(file) or _is_stray(file)):
                yield f"it names the file {printable.short(ascii(file))}"
        if len(self._tpm_names()) > _TPM_FILES:
            yield f"it names more than {_TPM_FILES} files of a TPM"
        disks = [f"{disk.target}.qcow2" for disk in manifest.disks]
        for file in (_XML, *disks):
            if file not in manifest.checksums:
                yield f"it has no checksum of {printable.short(ascii(file))}"
        for disk in manifest.disks:
            is_size = isinstance(disk.size, int) and 0 < disk.size < 2**63
            is_valid = is_size and re.fullmatch(_TARGET, disk.target)
            if not is_valid or disk.format not in ("raw", "qcow2") or len({*disks}) < len(disks):
                yield "its list of disks is invalid"


def _is_stray(file: str) -> bool:
    from kvmha.upgrades.vm_backups import is_stray_file  # noqa: PLC0415 - ADR 80

    return is_stray_file(file)
