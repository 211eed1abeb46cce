"""Restoring a VM on a node. See ADR 54.

The backup is copied next to the VM's files. Then the VM is stopped, its files are replaced, and it
is started again.
"""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping
from contextlib import nullcontext, suppress
from dataclasses import field, replace
from pathlib import Path
from typing import Any

from kvmha.core import files, records, values
from kvmha.core.errors import KvmhaError, Refused, TimedOut
from kvmha.core.immutable import immutable
from kvmha.core.plan import DEPLOY, Action, Change, Disruption, Plan
from kvmha.core.wait import eventually
from kvmha.jobs.runner import command_line
from kvmha.operations.vm.restore import snapshots, stop
from kvmha.operations.vm.restore.survey import (
    Destination,
    Request,
    Restore,
    RestoreRecord,
    record_path,
    refuse_small,
    require_room,
    survey,
    xml_path,
)
from kvmha.stack import vm_power
from kvmha.stack.disks import blockdev, disk_io
from kvmha.stack.host import room
from kvmha.stack.migration.on_node import check_start
from kvmha.stack.node_calls import NodeContext, lasts, looks
from kvmha.stack.storage.lvm import lvm
from kvmha.stack.vm_backup.desired_domain import entry_note, with_new_generation
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.store.losses import record_loss
from kvmha.stack.vm_backup.transfer.load import Damaged, load, verify
from kvmha.stack.vms.actions import cdrom_boot
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired_disks import FINISHED
from kvmha.stack.vms.files.firmware_state import FirmwareState
from kvmha.stack.vms.files.tasks.lock import refuse_busy
from kvmha.stack.vms.files.tasks.record import RESTORE
from kvmha.stack.vms.files.tasks.tasks import Task, running
from kvmha.stack.vms.files.vm_disks import note_install
from kvmha.upgrades.vm_backups import FIRMWARE_DRAFT

_FREEING_SECONDS = 120.0


@immutable
class Preview:
    """The preview of a restore: its ``plan``, and a pillar ``entry`` if the VM is new."""

    backup: str
    plan: Plan
    entry: Mapping[str, Any] = field(default_factory=dict)


@looks
def preview(here: NodeContext, request: Request) -> Preview:
    """Plan the restore of a VM. This reads the backup's manifests, but not its disk data."""
    work = survey(here, request)
    notes = refuse_busy(str(work.folder))
    stopping = stop.plan(here, work)
    todo, stops = _plan(work, stopping), bool(stopping and stopping.disruption)
    todo = todo.noted(*check_start(here, domain.parse(work.xml), stops=stops))
    return Preview(work.backup.name, todo.noted(*notes), work.entry)


@lasts
def restore(here: NodeContext, request: Request, expect: str) -> Plan:
    """Restore a VM, and return notes for the user; ``expect`` is the previewed plan's digest."""
    try:
        return _restore(here, request, expect)
    except Damaged:
        record_loss(here.cluster, request.vm)
        raise


def _restore(here: NodeContext, request: Request, expect: str) -> Plan:
    work = survey(here, request)
    if work.is_done:
        return _plan(work, None)
    with (
        running(str(work.folder), RESTORE, here.node, here.tell, work.backup.name) as task,
        store.in_use(here.cluster, request.vm),
    ):
        work = survey(here, work.request)
        stopping = stop.plan(here, work)
        _plan(work, stopping).refuse_stale(expect)
        _remove_drafts(work)
        try:
            _prepare(here, task, work)
            if stopping is not None:
                stopping = stop.wait_until_possible(here, task, work)
            with task.not_cancelled():
                done = _replace(here, task, work, stopping)
        finally:
            _remove_drafts(work)
    return Plan(notes=(*_notes(work), *done.notes))


