"""Restoring a VM on a node: copy beside its files, stop it, exchange them, start it. See ADR 54."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from kvmha.core import files, records, values
from kvmha.core.errors import Refused
from kvmha.core.plan import DEPLOY, Action, Change, Disruption, Plan
from kvmha.disks import system_blockdev as blockdev
from kvmha.disks import system_io as disk_io
from kvmha.host import system as host
from kvmha.jobs.system_node_calls import Here, acts, looks
from kvmha.jobs.system_runner import command_line
from kvmha.operations.vm_power import system_node as vm_power
from kvmha.pacemaker import retries
from kvmha.pacemaker import system as pacemaker
from kvmha.salt_adapter.progress_events import percents
from kvmha.storage.lvm import system as lvm
from kvmha.vm_backup.restore.system_survey import (
    Destination,
    Record,
    Request,
    Restore,
    record_path,
    refuse_small,
    survey,
    xml_path,
)
from kvmha.vms.domain import format as domain
from kvmha.vms.domain.desired_disks import FINISHED
from kvmha.vms.system_disks import note_install
from kvmha.vms.system_lock import refuse_busy, vm_lock
from kvmha.vms.system_processes import guests

_COPY_SECONDS = 24 * 3600.0
_COPY_MEMORY = 4 * 1024**3  # bytes: a header can ask for any table
_PERCENT = re.compile(r"\((\d+)\.\d+/100%\)")


@dataclass(frozen=True)
class Preview:
    """The restore of ``backup``: the data of its ``Plan``, and the VM's ``entry`` if it is new."""

    backup: str
    plan: Mapping[str, Any]
    entry: Mapping[str, Any] = field(default_factory=dict)


@looks
def preview(here: Here, request: Request) -> Preview:
    """Return what ``restore`` would do. It reads the manifests, and not yet the disks."""
    work = survey(here, request)
    refuse_busy(str(work.folder))
    return Preview(work.backup.name, _plan(work, _stopping(here, work)).to_dict(), work.entry)


@acts
def restore(here: Here, request: Request, expect: str) -> Plan:
    """Do what ``preview`` has returned with the digest ``expect``; return what is left to say."""
    name = request.name
    with vm_lock(str(survey(here, request).folder), f"a restore on {here.node}"):
        work = survey(here, request)
        stopping = _stopping(here, work)
        todo = _plan(work, stopping)
        todo.refuse_stale(expect)
        if not todo:
            return todo
        record = replace(work.before, starts=_starts(work, stopping))
        with _copies(here, work):
            _write_record(work, record)
            if stopping is not None:
                here.tell(f"stopping {name}")
                vm_power.stop(here, (name,))
            if name in guests():
                raise Refused(f"{name} still runs on {here.node}", hint=f"virsh shutdown {name}")
            _exchange(here, work, replace(request, backup=work.backup.name))
        if work.vm.install.is_wanted:  # a deployment would repeat an installation that was begun
            note_install(here.cluster, work.vm, FINISHED)
        if work.entry:
            _write_record(work, replace(record, result=work.result()))
        files.write(xml_path(work.folder), work.xml, mode=0o600)
        return Plan() if work.entry else _finish(here, work, stopping)


def _finish(here: Here, work: Restore, stopping: Plan | None) -> Plan:
    name = work.vm.name
    if _starts(work, stopping):
        here.tell(f"starting {name}")
        done = vm_power.start(here, (name,))
    elif work.before.xml:
        done = Plan(notes=(f"{name} stays stopped",))
    else:
        start = f", then: {command_line('start_vm', name)}" if stopping is not None else ""
        done = Plan(notes=(f"now let the cluster take {name} over: {DEPLOY}{start}",))
    files.remove(record_path(work.folder))
    return done


def _stopping(here: Here, work: Restore) -> Plan | None:
    """Return the stop of the VM; None if the cluster has no resource for it."""
    name = work.vm.name
    if work.entry or not retries.instances(pacemaker.status(here.runner), f"vm-{name}"):
        return None
    return vm_power.plan_stop(here, (name,))


def _starts(work: Restore, stopping: Plan | None) -> bool:
    """Return True if the VM was meant to run before this restore, or before a killed one."""
    can_start = stopping is not None and bool(work.before.xml) and not work.vm.stopped
    return can_start and (bool(stopping) or work.before.starts)


