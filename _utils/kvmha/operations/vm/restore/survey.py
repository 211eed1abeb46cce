"""Determining where a VM restore writes, and its obstacles, without changes. See ADR 54."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from kvmha.core import files, records, values
from kvmha.core.errors import InvalidInput, Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import DEPLOY
from kvmha.jobs.runner import command_line
from kvmha.model.cluster import ClusterSpec
from kvmha.model.reader import read_part
from kvmha.model.vms import Vm
from kvmha.operations.vm.restore.snapshots import overlays_of, without_overlays
from kvmha.stack.disks import disk_io, disk_sources
from kvmha.stack.host import host, room
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vm_backup import desired_domain
from kvmha.stack.vm_backup.format_records import SavedDisk
from kvmha.stack.vm_backup.store.source import Backup, find, require_name
from kvmha.stack.vms.actions import moves
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.desired import complete
from kvmha.stack.vms.domain.desired_disks import unwritten
from kvmha.stack.vms.domain.desired_firmware import store_name, store_path
from kvmha.stack.vms.files import catalogues, claims, vm_disks
from kvmha.stack.vms.files.format_catalogue import Saved
from kvmha.stack.vms.files.names import require_renamed

_VERSION = 1
_OWN_DISKS = "devices/disk[source/@file | source/@dev][not(readonly|shareable or @device!='disk')]"


@immutable
class Request:
    """A request to restore ``backup`` of ``vm``, optionally under the new name ``to``.

    ``cluster`` names the cluster that made the backup. ``delete_first`` deletes the VM's disk files
    before the copy, to free space.
    """

    vm: str
    backup: str = ""
    to: str = ""
    cluster: str = ""
    delete_first: bool = False

    @property
    def name(self) -> str:
        """The name of the restored VM."""
        return self.to or self.vm

    def words(self) -> list[str]:
        """Return the arguments of ``salt-run kvmha.restore_vm``."""
        named = {key: value for key, value in vars(self).items() if key != "vm"}
        return [self.vm, *(f"{key}={value}" for key, value in named.items() if value)]


@immutable
class RestoreRecord:
    """A VM's ``.restore.json``: the state of a restore in progress, and of the last finished one.

    ``xml`` is the domain XML from before the restore, and ``starts`` is True if the VM must be
    started afterwards. ``backup`` and ``time`` describe the last finished restore. For a VM that is
    not in the pillar, ``entry`` is a note with its pillar entry, and ``result`` lets a second run
    recognize the restore as done.
    """

    xml: str = ""
    starts: bool = False
    result: str = ""
    version: int = _VERSION
    backup: str = ""
    time: float = 0.0
    entry: str = ""

    def text(self, vm: str) -> str:
        """Return a sentence on the last restore."""
        return f"{vm} was restored from backup {self.backup} at {values.utc(self.time)}"


@immutable
class Destination:
    """The file or device ``path`` to which ``disk`` is restored, with its size and format."""

    disk: SavedDisk
    path: Path
    format: str
    size: int
    is_device: bool

    @property
    def draft(self) -> Path:
        """The hidden temporary file that is written first, and then renamed to ``path``."""
        return self.path.with_name(f".{self.path.name}.restored")


@immutable
class Restore:
    """All inputs for restoring ``backup`` as ``vm``, with the new domain XML in ``xml``.

    ``before`` is the VM's state before the restore, but without its ``snapshots``, which are lost.
    ``entry`` is a pillar entry for the VM, if the pillar has none.
    """

    request: Request
    backup: Backup
    vm: Vm
    folder: Path
    xml: str
    disks: tuple[Destination, ...]
    before: RestoreRecord
    entry: Mapping[str, Any]
    left_out: tuple[str, ...]
    snapshots: tuple[Saved, ...] = ()

    @property
    def file_disks(self) -> list[Destination]:
        """The disks that are neither volumes nor LUNs."""
        return [disk for disk in self.disks if not disk.is_device]

    @property
    def overlay_files(self) -> list[Path]:
        """The files that snapshots have put on the disks, which the restore deletes."""
        return [path for disk in self.file_disks for path in overlays_of(disk.path)]

    @property
    def late_disks(self) -> list[Destination]:
        """The disks that are written only after the VM stops, because that destroys their data."""
        return [disk for disk in self.disks if disk.is_device or self.request.delete_first]

    @property
    def variables(self) -> Path:
        """The file for the UEFI variables."""
        root = domain.parse(self.xml)
        named = store_name(root, str(self.folder)) or store_path(root)
        return self.folder / (named or f"{self.vm.name}_VARS.fd")

    @property
    def firmware(self) -> list[Path]:
        """The VM's current UEFI variables and TPM state, which the restore deletes."""
        is_own = self.variables.parent == self.folder and "_VARS." in self.variables.name
        variables = [self.variables] if is_own or self.backup.variables else []
        return [path for path in (*variables, self.folder / "tpm") if path.exists()]

    @property
    def encrypted(self) -> str:
        """The targets of the disks that are encrypted now or were at the backup, as text."""
        path = f"{_OWN_DISKS}[.//encryption]/target/@dev"
        named = {*domain.parse(self.xml).xpath(path), *self.backup.xml().xpath(path)}
        return ", ".join(
            it.target for it in self.backup.disks if it.is_encrypted or it.target in named
        )

    def result(self) -> str:
        """Return a fingerprint of the backup's name and of the restored disks' change times."""
        found = (disk.path.stat() for disk in self.disks if disk.path.exists())
        return f"{self.backup.folder / self.backup.name} {[it.st_ctime_ns for it in found]}"

    @property
    def is_done(self) -> bool:
        """Whether this restore has already finished, and the VM only lacks its pillar entry."""
        text = files.read(xml_path(self.folder)) or ""
        is_whole = bool(text) and not domain.is_unfinished(text)
        return bool(self.entry) and is_whole and read_record(self.folder).result == self.result()


