"""One backup of one VM, on the node that runs it. Only children touch the NAS. See ADR 53."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import nullcontext, suppress
from functools import partial
from pathlib import Path
from typing import TypeVar

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused, TimedOut
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.read_only import Upkeep, upkeep
from kvmha.core.values import age, rounded_size
from kvmha.model.vms import Vm
from kvmha.stack.host import room
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vm_backup import schedule
from kvmha.stack.vm_backup.format_records import BACKUP, Attempt, Manifest, SavedDisk
from kvmha.stack.vm_backup.store import directory, store
from kvmha.stack.vm_backup.store.draft import Draft, name_at
from kvmha.stack.vm_backup.store.shelf import Shelf
from kvmha.stack.vm_backup.take import format_libvirt, stopped, turn
from kvmha.stack.vm_backup.take.changes import with_earlier
from kvmha.stack.vm_backup.take.format_libvirt import Disk
from kvmha.stack.vm_backup.take.images import Source
from kvmha.stack.vm_backup.take.running import Running
from kvmha.stack.vm_backup.transfer import save
from kvmha.stack.vms.domain.overlays import base_of
from kvmha.stack.vms.files import layers
from kvmha.stack.vms.files.firmware_state import FirmwareState, default_store, store_of
from kvmha.stack.vms.files.guard import guard
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.child import Advance, in_child
from kvmha.stack.vms.files.tasks.lock import refuse_busy
from kvmha.stack.vms.files.tasks.tasks import Cancelled, Task

R = TypeVar("R")
_INCREMENTALS = "docs/how-to/vm-backups.md#get-incremental-backups"
_DISCARD_SECONDS = 5.0


def plan(here: NodeContext, name: str, *, full: bool = False) -> Plan:
    """Return what ``back_up`` would do; raise KvmhaError for what speaks against it."""
    vm = here.vm(name)
    refuse_busy(here.cluster.folder_of(vm), BACKUP)
    return _Backup(here, vm, full, lambda: None).preview()


def back_up(here: NodeContext, name: str, *, full: bool = False, has_slot: bool = False) -> Plan:
    """Back up the VM ``name``, expire its old backups, and return what was done.

    A failure is raised, and kept in the VM's history. Refused is none: it was not the time for it.
    """
    vm = here.vm(name)
    turn.require(here, vm)
    with (
        tasks.running(here.cluster.folder_of(vm), BACKUP, here.node, here.tell) as task,
        nullcontext() if has_slot else turn.slot(here, vm, task),
    ):
        try:
            if (running := Running(here, vm)).scratch.exists():
                running.clean_up()
            store.give_id(here.cluster, vm)
            return _Backup(here, vm, full, task.check).run(task)
        except Refused:
            raise
        except (KvmhaError, OSError) as error:
            turn.require(here, vm)  # a migration may be the cause
            failure = str(directory.reason_of(error))
            with suppress(KvmhaError, OSError):  # the cause may be a full cluster filesystem
                store.record_attempt(here.cluster, vm, BACKUP, Attempt(time.time(), error=failure))
            raise KvmhaError(f"the backup of {name} failed: {failure}") from None


@immutable
class _Base:
    """The ``previous`` backup, whose bitmap stays in use; with ``why_full`` none builds on it."""

    previous: Manifest | None
    why_full: str

    @property
    def parent(self) -> Manifest | None:
        return None if self.why_full else self.previous

    def tracks(self, disk: Disk) -> bool:
        return bool(self.parent and self.parent.tracks(disk.target, disk.path))


class _Backup:
    """The next backup of ``vm``. ``check`` may raise to end a wait for the NAS."""

    def __init__(self, here: NodeContext, vm: Vm, full: bool, check: Callable[[], None]) -> None:
        self.here, self.cluster, self.vm, self.check = here, here.cluster, vm, check
        self.home, self.running = Path(here.cluster.folder_of(vm)), turn.running_here(here, vm)
        self.root = self.running.xml() if self.running else stopped.xml(here.cluster, vm)
        self.disks = format_libvirt.disks(self.root)
        if self.running:  # for the data that the guest overwrites meanwhile
            room.require([(self.home, 0)], f"the backup of {vm.name}")
        elif locked := [disk.target for disk in self.disks if disk.is_encrypted]:
            text = f"disk {locked[0]} of {vm.name} is encrypted: it needs a running VM for a backup"
            raise KvmhaError(text, hint="start the VM, or add it to vm_backups.exclude")
        self.rules = schedule.policy(here.cluster, vm.name)
        self.history = store.history(here.cluster, vm)
        self.identity = store.identity(here.cluster, vm.name)
        self.shelf = self._briefly(self._prepare)
        self.folder, self.base = self.shelf.folder, self._base(full)

    def preview(self) -> Plan:
        name, parent = self.vm.name, self.base.parent
        expired = self.shelf.expired(self.identity, self.rules, self.history)
        needed = self._expected_size() - sum(self.shelf.backups[it].size for it in expired)

        def require_room(_: Advance) -> None:
            left = directory.leftovers(self.folder, self.identity.id)
            freed = sum(file.lstat().st_size for it in left for file in store.entries(it))
            self._require_room(needed - freed)

        self._briefly(require_room)
        kind = f"full ({self.base.why_full or 'its changes were not tracked'})"
        if parent and any(map(self.base.tracks, self.disks)):
            kind = f"incremental on {parent.name} (full after a crash)"
        notes = [f"backups of {name} that expire first: {', '.join(expired)}"] if expired else []
        change = Change(Action.RUN, f"vm_backup:{name}", None, f"{kind}, into {self.folder}")
        return Plan((change,), notes=(*notes, *self._limits()))

    def run(self, task: Task) -> Plan:
        began, name, needed = time.time(), self.vm.name, self._expected_size()
        notes = self._expire(task, self.shelf)
        self._briefly(lambda _: self._require_room(needed))
        draft = self._briefly(lambda _: Draft.begin(self.folder, self.identity.id))
        try:
            with store.in_use(self.cluster, name):
                it = task.apart(partial(draft.publish, *self._copy(task, draft)), self.folder)
        except (KvmhaError, OSError):
            with suppress(KvmhaError):  # else the next backup does it
                in_child(lambda _: files.remove_folder(draft.path), self.folder, _DISCARD_SECONDS)
            raise
        attempt = Attempt(it.time, it.name, freeze_error=it.freeze_error)
        store.record_attempt(self.cluster, self.vm, BACKUP, attempt)
        self.history = self.history.after(BACKUP, attempt)
        kind = "incremental" if it.parent else "full"
        text = f"{it.name}, {kind}, {rounded_size(it.size)} in {age(time.time() - began)}"
        task.conclude(text)
        if not it.is_quiesced:
            why = f" ({it.freeze_error})" if it.freeze_error else ""
            notes.append(f"no guest agent froze {name}{why}: the backup is as after a power cut")
        try:
            if self.running:
                self.running.drop_bitmaps(keep=it.bitmap)
            notes += self._expire(task, self._briefly(self._survey))
        except (KvmhaError, OSError) as error:
            notes.append(f"the backup is whole, but old ones of {name} are kept: {error}")
        change = Change(Action.RUN, f"vm_backup:{name}", None, text)
        return Plan((change,), notes=tuple(dict.fromkeys(notes)))

    def _briefly(self, work: Callable[[Advance], R]) -> R:
        place = self.cluster.vm_backups.directory
        return in_child(work, place, directory.CONTACT_SECONDS, on_tick=self.check)

    def _prepare(self, advance: Advance) -> Shelf:
        """Survey a folder that may get a new backup."""
        shelf = self._survey(advance)
        if directory.is_open_to_all(shelf.folder):
            upkeep(Upkeep.PROBE, lambda: directory.try_folder(shelf.folder.parent, self.here.node))
        return shelf

    def _survey(self, advance: Advance) -> Shelf:
        return directory.survey(directory.mounted_folder(self.cluster, self.vm.name), advance)

    def _base(self, full: bool) -> _Base:
        """Only the backup in the history is built on: a later one is not known to be from here."""
        name = self.history.backups.good.backup
        if not (last := self.shelf.backups.get(name)):
            return _Base(None, f"{name} is missing" if name else "the first one")
        if last.error:
            return _Base(None, last.error)
        if not self.identity.id or last.chain[0].identity != self.identity.id:
            return _Base(None, "the first one since the upgrade")  # the old chain may lack writes
        why = schedule.why_full(self.cluster, self.vm.name, last.chain, self.history, time.time())
        return _Base(last.chain[0], "as requested" if full else why)

    def _limits(self) -> Iterator[str]:
        for disk in self.disks:
            it = f"disk {disk.target} of {self.vm.name}"
            if disk.format != "qcow2":
                yield f"{it} is {disk.format}, and always copied in full: see {_INCREMENTALS}"
            if disk.is_encrypted:
                yield f"{it} is encrypted, but its backup is not, and needs to=NAME for a restore"
        for target in format_libvirt.passed_through(self.root):
            yield f"disk {target} of {self.vm.name} is passed through, and not backed up"

    def _expire(self, task: Task, shelf: Shelf) -> list[str]:
        """Return notes. A backup that cannot be removed does not prevent a new one."""
        name, notes = self.vm.name, []
        if expired := shelf.expired(self.identity, self.rules, self.history):
            try:
                with store.unused(self.cluster, name):
                    self._briefly(partial(directory.hide, self.folder, expired))
                notes.append(f"expired backups of {name}: {', '.join(expired)}")
            except (Cancelled, TimedOut):
                raise
            except KvmhaError as error:
                notes.append(f"old backups of {name} expire later: {error}")
        sweep = partial(directory.sweep, self.folder, self.identity.id)
        return notes + task.apart(sweep, self.folder)

    def _expected_size(self) -> int:
        """Guess low, so that no backup that fits is refused: the export tells the exact size."""
        last_full = {
            disk.target: [it.sizes[f"{disk.target}.qcow2"]]
            for it in self.shelf.of(self.identity).values()
            for disk in it.chain[0].disks
            if not it.error and not disk.is_incremental
        }
        return sum(
            min([*last_full.get(disk.target, ()), *_thin_size(disk)], default=0)
            for disk in self.disks
            if not self.base.tracks(disk)
        )

    def _require_room(self, size: int) -> None:
        hint = "lower vm_backups.keep, or see docs/how-to/vm-backups.md#delete-backups"
        room.require([(self.folder, size)], f"the backup of {self.vm.name}", hint)

    def _copy(self, task: Task, draft: Draft) -> tuple[Manifest, dict[str, bytes]]:
        """Copy the disks. Return the small files too, which are written after the export's end."""
        now, previous, parent = time.time(), self.base.previous, self.base.parent
        name = name_at(now, list(self.shelf.backups), after=self.history.backups.good.backup)
        if bool(turn.running_here(self.here, self.vm)) != bool(
            self.running
        ):  # expiry can take long
            raise Refused(f"{self.vm.name} was started or stopped", hint="repeat the backup")
        if self.running:
            self.running.drop_bitmaps(keep=previous.bitmap if previous else "")
            disks, scratch = self.running.exported(name, parent), [self.home]
        else:
            disks, scratch = stopped.opened(self.here, self.vm, previous), []
        with disks as instant, task.keeping_room(*scratch):
            contents = {"domain.xml": instant.xml.encode(), **dict(self._firmware())}
            saved = dict(self._save(task, source, draft) for source in instant.sources)
        manifest = Manifest(
            self.cluster.cluster.first_name,
            self.vm.first_name,
            name,
            now,
            tuple(saved),
            checksums={f"{disk.target}.qcow2": digest for disk, digest in saved.items()},
            parent=parent.name if parent and any(it.is_incremental for it in saved) else "",
            is_quiesced=instant.is_quiesced,
            bitmap=instant.bitmap,
            identity=self.identity.id,
            freeze_error=instant.freeze_error,
        )
        return manifest, contents

    def _firmware(self) -> Iterator[tuple[str, bytes]]:
        """Yield name and content of the UEFI variables in use, and of the TPM's state."""
        state = FirmwareState.read(self.home, store_of(self.home, self.root))
        yield from ((f"firmware/{name}", data) for name, data in state.tpm.items())
        if state.variables:
            yield f"firmware/{default_store(self.vm.name, self.root)}", state.variables

    def _save(self, task: Task, source: Source, draft: Draft) -> tuple[SavedDisk, str]:
        disk, runner, parent = source.disk, self.here.runner, self.base.parent
        size = guard.info(runner, source.image)["virtual-size"]
        sizes = {it.target: it.size for it in parent.disks} if parent else {}
        changes, key = source.changes, f"{disk.target} {size}"
        if changes is not None and (previous := self.base.previous):
            changes = with_earlier(self.home, previous.bitmap, key, changes, keep=not self.running)
        changes = changes if sizes.get(disk.target) == size else None
        is_overlay = base_of(disk.path) != disk.path
        own = layers.chain(runner, disk.path)[-1].format if is_overlay else disk.format
        digest = save.save(
            task,
            runner,
            source.image,
            draft.path / f"{disk.target}.qcow2",
            changes=changes,
            parent=parent.name if parent else "",
            rate=self.rules.rate,
            admit=self._require_room,
        )
        return SavedDisk(
            disk.target,
            size,
            "raw" if own == "raw" else "qcow2",
            is_incremental=changes is not None,
            tracked_file=disk.path if source.is_tracked else "",
            is_encrypted=disk.is_encrypted,
        ), digest


def _thin_size(disk: Disk) -> Sequence[int]:
    """Return the bytes in a thin file; nothing for a disk that may be full of zeros."""
    if disk.is_block or not disk.path:
        return []
    status = Path(base_of(disk.path)).stat()
    used = status.st_blocks * 512
    return [used] if disk.format != "raw" or used < status.st_size else []
