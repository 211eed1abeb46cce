"""The files of a VM that is renamed: where they are, what is in the way, and the change."""

from __future__ import annotations

import stat
from dataclasses import replace
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import Refused
from kvmha.core.plan import DEPLOY
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.model.cluster import ClusterSpec, monitor_path
from kvmha.model.vms import Vm
from kvmha.operations.vm.rename.substitution import Substitution
from kvmha.stack.disks.format_written import RECORD as DISKS
from kvmha.stack.host import host
from kvmha.stack.vm_backup.format_records import SCRATCH
from kvmha.stack.vms.actions import leftovers, moves
from kvmha.stack.vms.domain import desired_monitor, overlays
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired import build
from kvmha.stack.vms.domain.format_image import identify
from kvmha.stack.vms.files import catalogues, folders, names
from kvmha.stack.vms.files.names import Rename
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.stack.vms.libvirt.dry_run import refusal

_LARGEST_HEADER = 2 * MIB  # one cluster of qcow2


def due(runner: Runner, spec: ClusterSpec, vm: Vm) -> Rename | None:
    """Return the rename that has begun or can begin, if any; raise Refused for an obstacle."""
    new = Path(spec.folder_of(vm))
    for mount in (str(new.parent), *(it.mount for it in spec.filesystems_of_disks(vm))):
        _require_mounted(mount)
    folder, *others = names.former_folders(spec, vm) or [new]
    if record := names.read(folder):
        names.require_same(record, vm)
        if not record.is_done:
            return record
    if folder == new:
        if not (new / f"{vm.name}.xml").exists():
            hint = f"list the present name of the VM in former_names; see {names.HOW_TO}"
            raise Refused(f"there is no VM to rename to {vm.name}", hint=hint)
        return None
    if others:
        hint = f"list only names that {vm.name} itself has had"
        raise Refused(f"both {folder} and {others[0]} hold a VM", hint=hint)
    if folder.parent != new.parent:
        hint = "change its filesystem after the rename"
        raise Refused(f"{folder.name} is in {folder.parent}, not in {new.parent}", hint=hint)
    path = folder / f"{folder.name}.xml"
    root = domain.parse(files.read(path) or "", where=str(path))
    mounts = (it.mount for it in spec.storage.filesystems if it.mount != str(new.parent))
    # After a revert, the XML lacks the pillar's newer disks until the next deployment.
    listed = {
        it.mount for it in spec.filesystems_of_disks(vm) if Path(it.mount, folder.name).exists()
    }
    used = (it for it in mounts if it in listed or folders.named(root, f"{it}/{folder.name}"))
    rename = Rename(folder.name, vm.name, vm.former_names, (str(new.parent), *used))
    if reason := refusal(Libvirt(runner), root):
        hint = f"first correct that with name: {rename.old}, and deploy"
        raise Refused(f"{rename.old} would not start again: {reason}", hint=hint)
    _refuse_unfinished(spec, replace(vm, name=rename.old))
    for mount in rename.mounts:
        _refuse_fixed(spec, vm, Path(mount, rename.old), root)
    return rename


def refuse_other_checks(spec: ClusterSpec, vm: Vm, old: str) -> None:
    """Raise Refused unless the pillar has the VM's deployed checks: their script is made anew."""
    before = replace(vm, name=old)
    text = files.read(monitor_path(spec, before))
    if text and not (vm.monitor and text == desired_monitor.script(spec, before)):
        hint = f"first deploy that change with name: {old}"
        raise Refused(f"the pillar also changes the monitor of {old}", hint=hint)


def write(rename: Rename) -> None:
    """Store ``rename`` in the VM's folder, whichever name that has now."""
    old, new = (Path(rename.mounts[0], name) for name in (rename.old, rename.new))
    files.write((new if names.read(new) else old) / names.RECORD, records.text_of(rename))


