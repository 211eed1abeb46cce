"""One backup of one VM, on the node that runs it. See ADR 53."""

from __future__ import annotations

import time
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timezone
from functools import partial
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import CommandFailed, KvmhaError, Refused, of_system
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.values import MIB, age, rounded_size, utc
from kvmha.disks.sources import targets
from kvmha.host import system as host
from kvmha.jobs.system_node_calls import Here
from kvmha.salt_adapter.progress_events import percents
from kvmha.vm_backup import schedule
from kvmha.vm_backup.format_records import BACKUP, Attempt, Manifest, SavedDisk
from kvmha.vm_backup.store import system as store
from kvmha.vm_backup.store import system_directory as directory
from kvmha.vm_backup.store.system_directory import Draft
from kvmha.vm_backup.take import format_libvirt
from kvmha.vm_backup.take import system_images as images
from kvmha.vm_backup.take import system_stopped as stopped
from kvmha.vm_backup.take import system_turn as turn
from kvmha.vm_backup.take.system_images import Source
from kvmha.vm_backup.take.system_running import Running
from kvmha.vms.domain.desired import xml_path
from kvmha.vms.schema import Vm
from kvmha.vms.system_lock import refuse_busy, vm_lock

_NAME = "%Y%m%dT%H%M%SZ"
_INCREMENTALS = "docs/how-to/vm-backups.md#get-incremental-backups"


@dataclass(frozen=True)
class Base:
    """The ``previous`` backup in the VM's ``folder``; with ``why_full`` none may build on it."""

    folder: Path
    previous: Manifest | None
    why_full: str = ""


def plan(here: Here, name: str, *, full: bool = False) -> Plan:
    """Return what ``back_up`` would do; raise KvmhaError for what speaks against it."""
    vm = here.vm(name)
    refuse_busy(here.cluster.folder_of(vm))
    running, base = Running(here, vm), _base(here, vm, full=full)
    root = running.xml() if _runs(here, vm, running) else stopped.xml(here.cluster, vm)
    disks, previous = format_libvirt.disks(root), base.previous
    kind = f"full ({base.why_full or 'its changes were not tracked'})"
    if previous and not base.why_full and any(previous.tracks(d.target, d.path) for d in disks):
        kind = f"incremental on {previous.name} (full after a crash)"
    notes = [
        f"disk {disk.target} of {name} is {disk.format}, and always copied in full: see "
        f"{_INCREMENTALS}"
        for disk in disks
        if disk.format != "qcow2"
    ]
    notes += [
        f"disk {target} of {name} is passed through, and not backed up"
        for target in format_libvirt.passed_through(root)
    ]
    change = Change(Action.RUN, f"vm_backup:{name}", None, f"{kind}, into {base.folder}")
    return Plan((change,), notes=tuple(notes))


def back_up(here: Here, name: str, *, full: bool = False) -> Plan:
    """Back up the VM ``name``, expire its old backups, and return what was done.

    A failure is raised, and kept in the VM's history. Refused is none: it was not the time for it.
    """
    vm = here.vm(name)
    turn.require(here, vm)
    with turn.slot(here, vm), vm_lock(here.cluster.folder_of(vm), f"a backup on {here.node}"):
        began, running = time.time(), Running(here, vm)
        try:
            runs = _runs(here, vm, running)
            if running.scratch.exists():
                running.clean_up()
            base = _base(here, vm, full=full)
            manifest = _take(here, vm, base, running if runs else None)
        except Refused:
            raise
        except (KvmhaError, OSError) as error:
            turn.require(here, vm)  # a migration or maintenance may be the cause
            failure = of_system(error) if isinstance(error, OSError) else error
            attempt = Attempt(time.time(), error=str(failure))
            store.record_attempt(here.cluster, vm, BACKUP, attempt)
            raise KvmhaError(f"the backup of {name} failed: {failure}") from None
        store.record_attempt(here.cluster, vm, BACKUP, Attempt(manifest.time, manifest.name))
        done = _done(base, manifest, time.time() - began)
        try:
            if runs:
                running.drop_bitmaps(keep=manifest.bitmap)
            expired = directory.expire(base.folder, here.cluster.vm_backups.keep)
        except (KvmhaError, OSError) as error:
            return done.noted(f"the backup is whole, but old ones of {name} are kept: {error}")
    return done.noted(f"expired backups of {name}: {', '.join(expired)}") if expired else done


def _runs(here: Here, vm: Vm, running: Running) -> bool:
    is_expected, is_active = turn.require(here, vm), running.is_active()
    if is_expected and not is_active:
        text = f"{vm.name} is not backed up: it has ended, and Pacemaker has not noticed yet"
        raise Refused(text, hint="repeat the backup")
    return is_active


