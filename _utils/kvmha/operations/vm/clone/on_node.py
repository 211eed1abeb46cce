"""Cloning a VM on a node, into a hidden directory that is renamed when complete."""

from __future__ import annotations

import os
import time
from collections.abc import Mapping
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import files, records, values
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Plan
from kvmha.model.rule_helpers import known
from kvmha.operations.vm.clone import source as clone_source
from kvmha.operations.vm.clone.desired import Clone, design
from kvmha.operations.vm.clone.source import Original
from kvmha.operations.vm.restore.survey import xml_path
from kvmha.stack.host import host, room
from kvmha.stack.node_calls import NodeContext, lasts, looks
from kvmha.stack.vm_backup.desired_domain import entry_note
from kvmha.stack.vm_backup.format_records import SCRATCH
from kvmha.stack.vm_backup.store.source import require_name
from kvmha.stack.vm_backup.take import format_libvirt
from kvmha.stack.vm_backup.take.images import Instant
from kvmha.stack.vm_backup.take.running import Running
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files import claims, images
from kvmha.stack.vms.files.firmware_state import store_of
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.lock import refuse_busy, vm_lock
from kvmha.stack.vms.files.tasks.record import CLONE
from kvmha.stack.vms.files.tasks.tasks import Task

_RECORD = ".clone.json"
_OTHER_NAME = "choose another name with to=NAME"
_MAKE_ROOM = "free some space, or choose another filesystem with filesystem=NAME"


@immutable
class Request:
    """A request to clone ``vm``, or its ``snapshot``, as the VM ``to`` on ``filesystem``."""

    vm: str
    to: str
    snapshot: str = ""
    filesystem: str = ""

    @property
    def source(self) -> str:
        """The source VM or snapshot, as text for messages."""
        return f"snapshot {self.snapshot} of {self.vm}" if self.snapshot else self.vm


@immutable
class CloneRecord:
    """A clone's ``.clone.json``: its source, the time of the copy, and its pillar ``entry``."""

    vm: str
    snapshot: str
    time: float
    entry: Mapping[str, Any]


@immutable
class Outcome:
    """The ``plan`` of a clone, and its ``entry`` for the pillar."""

    plan: Plan
    entry: Mapping[str, Any]


@looks
def preview(here: NodeContext, request: Request) -> Outcome:
    """Plan the clone without changing anything; raise KvmhaError for an obstacle."""
    folder = _folder(here, request)
    if done := _existing_clone(here, request):
        return done
    notes = refuse_busy(_home(here, request.vm))
    for namesake in _on_all_mounts(here, request.to):
        refuse_busy(str(namesake))
    original, new = _survey(here, request, folder)
    return Outcome(_plan(request, original, new).noted(*notes), new.entry)


@lasts
def clone(here: NodeContext, request: Request) -> Outcome:
    """Copy the source VM into the clone's directory, as a background task of the source VM."""
    folder, home = _folder(here, request), _home(here, request.vm)
    with (
        tasks.running(home, CLONE, here.node, here.tell, f"to {request.to}") as task,
        ExitStack() as stack,
    ):
        _remove_leftovers(here, request.vm)
        for namesake in _on_all_mounts(here, request.to):
            stack.enter_context(vm_lock(str(namesake), f"its copy from {request.vm}"))
        done = _existing_clone(here, request) or _make(here, task, request, folder)
        task.conclude(entry_note(done.entry))
        return done


@lasts
def abandon(here: NodeContext, vm: str) -> Plan:
    """Remove the disk export and the partial copies left by an interrupted clone of ``vm``."""
    with tasks.running(_home(here, vm), CLONE, here.node, here.tell, "clean-up") as task:
        _remove_leftovers(here, vm)
        task.conclude("the unfinished clone is removed")
    return Plan()


def read_record(folder: Path) -> CloneRecord | None:
    """Return the record of the clone in ``folder``, if it is one."""
    return records.parse(CloneRecord, files.read(folder / _RECORD), folder / _RECORD)


def _make(here: NodeContext, task: Task, request: Request, folder: Path) -> Outcome:
    original, new = _survey(here, request, folder)
    draft = folder.with_name(_draft_name(request.vm))
    record = CloneRecord(request.vm, request.snapshot, time.time(), new.entry)
    try:
        files.make_folder(draft)
        with original.opened() as instant, task.keeping_room(draft, _home(here, request.vm)):
            original.firmware().write(draft, draft / store_of(folder, new.root).name)
            _copy(here, task, instant, new, draft)
        files.write(draft / xml_path(folder).name, domain.render(new.root), mode=0o600)
        files.write(draft / _RECORD, records.text_of(record), mode=0o600)
        with task.not_cancelled():
            files.rename(draft, folder)  # this cannot replace a folder that has files
    finally:
        files.remove_folder(draft)
    done = _plan(request, original, new)
    if not instant.is_quiesced:
        why = f" ({instant.freeze_error})" if instant.freeze_error else ""
        done = done.noted(
            f"no guest agent froze {request.vm}{why}: {request.to} starts as after a power cut"
        )
    return Outcome(done, new.entry)


