"""Importing a VM on a node, into a hidden directory that is renamed when complete."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.model.rule_helpers import known
from kvmha.model.storage import Filesystem
from kvmha.operations.vm.importing import desired, v2v
from kvmha.operations.vm.importing import reader as importing_reader
from kvmha.operations.vm.importing.desired import Abilities, Drivers, Request, Survey
from kvmha.operations.vm.importing.machine import Machine
from kvmha.operations.vm.importing.reader import Reader
from kvmha.operations.vm.importing.source import Findings, noting
from kvmha.stack.host import host, room
from kvmha.stack.node_calls import NodeContext, lasts, looks
from kvmha.stack.vms.files.guard import guard
from kvmha.stack.vms.files.tasks.lock import refuse_busy
from kvmha.stack.vms.files.tasks.record import IMPORT
from kvmha.stack.vms.files.tasks.tasks import running

_RECORD, _VERSION = "import.json", 1
_COPIES = "copies"  # in the unfinished folder: the disks as the source has them


@immutable
class ImportRecord:
    """The ``import.json`` in an imported VM's folder, which identifies its source files.

    ``drivers`` is set when the import has finished. ``uuid`` is the source's UUID, if this VM has
    kept it.
    """

    source: str
    stamp: str
    drivers: Drivers | None = None
    uuid: str = ""
    version: int = _VERSION


@looks
def abilities(here: NodeContext) -> Abilities:
    """Return whether this node has virt-v2v, and its bridges and mounted cluster filesystems."""
    bridges = sorted(path.parent.name for path in Path("/sys/class/net").glob("*/bridge"))
    mounted = [fs.name for fs in here.cluster.storage.filesystems if _is_mounted(fs)]
    return Abilities(v2v.is_installed(here.runner), tuple(bridges), tuple(mounted))


@looks
def survey(here: NodeContext, request: Request) -> Survey:
    """Inspect the source; return its VM, any obstacles, and the progress of earlier runs."""
    seen = _survey(here, request, importing_reader.preview(here, request.path))
    if not seen.imported:
        refuse_busy(seen.folder)
    return seen


@lasts
def convert(here: NodeContext, request: Request, stamp: str) -> Survey:
    """Copy and convert the source into the VM's folder; return the updated survey.

    ``stamp`` comes from the earlier survey, and ensures that the source files have not changed.
    """
    folder = _folder(here, request.filesystem, _valid(request.name))
    with running(str(folder), IMPORT, here.node, here.tell, request.path) as task:
        reader = Reader(here, task, request.path, stamp)
        seen = _survey(here, request, reader.examine())
        if not seen.imported:
            if seen.obstacles:
                raise Refused("\n".join(seen.obstacles))
            try:
                seen = replace(seen, imported=_make(reader, seen, uses_v2v=request.uses_v2v))
            finally:
                if not any(_draft(folder).glob(f"{_COPIES}/*.qcow2")):  # nothing to continue from
                    files.remove_folder(_draft(folder))
        task.conclude("repeat kvmha.import_vm for its pillar entry")
        return seen


def _make(reader: Reader, seen: Survey, *, uses_v2v: bool) -> Drivers:
    here, task, machine, folder = reader.here, reader.task, seen.machine, Path(seen.folder)
    draft, record = _draft(folder), ImportRecord(reader.path, seen.stamp, uuid=machine.uuid)
    if not seen.copied:
        files.remove_folder(draft)
    for path in _leftovers(draft, seen.copied):
        files.remove(path)
    _write(draft, record)
    if seen.unverified:
        reader.verify()
    with task.keeping_room(draft):
        disks, drivers = _copy(reader, machine, draft / _COPIES), desired.own_drivers(machine)
        if uses_v2v:
            disks, drivers = v2v.convert(task, here.runner, machine, disks, here.tell)
    for disk, file in zip(disks, desired.disk_files(machine), strict=True):
        files.make_private(disk)
        files.sync(disk)
        files.rename(disk, draft / file)
    files.remove_folder(draft / _COPIES)
    _write(draft, replace(record, drivers=drivers))
    files.rename(draft, folder)  # this cannot replace a folder that has files
    return drivers


def _survey(here: NodeContext, request: Request, found: Findings) -> Survey:
    machine, stamp = found.machine, found.stamp
    name = _valid(request.name or desired.default_name(machine.name))
    folder = _folder(here, request.filesystem, name)
    seen = Survey(machine, name, str(folder), stamp)
    other = replace(seen, machine=replace(machine, uuid="", genid=""))
    done, begun = _read(folder), _read(_draft(folder))
    if done and done.stamp == stamp:
        return replace(seen if done.uuid == machine.uuid else other, imported=done.drivers)
    if machine.uuid and (twin := next(_users_of_uuid(here, machine.uuid, _draft(folder)), "")):
        seen = replace(other, twin=twin)
    disks = desired.disk_files(machine)
    earlier = _draft(folder).glob(f"{_COPIES}/*") if begun and begun.stamp == stamp else iter(())
    copied = tuple(sorted(path.name for path in earlier if path.name in disks))
    homes = (Path(filesystem.mount, name) for filesystem in here.cluster.storage.filesystems)
    obstacles = list(machine.obstacles)
    obstacles += [
        f"{home} exists already (hint: move it away, or choose another name: name=NAME)"
        for home in homes
        if home.exists() or home.is_symlink()
    ]
    needed = sum(
        ((file not in copied) + request.uses_v2v) * found.needs.get(disk.file, 0)
        for file, disk in disks.items()
    )
    with suppress(FileNotFoundError):  # a running import may remove files
        needed -= sum(path.stat().st_blocks * 512 for path in _leftovers(_draft(folder), copied))
    with noting(obstacles):
        hint = "free some space, or choose another filesystem: filesystem=NAME"
        room.require([(folder, max(needed, 0))], "the import", hint)
    unverified = () if copied else found.unverified
    return replace(seen, obstacles=tuple(obstacles), unverified=unverified, copied=copied)


def _users_of_uuid(here: NodeContext, uuid: str, own: Path) -> Iterator[str]:
    """Yield the VMs that have ``uuid``, and the folders of other imports, finished or not."""
    for vm in here.cluster.vms:
        if vm.domain and (vm.domain.uuid or "").lower() == uuid:
            yield vm.name
    for filesystem in here.cluster.storage.filesystems:
        for path in sorted(Path(filesystem.mount).glob(f"*/{_RECORD}")):
            with suppress(KvmhaError):
                if path.parent != own and (record := _read(path.parent)) and record.uuid == uuid:
                    yield str(path.parent)


def _leftovers(draft: Path, copied: tuple[str, ...]) -> list[Path]:
    kept = {draft / _RECORD, *(draft / _COPIES / file for file in copied)}
    return [path for path in draft.rglob("*") if path.is_file() and path not in kept]


def _copy(reader: Reader, machine: Machine, folder: Path) -> list[Path]:
    """Copy the disks that ``folder`` still lacks; return the paths of all disks."""
    disks = {folder / file: disk for file, disk in desired.disk_files(machine).items()}
    here, partial = reader.here, folder / "partial"
    files.make_folder(folder, mode=0o700)
    for path, disk in disks.items():
        if path.exists():
            continue
        stage = f"copying {disk.file or 'a blank disk'} to {path.name}"
        here.tell(stage)
        try:
            files.opened(partial, "create").close()
            guard.run(here.runner, "create", "-f", "qcow2", partial, str(disk.size))
            if disk.file:
                reader.copy(disk.file, partial, stage)
            files.sync(partial)
            files.rename(partial, path)
        finally:
            files.remove(partial)
    return list(disks)


def _valid(name: str) -> str:
    if not desired.NAME.fullmatch(name):
        hint = "add name=NAME, of up to 64 letters, digits and _ . -"
        raise KvmhaError(f"{name!r} cannot be the name of a VM", hint=hint)
    return name


def _folder(here: NodeContext, filesystem: str, name: str) -> Path:
    """Return the folder of the VM ``name``; raise KvmhaError unless its filesystem is mounted."""
    homes = {item.name: item for item in here.cluster.storage.filesystems}
    if filesystem not in homes:
        raise KvmhaError(f"there is no filesystem {filesystem!r}", hint=known(filesystem, [*homes]))
    home = homes[filesystem]
    if not _is_mounted(home):
        raise KvmhaError(
            f"{home.mount} is not mounted on {here.node}", hint="salt-run kvmha.status"
        )
    return Path(home.mount, name)


def _is_mounted(filesystem: Filesystem) -> bool:
    return host.type_at(filesystem.mount) == filesystem.type


def _draft(folder: Path) -> Path:
    return folder.with_name(f".{folder.name}.import")


def _read(folder: Path) -> ImportRecord | None:
    text = files.read(folder / _RECORD) if folder.is_dir() else None
    hint = "import under another name: name=NAME"
    return records.parse(ImportRecord, text, folder / _RECORD, hint=hint)


def _write(folder: Path, record: ImportRecord) -> None:
    files.write(folder / _RECORD, records.text_of(record))