def move(spec: ClusterSpec, vm: Vm, rename: Rename) -> None:
    """Give the files of the stopped VM the new name, or continue with that.

    The first step takes the XML from the old resource, and the last gives it to the new one.
    """
    old, new, home = rename.old, rename.new, Path(rename.mounts[0], rename.new)
    if (home / f"{new}.xml").exists():
        return
    for mount in rename.mounts:
        _require_mounted(mount)
        if Path(mount, old).exists():
            files.rename(Path(mount, old), Path(mount, new))
    for path in list(home.glob(f"{old}_VARS.*")):
        files.rename(path, home / (new + path.name.removeprefix(old)))
    change = Substitution(old, new, rename.mounts)
    for path in (*home.glob(".snapshots/*/domain.xml"), home / f"{old}.xml", *home.glob(DISKS)):
        text = files.read(path) or ""
        text = change.in_paths(text) if path.name == DISKS else change.in_domain(text, str(path))
        files.write(path, text, mode=stat.S_IMODE(path.stat().st_mode))
    if vm.monitor:
        files.write(monitor_path(spec, vm), desired_monitor.script(spec, vm), mode=0o755)
    files.rename(home / f"{old}.xml", home / f"{new}.xml")


def _require_mounted(mount: str) -> None:
    if not host.type_at(mount):
        raise Refused(f"{mount} is not mounted", hint="salt-run kvmha.status")


def _refuse_unfinished(spec: ClusterSpec, vm: Vm) -> None:
    """Only commands for the old name, which ``vm`` has, can end the work of other jobs."""
    folder, command = spec.folder_of(vm), ""
    for path in Path(folder).glob(".snapshots/*/domain.xml"):  # rather now than after the stop
        domain.parse(files.read(path) or "", where=str(path))
    if begun := catalogues.read(spec, vm).begun:
        command = begun.command_line(vm.name)
    elif folders.begun(folder) or moves.begun(spec, vm):
        command = DEPLOY
    elif Path(folder, SCRATCH).exists():
        command = f"salt-run kvmha.backup_vm {vm.name}"
    if command:
        hint = f"wait for it; if it was interrupted, set name: {vm.name} again, then {command}"
        raise Refused(f"another job on {vm.name} has not finished", hint=hint)


def _refuse_fixed(spec: ClusterSpec, vm: Vm, folder: Path, stored: domain.Element) -> None:
    """Raise Refused if ``folder`` cannot get the name of ``vm``, or something would miss it."""
    new, cannot = folder.with_name(vm.name), f"cannot rename {folder.name}"
    _require_mounted(str(folder.parent))
    for path in (new, folder / f"{vm.name}.xml", *folder.glob(f"{vm.name}_VARS.*")):
        if path.exists():
            hint = "choose another name, or move that away if no VM uses it"
            raise Refused(f"{cannot}: {path} already exists", hint=hint)
    leftovers.refuse_shared(spec, folder.name, str(folder))
    paths = folders.named(build(spec, vm), str(folder))
    settings = (*map(str, vm.params.values()), *(it.target or "" for it in spec.libvirt.pools))
    if paths := paths | {it for it in settings if Path(it).is_relative_to(folder)}:
        meant = Substitution(folder.name, vm.name, [str(folder.parent)]).in_paths(min(paths))
        raise Refused(f"{cannot}: the pillar names {min(paths)}", hint=f"change it to {meant}")
    for path in sorted({*folder.rglob("*"), *map(Path, overlays.disks(stored))}):
        if _refers_to(path, folder):
            hint = "make that path relative; for an image, stop the VM and use qemu-img rebase -u"
            raise Refused(f"{cannot}: {path} refers to a file by a path in {folder}", hint=hint)


def _refers_to(path: Path, folder: Path) -> bool:
    """Return True for a link or an image's header with the name of ``folder``."""
    part = f"/{folder.name}/"
    if path.is_symlink() or not path.is_file():
        return path.is_symlink() and part in str(path.readlink())
    with files.reading(path) as stream:
        head = stream.read(_LARGEST_HEADER)
    if not identify(head, len(head)).refers:
        return False
    return part.encode() in head[: 1 << head[23]]  # the first cluster