def _copy(here: NodeContext, task: Task, instant: Instant, new: Clone, draft: Path) -> None:
    sources = {it.disk.target: images.Readable(dict(it.image)) for it in instant.sources}
    for disk in format_libvirt.disks(new.root):
        path = draft / Path(disk.path).name
        report = partial(task.report, f"copying {disk.target}")
        report(0)
        files.opened(path, "create").close()
        images.convert(here.runner, ["-O", disk.format], sources[disk.target], path, report)
        files.sync(path)


def _survey(here: NodeContext, request: Request, folder: Path) -> tuple[Original, Clone]:
    _refuse_taken(here, request.to)
    vm, home = here.vm(request.vm), _home(here, request.vm)
    original = clone_source.find(here, vm, request.snapshot)
    new = design(
        here.cluster,
        here.minion.document,
        vm,
        original=original.root,
        disks=original.disks(),
        folder=str(folder),
    )
    claims.refuse_taken(new.cluster, new.vm, new.root, None)
    leftovers = (folder.with_name(_draft_name(vm.name)), Path(home, SCRATCH))
    needs = [(folder, original.estimate()), *((it, -_allocated(it)) for it in leftovers)]
    room.require(needs, f"the clone of {vm.name}", _MAKE_ROOM)
    return original, new


def _plan(request: Request, original: Original, new: Clone) -> Plan:
    paths, changes = domain.disk_files(new.root), []
    for disk in original.disks():
        text = f"{disk.target} of {request.source}, {values.rounded_size(disk.size)}"
        changes.append(Change(Action.CREATE, f"file:{paths[disk.target]}", None, text))
    text = f"hardware of {request.source}, with a new UUID and new MAC addresses"
    changes.append(Change(Action.CREATE, f"domain:{request.to}", None, text))
    return Plan(tuple(changes), notes=new.notes)


def _existing_clone(here: NodeContext, request: Request) -> Outcome | None:
    for folder in _on_all_mounts(here, request.to):
        record = read_record(folder) if xml_path(folder).exists() else None
        if record and (record.vm, record.snapshot) == (request.vm, request.snapshot):
            note = f"{folder} was cloned from {request.source} at {values.utc(record.time)}"
            return Outcome(Plan(notes=(note,)), record.entry)
    return None


def _refuse_taken(here: NodeContext, name: str) -> None:
    for folder in _on_all_mounts(here, name):
        if os.path.lexists(folder):
            raise Refused(f"{folder} exists already", hint=_OTHER_NAME)
    if any(str(vm["name"]) == name for vm in here.minion.document["vms"]):
        hint = f"remove that entry until the clone is made, or {_OTHER_NAME}"
        raise Refused(f"the pillar has a VM {name} already", hint=hint)


def _remove_leftovers(here: NodeContext, vm: str) -> None:
    if (running := Running(here, here.vm(vm))).scratch.exists():
        running.clean_up()
    for draft in _on_all_mounts(here, _draft_name(vm)):
        files.remove_folder(draft)


def _folder(here: NodeContext, request: Request) -> Path:
    """Return the clone's folder; raise KvmhaError unless its filesystem is mounted."""
    require_name(request.to)
    folder = Path(_home(here, request.vm)).with_name(request.to)
    if name := request.filesystem:
        mounts = {it.name: it.mount for it in here.cluster.storage.filesystems}
        if name not in mounts:
            raise KvmhaError(f"there is no filesystem {name!r}", hint=known(name, [*mounts]))
        folder = Path(mounts[name], request.to)
    if folder not in _on_all_mounts(here, request.to):
        text = f"{folder.parent} is not mounted on {here.node}"
        raise Refused(text, hint="salt-run kvmha.status")
    return folder


def _on_all_mounts(here: NodeContext, name: str) -> list[Path]:
    """Return the folder ``name`` on each filesystem that is mounted."""
    filesystems = here.cluster.storage.filesystems
    return [Path(it.mount, name) for it in filesystems if host.type_at(it.mount) == it.type]


def _home(here: NodeContext, vm: str) -> str:
    return here.cluster.folder_of(here.vm(vm))


def _draft_name(source: str) -> str:
    """Return the name of the hidden directory in which a clone of ``source`` is built.

    It is named after the source, so that the next clone of that VM finds and removes leftovers.
    """
    return f".{source}.clone"


def _allocated(folder: Path) -> int:
    return sum(path.lstat().st_blocks * values.SECTOR for path in folder.glob("*"))