def _replace(here: NodeContext, task: Task, work: Restore, stopping: Plan | None) -> Plan:
    """Stop the VM, give it the data of the backup, and start it if it ran."""
    name, starts = work.vm.name, _should_start(work, stopping)
    _write_record(work, replace(work.before, starts=starts))
    with nullcontext() if stopping is None else stop.stopped(here, task, work):
        _exchange(here, task, work)
    cdrom_boot.withdraw(work.folder)
    if work.vm.install.is_wanted:  # a deployment would repeat an installation that was begun
        note_install(here.cluster, work.vm, FINISHED)
    record = RestoreRecord(work.before.xml, starts, backup=work.backup.name, time=time.time())
    if work.entry:
        record = replace(record, result=work.result(), entry=entry_note(work.entry))
    _write_record(work, record)
    files.write(xml_path(work.folder), with_new_generation(work.xml), mode=0o600)
    task.conclude("; ".join(filter(None, [record.text(name), record.entry])))
    if work.entry:
        return Plan()
    done = _start(here, work, stopping)
    _write_record(work, replace(record, xml="", starts=False))
    return done


def _start(here: NodeContext, work: Restore, stopping: Plan | None) -> Plan:
    name = work.vm.name
    command = command_line("start_vm", name)
    if _should_start(work, stopping):
        here.tell(f"starting {name}")
        try:
            return vm_power.start(here, (name,))
        except KvmhaError as error:  # unlike others, this error does not advise to repeat the job
            raise Refused(f"the data of {name} is restored, but: {error}", hint=command) from None
    if work.before.xml:
        return Plan(notes=(f"{name} stays stopped",))
    start = f", then: {command}" if stopping is not None else ""
    return Plan(notes=(f"now let the cluster take {name} over: {DEPLOY}{start}",))


def _should_start(work: Restore, stopping: Plan | None) -> bool:
    """Return True if the VM was meant to run before this restore, or before an interrupted one."""
    can_start = stopping is not None and bool(work.before.xml) and not work.vm.stopped
    return can_start and (bool(stopping) or work.before.starts)


def _plan(work: Restore, stopping: Plan | None) -> Plan:
    name, source = work.vm.name, f"backup {work.backup.name}"
    if work.is_done:
        return Plan(notes=(f"{name} is restored from {source} already",))
    require_room(work)

    def change(address: str, new: str, *, exists: bool) -> Change:
        if not exists:
            return Change(Action.CREATE, address, None, new)
        return Change(Action.UPDATE, address, "its data", new, Disruption.DATA_LOSS, (name,))

    changes = [
        replace(item, new=str(item.new).removesuffix(", and keep it stopped"))
        for item in (stopping.changes if stopping else ())
        if item.disruption
    ]
    for disk in work.disks:
        address = f"{'device' if disk.is_device else 'file'}:{disk.path}"
        new = f"{disk.disk.target} of {source}, {values.rounded_size(disk.disk.size)}"
        changes.append(change(address, new, exists=disk.is_device or disk.path.exists()))
    for saved in work.snapshots:
        address, taken = f"vm:{name}:snapshot[{saved.name}]", f"taken {values.utc(saved.time)}"
        changes.append(Change(Action.DELETE, address, taken, None, Disruption.DATA_LOSS, (name,)))
    if (has_firmware := work.backup.variables or work.backup.tpm) or work.firmware:
        new = f"UEFI and TPM state of {source}" if has_firmware else "none"
        changes.append(change(f"domain:{name}:firmware", new, exists=bool(work.firmware)))
    if work.xml != work.before.xml:
        old, new = ("as created", "UUID and MACs") if work.before.xml else (None, "hardware")
        changes.append(Change.between(f"domain:{name}", old, f"{new} of {source}"))
    if _should_start(work, stopping):
        changes.append(Change(Action.RUN, f"vm:{name}", None, "start"))
    return Plan(tuple(changes), notes=(*_warnings(work), *_notes(work)))


