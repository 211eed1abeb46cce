"""An import on a node. The VM's folder is made under another name, and appears when it is whole."""

from __future__ import annotations

from dataclasses import dataclass, replace
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError, Refused, StalePlan
from kvmha.host import system as host
from kvmha.jobs.system_node_calls import Here, acts, looks
from kvmha.operations.vm_import import desired, system_package, system_source, system_v2v
from kvmha.operations.vm_import.desired import Abilities, Drivers, Request, Survey
from kvmha.operations.vm_import.system_package import Package
from kvmha.operations.vm_import.system_source import Source, noting
from kvmha.salt_adapter.progress_events import percents
from kvmha.spec.rule_helpers import known
from kvmha.storage.schema import Filesystem
from kvmha.vms import system_images as images
from kvmha.vms.system_lock import vm_lock

_RECORD, _VERSION = "import.json", 1
_COPIES = "copies"  # in the unfinished folder: the disks as the source has them


@dataclass(frozen=True)
class Record:
    """Which files a folder was made from, and in the end what its guest has drivers for."""

    source: str
    stamp: str
    drivers: Drivers | None = None
    version: int = _VERSION


@looks
def abilities(here: Here) -> Abilities:
    """Return what this node has for an import."""
    bridges = sorted(path.parent.name for path in Path("/sys/class/net").glob("*/bridge"))
    mounted = [fs.name for fs in here.cluster.storage.filesystems if _is_mounted(fs)]
    return Abilities(system_v2v.is_installed(here.runner), tuple(bridges), tuple(mounted))


@looks
def survey(here: Here, request: Request) -> Survey:
    """Return the VM, all obstacles on this node, and what earlier runs have done."""
    with system_package.opened(here.cluster, request.path) as package:
        return _survey(here, request, package, system_source.read(package))


@acts
def convert(here: Here, request: Request, stamp: str) -> Drivers:
    """Make the VM's folder from the files whose survey had ``stamp``."""
    folder = _folder(here, request.filesystem, _valid(request.name))
    with (
        vm_lock(str(folder), f"an import on {here.node}"),
        system_package.opened(here.cluster, request.path) as package,
    ):
        source = system_source.read(package)
        seen = _survey(here, request, package, source)
        if seen.imported:
            return seen.imported
        if seen.obstacles:
            raise Refused("\n".join(seen.obstacles))
        _refuse_changed(package, stamp)
        for member, checksum in source.unverified if seen.unverified else ():
            here.tell(f"verifying {member.name}")
            member.verify(checksum, percents(here.tell, f"verifying {member.name}"))
        draft, record = _draft(folder), Record(request.path, stamp)
        if not seen.copied:
            files.remove_folder(draft)
            _write(draft, record)
        disks, drivers = _copy(here, source, draft / _COPIES), Drivers()
        _refuse_changed(package, stamp)
        if request.uses_v2v:
            disks, drivers = system_v2v.convert(here.runner, source.machine, disks, here.tell)
        for disk, file in zip(disks, desired.disk_files(source.machine), strict=True):
            files.make_private(disk)
            files.sync(disk)
            files.rename(disk, draft / file)
        files.remove_folder(draft / _COPIES)
        _write(draft, replace(record, drivers=drivers))
        files.rename(draft, folder)  # this cannot replace a folder that has files
        return drivers


def _survey(here: Here, request: Request, package: Package, source: Source) -> Survey:
    machine, stamp = source.machine, package.stamp()
    name = _valid(request.name or desired.default_name(machine.name or package.path.stem))
    folder = _folder(here, request.filesystem, name)
    seen = Survey(machine, name, str(folder), stamp)
    done, begun = _read(folder), _read(_draft(folder))
    if done and done.stamp == stamp:
        return replace(seen, imported=done.drivers)
    disks = dict(zip(desired.disk_files(machine), machine.disks, strict=True))
    earlier = _draft(folder).glob(f"{_COPIES}/*") if begun and begun.stamp == stamp else iter(())
    copied = tuple(sorted(path.name for path in earlier if path.name in disks))
    homes = (Path(filesystem.mount, name) for filesystem in here.cluster.storage.filesystems)
    obstacles = list(machine.obstacles)
    obstacles += [
        f"{home} exists already (hint: move it away, or choose another name: name=NAME)"
        for home in homes
        if home.exists() or home.is_symlink()
    ]
    needed = 0
    for file, disk in disks.items():
        if disk in source.images:
            with noting(obstacles):
                copies = (file not in copied) + request.uses_v2v
                needed += copies * images.measure(here.runner, source.images[disk])
    with noting(obstacles):
        hint = "free some space, or choose another filesystem: filesystem=NAME"
        host.require_space(folder.parent, needed, "the import", hint)
    unverified = () if copied else tuple(member.name for member, _ in source.unverified)
    return replace(seen, obstacles=tuple(obstacles), unverified=unverified, copied=copied)


def _copy(here: Here, source: Source, folder: Path) -> list[Path]:
    """Write the disks that ``folder`` lacks; return all."""
    paths = [folder / file for file in desired.disk_files(source.machine)]
    partial = folder / "partial"
    files.make_folder(folder, mode=0o700)
    for path, disk in zip(paths, source.machine.disks, strict=True):
        if path.exists():
            continue
        task = f"copying {disk.file or 'a blank disk'} to {path.name}"
        here.tell(task)
        files.remove(partial)
        try:
            files.opened(partial, "create").close()
            if disk.file:
                options, image = ["-O", "qcow2"], source.images[disk]
                images.convert(here.runner, options, image, partial, percents(here.tell, task))
            else:
                here.runner.run(["qemu-img", "create", "-f", "qcow2", str(partial), str(disk.size)])
            files.sync(partial)
            files.rename(partial, path)
        finally:
            files.remove(partial)
    return paths


def _refuse_changed(package: Package, stamp: str) -> None:
    if package.stamp() != stamp:
        hint = "wait until the copy has ended or the VM is off, and repeat the command"
        raise StalePlan(f"the files of {package.path} are changing", hint=hint)


def _valid(name: str) -> str:
    if not desired.NAME.fullmatch(name):
        hint = "add name=NAME, of up to 64 letters, digits and _ . -"
        raise KvmhaError(f"{name!r} cannot be the name of a VM", hint=hint)
    return name


def _folder(here: Here, filesystem: str, name: str) -> Path:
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


def _read(folder: Path) -> Record | None:
    text = files.read(folder / _RECORD) if folder.is_dir() else None
    hint = "import under another name: name=NAME"
    return records.parse(Record, text, folder / _RECORD, hint=hint)


def _write(folder: Path, record: Record) -> None:
    files.write(folder / _RECORD, records.text_of(record))