def _plan(work: Restore, stopping: Plan | None) -> Plan:
    name, source = work.vm.name, f"backup {work.backup.name}"
    if work.is_done:
        return Plan(notes=(f"{name} is restored from {source} already",))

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
    if work.firmware or work.backup.has_firmware:
        new = f"UEFI and TPM state of {source}" if work.backup.has_firmware else "none"
        changes.append(change(f"domain:{name}:firmware", new, exists=bool(work.firmware)))
    if work.xml != work.before.xml:
        old, new = ("as created", "UUID and MACs") if work.before.xml else (None, "hardware")
        changes.append(Change.between(f"domain:{name}", old, f"{new} of {source}"))
    if _starts(work, stopping):
        changes.append(Change(Action.RUN, f"vm:{name}", None, "start"))
    left_out = f"not taken from the backup: {', '.join(work.left_out)}"
    return Plan(tuple(changes), notes=(left_out,) if work.left_out else ())


@contextmanager
def _copies(here: Here, work: Restore) -> Iterator[None]:
    """Write each new file under a hidden name, whole and durably; remove the rest at the end."""
    file_disks = [disk for disk in work.disks if not disk.is_device]

    def remove() -> None:
        for disk in file_disks:
            files.remove(_hidden(disk.path))
        files.remove_folder(_hidden(work.folder / "firmware"))

    remove()
    try:
        with work.backup.verified(here.tell):
            state = work.backup.firmware(work.vm.name)
            files.make_folder(work.folder)
            for disk in file_disks:
                _copy_file(here, work, disk)
            for file, data in state.items():
                path = _hidden(work.folder / "firmware") / file
                files.make_folder(path.parent, mode=0o711)
                files.write(path, data, mode=0o600)
                files.sync(path.parent.parent)
        yield
    finally:
        remove()


def _copy_file(here: Here, work: Restore, disk: Destination) -> None:
    path, saved = _hidden(disk.path), work.backup.layers(disk.disk.target)
    files.make_folder(path.parent)
    needed = min(disk.disk.size, sum(layer.stat().st_size for layer in saved))
    hint = "free some space, or grow the filesystem"
    host.require_space(path.parent, needed, f"the restore of {disk.path.name}", hint)
    files.opened(path, "create").close()
    _convert(here, work, disk, [], path)
    files.sync(path)


def _exchange(here: Here, work: Restore, request: Request) -> None:
    """Replace disks and firmware state. From the first change on, the VM has no domain XML."""
    devices = [disk for disk in work.disks if disk.is_device]
    volumes = [disk.volume for disk in work.vm.disks if disk.volume]
    if volumes:  # Pacemaker may move them now, and fences a node that has one open
        pacemaker.settle(here.runner, here.cluster.deadlines.resources / 1000)
    with lvm.active(here.runner, volumes):
        for disk in devices:
            refuse_small(disk)
        command = command_line("restore_vm", *request.words(), "test=True")
        files.write(xml_path(work.folder), domain.unfinished(work.vm.name, command), mode=0o600)
        with work.backup.unchanged():
            for disk in devices:
                with blockdev.held(str(disk.path)) as taken:
                    whole = replace(disk, size=disk_io.size(taken.path))
                    _convert(here, work, whole, ["-n", "-t", "none"], Path(taken.path))
                    files.sync(taken.path)
    for disk in work.disks:
        if not disk.is_device:
            files.rename(_hidden(disk.path), disk.path)
    for path in work.firmware:
        (files.remove_folder if path.is_dir() else files.remove)(path)
    for path in sorted(_hidden(work.folder / "firmware").glob("*")):
        files.rename(path, work.folder / path.name)


def _convert(here: Here, work: Restore, disk: Destination, options: list[str], path: Path) -> None:
    """Write ``disk`` to ``path``, and zeros up to its size. No bitmap comes along."""
    chain: dict[str, Any] | None = None
    for layer in reversed(work.backup.layers(disk.disk.target)):
        file = {"driver": "file", "filename": str(layer)}
        chain = {"driver": "qcow2", "file": file, "backing": chain}  # whatever the header says
    zeros = {"driver": "null-co", "size": disk.size - disk.disk.size, "read-zeroes": True}
    sources = [chain, zeros] if zeros["size"] else [chain]
    tell = percents(here.tell, f"{work.vm.name}: restoring {disk.disk.target}")

    def report(text: str) -> None:
        for percent in _PERCENT.findall(text)[-1:]:
            tell(int(percent))

    argv = ["qemu-img", "convert", "-p", "-O", disk.format, *options]
    argv += [*(f"json:{json.dumps(source)}" for source in sources), str(path)]
    here.runner.follow(argv, report, timeout=_COPY_SECONDS, memory=_COPY_MEMORY)


def _hidden(path: Path) -> Path:
    return path.with_name(f".{path.name}.restored")


def _write_record(work: Restore, record: Record) -> None:
    text = records.text_of(record)
    files.write(record_path(work.folder), text, mode=0o600)