def _base(here: Here, vm: Vm, *, full: bool) -> Base:
    folder = directory.mounted_folder(here.cluster, vm.name)
    history = store.history(here.cluster, vm)
    if not (names := store.names(folder)):
        return Base(folder, None, "the first one")
    try:
        chain = directory.whole_chain(folder, names[-1])
    except KvmhaError as error:
        return Base(folder, None, error.message)
    reason = schedule.why_full(here.cluster, vm.name, chain, history, time.time())
    return Base(folder, chain[0], "as requested" if full else reason)


def _take(here: Here, vm: Vm, base: Base, running: Running | None) -> Manifest:
    now, previous = time.time(), base.previous
    name = _name_after(store.names(base.folder), now)
    if running:
        running.drop_bitmaps(keep=previous.bitmap if previous else "")
        disks = running.exported(name, None if base.why_full else previous)
    else:
        disks = stopped.opened(here, vm, previous)
    with directory.draft(base.folder, partial(turn.refuse_paused, here)) as draft:
        with disks as instant:
            for file, content in _beside_disks(here, vm):
                draft.add(file, content)
            saved = tuple(_save(here, vm, source, draft, base) for source in instant.sources)
        manifest = Manifest(
            here.cluster.cluster.first_name,
            vm.name,
            name,
            now,
            saved,
            checksums={},
            parent=previous.name if previous and any(it.is_incremental for it in saved) else "",
            is_quiesced=instant.is_quiesced,
            bitmap=instant.bitmap,
        )
        return draft.publish(manifest)


def _name_after(names: list[str], now: float) -> str:
    """Names must ascend, also within a second and with a clock that is behind."""
    for last in names[-1:]:
        now = max(now, datetime.strptime(last, _NAME).replace(tzinfo=timezone.utc).timestamp() + 1)
    return utc(now, _NAME)


def _beside_disks(here: Here, vm: Vm) -> Iterator[tuple[str, bytes]]:
    """Yield name and content of the domain XML, and of the UEFI and TPM state."""
    folder = Path(here.cluster.folder_of(vm))
    paths = {"domain.xml": Path(xml_path(here.cluster, vm))}
    # swtpm has a lock file there, and writes by way of files TMP*.
    for path in (*folder.glob(f"{vm.name}_VARS.*"), *folder.glob("tpm/*/tpm*")):
        paths[f"firmware/{path.relative_to(folder)}"] = path
    for name, path in sorted(paths.items()):
        with files.reading(path) as stream:
            yield name, stream.read()


def _save(here: Here, vm: Vm, source: Source, draft: Draft, base: Base) -> SavedDisk:
    disk, runner, previous = source.disk, here.runner, base.previous
    name, size = f"{disk.target}.qcow2", images.info(runner, source.image)["virtual-size"]
    path = draft.path / name
    sizes = {it.target: it.size for it in previous.disks} if previous and not base.why_full else {}
    is_incremental = source.changes is not None and sizes.get(disk.target) == size
    tell = percents(here.tell, f"{vm.name}: copying {disk.target}")

    def on_percent(percent: int) -> None:
        turn.refuse_paused(here)
        tell(percent)

    try:
        with draft.filling(name):
            if previous and is_incremental:
                images.create(runner, path, size)
                images.copy_changes(runner, source, path, on_percent)
                images.put_on(runner, path, previous.name)
            else:
                images.copy_all(runner, source.image, path, on_percent)
        images.check(runner, path)
    except CommandFailed as error:
        if host.free_space(base.folder) < 4 * MIB:
            text = f"{here.cluster.vm_backups.directory} is full"
            raise KvmhaError(text, hint="make room there; earlier backups are untouched") from None
        raise KvmhaError(f"cannot copy disk {disk.target} to {path}: {error.output}") from None
    # The file in use may be the overlay of a snapshot.
    own = next((it.format for it, target in targets(vm) if target == disk.target), disk.format)
    return SavedDisk(disk.target, size, own, is_incremental, disk.path if source.is_tracked else "")


def _done(base: Base, manifest: Manifest, seconds: float) -> Plan:
    kind = "incremental" if manifest.parent else "full"
    size = rounded_size(directory.size_of(base.folder, manifest))
    text = f"{manifest.name}, {kind}, {size} in {age(seconds)}"
    done = Plan((Change(Action.RUN, f"vm_backup:{manifest.vm}", None, text),))
    if manifest.is_quiesced:
        return done
    return done.noted(f"no guest agent froze {manifest.vm}: the backup is as after a power cut")