def survey(here: NodeContext, request: Request) -> Restore:
    """Work out the details of the requested restore, without changing anything.

    Raises KvmhaError for a damaged backup, and Refused for an obstacle.
    """
    name, is_clone = request.name, request.name != request.vm
    require_name(name)
    backup = find(here.cluster, request.vm, request.backup, request.cluster)
    saved = backup.xml()
    listed = next((vm for vm in here.cluster.vms if vm.name == name), None)
    folder = _folder(here.cluster, name, listed, saved)
    root, left_out = desired_domain.hardware(saved, name, backup.disks)
    desired_domain.identify(here.cluster, root, saved, is_clone=is_clone)
    desired_domain.place(root, saved, str(folder), backup.disks)
    if listed:
        vm, cluster, entry = listed, here.cluster, {}
    else:
        entry = desired_domain.entry(here.cluster, root, saved, backup.disks, is_clone=is_clone)
        vm = _read_entry(entry)
        cluster = replace(here.cluster, vms=(*here.cluster.vms, vm))
    before = _before(folder)
    if before.xml and listed and not is_clone:
        before = replace(before, xml=without_overlays(here, vm, before.xml))
        xml, left_out = desired_domain.with_identity(before.xml, vm, root), []
    else:
        xml = domain.render(complete(cluster, vm, root, {}))
    disks = _destinations(cluster, vm, domain.parse(xml), backup)
    written = [disk.disk for disk in disks]
    left_out += [f"shared disk {disk.target}" for disk in backup.disks if disk not in written]
    request = replace(request, backup=backup.name)
    restore = Restore(request, backup, vm, folder, xml, disks, before, entry, tuple(left_out))
    if (is_clone or not listed) and not restore.is_done:
        _refuse_taken(restore, is_listed=bool(listed))
    if listed:
        restore = replace(restore, snapshots=catalogues.read(cluster, vm).snapshots)
        _refuse_unfit(here, restore)
    stored = domain.parse(before.xml) if before.xml else None
    claims.refuse_taken(cluster, vm, domain.parse(xml), stored)
    return restore


def xml_path(folder: Path) -> Path:
    """Return the path of the domain XML in a VM's folder."""
    return folder / f"{folder.name}.xml"


def record_path(folder: Path) -> Path:
    """Return the path of the ``RestoreRecord`` in a VM's folder."""
    return folder / ".restore.json"


def read_record(folder: Path) -> RestoreRecord:
    """Return the record of the last restore; raise KvmhaError if it is damaged."""
    path = record_path(folder)
    return records.parse(RestoreRecord, files.read(path), path) or RestoreRecord()


def refuse_small(disk: Destination) -> None:
    """Raise Refused if the device of ``disk`` is too small for its backup."""
    if (size := disk_io.size(str(disk.path))) < disk.disk.size:
        sizes = f"{values.size(size)}, but the backup has {values.size(disk.disk.size)}"
        raise Refused(f"{disk.path} has {sizes}", hint="grow it, or restore with to=NAME")


def require_room(restore: Restore) -> None:
    """Raise NoRoom unless the new files fit; offer ``delete_first`` if they would fit then."""
    disks, what = restore.file_disks, f"the restore of {restore.vm.name}"
    needs = [(it.path, restore.backup.room(it.disk) - _allocated(it.draft)) for it in disks]
    freed = [*(it.path for it in disks), *restore.overlay_files]
    room.require([*needs, *((path, -_allocated(path)) for path in freed)], what)
    if not restore.request.delete_first:
        words = replace(restore.request, delete_first=True).words()
        command = command_line("restore_vm", *words, "test=True")
        room.require(needs, what, f"free some space, or give up its present disks: {command}")


def _allocated(path: Path) -> int:
    return path.stat().st_blocks * values.SECTOR if path.exists() else 0


def _before(folder: Path) -> RestoreRecord:
    text, record = files.read(xml_path(folder)) or "", read_record(folder)
    if not text or domain.is_unfinished(text):
        return RestoreRecord(record.xml if text else "", record.starts)
    return replace(record, xml=text)