def _warnings(work: Restore) -> Iterator[str]:
    """Yield the warnings to show before the restore."""
    name, last = work.vm.name, work.before
    if last.backup == work.backup.name:
        yield f"this restore has succeeded already: {last.text(name)}"
        yield f"to repeat it discards all that {name} has written since"
    elif last.backup:
        yield last.text(name)
    for file in work.backup.suspects:
        yield (
            f"a restore or proof has found {file} damaged; unless you have repaired it, choose "
            f"another backup from: salt-run kvmha.vm_backups {work.request.vm}"
        )
    if work.snapshots:
        yield f"to keep the snapshots of {name}, restore with to=NAME"
    if work.request.delete_first:
        yield f"once the backup is verified, the disk files of {name} are deleted"
    if late := ", ".join(disk.disk.target for disk in work.late_disks):
        yield f"{name} is down during the copy of {late}, which cannot be cancelled"


def _notes(work: Restore) -> Iterator[str]:
    """Yield the notes about the restored VM."""
    yield from work.backup.notes
    if work.left_out:
        yield f"not taken from the backup: {', '.join(work.left_out)}"
    if work.encrypted:
        yield f"{work.encrypted} was encrypted: see docs/how-to/restore-vm.md#clone-a-vm"


def _prepare(here: NodeContext, task: Task, work: Restore) -> None:
    """Read the whole backup before the VM stops: copy disks to temporary files, or verify them.

    A disk that is overwritten in place, or needs the old file's space, can only be verified.
    """
    files.make_folder(work.folder)
    for disk in work.disks:
        if disk in work.late_disks:
            verify(task, work.backup.layers[disk.disk.target])
        else:
            _copy(here, task, work, disk)


def _copy(here: NodeContext, task: Task, work: Restore, disk: Destination) -> None:
    """Write one disk of the backup to its device or temporary file, without dirty bitmaps."""
    layers = work.backup.layers[disk.disk.target]
    if disk.is_device:
        with blockdev.held(str(disk.path)) as taken:
            size = disk_io.size(taken.path)
            load(task, here.runner, layers, Path(taken.path), format=disk.format, size=size)
        return
    files.make_folder(disk.path.parent)
    _await_room(task, disk.path, work.backup.room(disk.disk))
    with task.keeping_room(disk.path.parent):
        load(task, here.runner, layers, disk.draft, format=disk.format, size=disk.size)


def _await_room(task: Task, path: Path, size: int) -> None:
    """Wait a limited time for ``size`` bytes of free space at ``path``.

    Cluster filesystems free the blocks of a deleted file in the background.
    """

    def lacking() -> str:
        try:
            room.require([(path, size)], path.name)
        except room.NoRoom as error:
            task.report("waiting for room")
            return error.message
        return ""

    with suppress(TimedOut):  # it may fit all the same
        eventually(lacking, timeout=_FREEING_SECONDS)


def _exchange(here: NodeContext, task: Task, work: Restore) -> None:
    """Replace the VM's disks and firmware state with those of the backup.

    Its domain XML is replaced by a placeholder first, so that it cannot start from partial data.
    """
    volumes = [disk.volume for disk in work.vm.disks if disk.volume]
    with lvm.active(here.runner, here.cluster, volumes):
        for disk in work.disks:
            if disk.is_device:
                refuse_small(disk)
        stop.refuse_running(here, work)
        command = command_line("restore_vm", *work.request.words(), "test=True")
        files.write(xml_path(work.folder), domain.unfinished(work.vm.name, command), mode=0o600)
        if not work.entry:
            snapshots.discard(here.cluster, work.vm, work.overlay_files)
        for disk in work.file_disks if work.request.delete_first else ():
            files.remove(disk.path)
        for disk in work.late_disks:
            _copy(here, task, work, disk)
    for disk in work.file_disks:
        files.rename(disk.draft, disk.path)
    for path in work.firmware:
        (files.remove_folder if path.is_dir() else files.remove)(path)
    FirmwareState(work.backup.variables, work.backup.tpm).write(work.folder, work.variables)


def _remove_drafts(work: Restore) -> None:
    for disk in work.file_disks:
        files.remove(disk.draft)
    files.remove_folder(work.folder / FIRMWARE_DRAFT)


def _write_record(work: Restore, record: RestoreRecord) -> None:
    text = records.text_of(record)
    files.write(record_path(work.folder), text, mode=0o600)