def _folder(cluster: ClusterSpec, name: str, listed: Vm | None, saved: domain.Element) -> Path:
    """Return the folder for the restored VM; raise Refused unless its filesystems are mounted.

    If the pillar lists the VM, it determines the filesystem. Otherwise the first of these is used:
    the filesystem that has the VM now, the one that had it at the backup, or the cluster's first.
    """
    filesystems = cluster.storage.filesystems
    if not filesystems:
        raise Refused(f"{name} needs a cluster filesystem", hint="see storage.filesystems")
    homes = [item for item in filesystems if xml_path(Path(item.mount, name)).exists()]
    paths = domain.disk_files(saved).values()
    former = [fs for path in paths for fs in filesystems if path.startswith(f"{fs.mount}/")]
    home = (listed and cluster.filesystem_of(listed)) or [*homes, *former, *filesystems][0]
    if homes and home not in homes:
        hint = f"set filesystem: {homes[0].name} for the VM"
        raise Refused(f"{name} is in {homes[0].mount}, not in {home.mount}", hint=hint)
    for item in (home, *(cluster.filesystems_of_disks(listed) if listed else ())):
        if host.type_at(item.mount) != item.type:
            raise Refused(f"{item.mount} is not mounted", hint="salt-run kvmha.status")
    return Path(home.mount, name)


def _read_entry(entry: Mapping[str, Any]) -> Vm:
    vm: Vm
    vm, problems = read_part(Vm, entry)
    if problems:
        raise InvalidInput("the VM in the backup", problems)
    return vm


def _destinations(
    cluster: ClusterSpec, vm: Vm, root: domain.Element, backup: Backup
) -> tuple[Destination, ...]:
    """Return the disks of ``root``; raise Refused unless the backup has exactly these."""
    own = {disk.xpath("string(target/@dev)"): disk for disk in root.xpath(_OWN_DISKS)}
    shared = root.xpath("devices/disk[shareable]/target/@dev")  # other VMs use these
    saved = {disk.target: disk for disk in backup.disks if disk.target not in shared}
    if set(own) != set(saved):
        raise Refused(
            f"{vm.name} has the disks {', '.join(own) or 'none'}, but backup {backup.name} has "
            f"{', '.join(saved) or 'none'}",
            hint="choose another backup, deploy the VM with those disks, or restore with to=NAME",
        )
    sizes = {disk_sources.path_of(cluster, vm, disk): disk.size for disk in vm.disks}
    disks = []
    for disk in saved.values():
        path = str(own[disk.target].xpath("string(source/@file | source/@dev)"))
        image_format = str(own[disk.target].xpath("string(driver/@type)")) or "raw"
        is_device = own[disk.target].get("type") == "block"
        size = max(disk.size, sizes.get(path, 0))  # it may have grown since
        disks.append(Destination(disk, Path(path), image_format, size, is_device))
    return tuple(disks)


def _refuse_taken(restore: Restore, *, is_listed: bool) -> None:
    """Raise Refused if the folder has files, except from an interrupted restore of a new VM."""
    name, text = restore.vm.name, files.read(xml_path(restore.folder)) or ""
    is_interrupted = domain.is_unfinished(text) and not restore.before.xml
    if any(restore.folder.glob("[!.]*")) and not is_interrupted:
        delete = f", or delete its files: salt-run kvmha.delete_disks {name} test=True"
        hint = f"choose another name with to=NAME{'' if is_listed else delete}"
        last, lines = restore.before, [f"{name} exists already in {restore.folder}"]
        lines += [last.text(name), last.entry] if last.entry and not is_listed else []
        raise Refused("; ".join(lines), hint=hint)


def _refuse_unfit(here: NodeContext, restore: Restore) -> None:
    cluster, vm = here.cluster, restore.vm
    require_renamed(cluster, vm)
    kept = overlays.disks(domain.parse(restore.xml)).keys() - {str(it.path) for it in restore.disks}
    if restore.snapshots and (shared := sorted(it for it in kept if overlays_of(Path(it)))):
        hint = f"delete them, see salt-run kvmha.snapshots {vm.name}; or restore with to=NAME"
        raise Refused(f"{shared[0]} is not restored, and has data in snapshots", hint=hint)
    if restore.encrypted and restore.before.xml:
        text = f"kvmha cannot restore the encrypted disk {restore.encrypted} of {vm.name} in place"
        raise Refused(text, hint="restore with to=NAME")
    if moves.begun(cluster, vm):
        raise Refused(f"a disk of {vm.name} is being moved", hint=f"finish that: {DEPLOY}")
    # Only a deployment decides that a volume or LUN may be written, and records its identity.
    if new := unwritten(vm, vm_disks.observe(here.runner, cluster, vm, {})):
        text = f"{', '.join(disk.place for disk in new)} is not a disk of {vm.name} yet"
        raise Refused(text, hint=f"first create the VM with {DEPLOY}")
    for disk in restore.disks:
        if disk.is_device and disk.path.exists():
            refuse_small(disk)
