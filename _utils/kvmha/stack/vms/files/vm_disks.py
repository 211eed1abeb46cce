"""Fills a VM's volumes and devices, writes its cloud-init seed, and records the progress.

The record is ``disks.json`` beside the domain XML. It is written before the first byte of a disk
and after the last. A killed run may leave a disk half-written, and the device path may later lead
to another disk. So a half-written disk is recognised by a unique mark, which is both in the record
and on the device. The first MiB is written last: as long as the disk begins with zeros, nobody else
has used it.
"""

from __future__ import annotations

import os
import tempfile
import uuid
from collections.abc import Mapping
from contextlib import AbstractContextManager
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import consent, files, records
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.model.vms.disks import Disk
from kvmha.stack.disks import blockdev, disk_io, disk_sources, identity, owners
from kvmha.stack.disks.format_written import RECORD, Written
from kvmha.stack.disks.samples import PAGE
from kvmha.stack.vms.domain import desired_disks as domain_disks
from kvmha.stack.vms.files import images
from kvmha.stack.vms.files.tasks.lock import vm_lock

_MAKERS = (("xorriso", "-as", "mkisofs"), ("genisoimage",), ("mkisofs",))
_EPOCH = "315532800"  # 1980: a medium is the same, whenever it is written


def observe(
    runner: Runner, spec: ClusterSpec, vm: Vm, texts: Mapping[str, str]
) -> domain_disks.ObservedDisks:
    """Return the state of the volumes, devices, seed and installation of ``vm``. Only reads.

    ``texts`` are the fetched files of its seed. The filesystem of ``vm`` must be mounted. Raises
    Refused if a disk belongs to something else: see ``owners.refuse``.
    """
    owners.refuse(spec, vm)
    record = _read_record(spec, vm)
    blocks = {
        disk.place: _observe_block(runner, spec, vm, disk) for disk in domain_disks.block_disks(vm)
    }
    return domain_disks.ObservedDisks(
        blocks=blocks,
        seed=written_seed(spec, vm),
        wanted_seed=domain_disks.digest(texts),
        install=record.install,
    )


def alone(spec: ClusterSpec, vm: Vm) -> AbstractContextManager[None]:
    """Lock ``vm`` while a deployment makes or changes it; see ``vm_lock``."""
    return vm_lock(spec.folder_of(vm), "a deployment")


def make_block(
    runner: Runner,
    spec: ClusterSpec,
    vm: Vm,
    disk: Disk,
    *,
    source: str,
    on_progress: images.OnProgress,
) -> None:
    """Fill the volume or device ``disk`` from the file ``source``, or leave it empty.

    Call it within ``alone``. Does nothing if the disk is recorded as finished. Probes the device
    for data again, because it may not have been active when the plan was made. Raises Refused for
    data that the user has not consented to overwrite, unless the device itself shows that it is
    from an interrupted run of kvmha.
    """
    if disk.existing or _entry(spec, vm, disk).get("state") == domain_disks.FINISHED:
        return
    name = disk_sources.path_of(spec, vm, disk)
    with blockdev.held(name) as taken:
        path, size = taken.path, disk_io.size(taken.path)
        if size < disk.size:
            hint = "check that the pillar names the right disk and size"
            raise KvmhaError(f"{name} has {size} bytes, expected at least {disk.size}", hint=hint)
        state = _state(runner, spec, vm, disk, path)
        if state != domain_disks.FILLED:
            lost = _loss(runner, path, state, _entry(spec, vm, disk))
            consent.refuse(
                [consent.foreign(name, lost.signatures, spec.consent.overwrite, lost.stamp)]
            )
            if source:
                images.require_fit(source, size)
            note = lost.noted(f"disk {disk.place} of {vm.name}, begun as {uuid.uuid4().hex}")
            begun = {"mark": note.text, "gave_up": note.gave_up}
            _note(spec, vm, disk, domain_disks.STARTED, **begun)
            blockdev.wipe(runner, taken, note)
            head, rest = _fill(runner, path, source, on_progress)
            last = (blockdev.note_offset(path), rest)
            stamps = {
                "headless": blockdev.stamp(path, last),
                "stamp": blockdev.stamp(path, last, (0, head)),
            }
            _note(spec, vm, disk, domain_disks.FILLED, **begun, **stamps)
            blockdev.write_last(path, rest)
            disk_io.write_at(path, 0, head)
        _note(spec, vm, disk, domain_disks.FINISHED, identity=identity.identity(path))


def _fill(
    runner: Runner, path: str, source: str, on_progress: images.OnProgress
) -> tuple[bytes, bytes]:
    """Write the image ``source`` to ``path``; return the two parts that must be written last.

    These are the image's first MiB, and the page that overwrites kvmha's mark. That mark identifies
    the device as half-written.
    """
    size, end = disk_io.size(path), blockdev.note_offset(path)
    head = rest = b""
    if source:
        begin = min(MIB, end)
        head, rest = images.fill_device(
            runner, path, source, size=size, begin=begin, end=end, on_progress=on_progress
        )
    return head, rest.ljust(PAGE, b"\0")


def note_format(spec: ClusterSpec, vm: Vm, path: str, format: str) -> None:
    """Record the format of the file ``path`` before it is made: no domain XML names it yet."""
    if made_as(spec, vm, path) != format:
        record = _read_record(spec, vm)
        _write_record(spec, vm, replace(record, disks={**record.disks, path: {"format": format}}))


def made_as(spec: ClusterSpec, vm: Vm, path: str) -> str:
    """Return the format in which kvmha created the file ``path``; raw if none is recorded."""
    return _read_record(spec, vm).disks.get(path, {}).get("format", "raw")


def written_seed(spec: ClusterSpec, vm: Vm) -> str:
    """Return the digest of the seed that kvmha has written for ``vm``; empty without one."""
    is_there = Path(domain_disks.seed_path(spec, vm)).exists()
    return _read_record(spec, vm).seed if is_there else ""


def write_seed(runner: Runner, spec: ClusterSpec, vm: Vm, texts: Mapping[str, str]) -> None:
    """Write the cloud-init seed of ``vm`` with the files ``texts``; delete it if there are none."""
    path = Path(domain_disks.seed_path(spec, vm))
    if texts:
        write_medium(runner, path, "cidata", texts)
    else:
        files.remove(path)
    _write_record(spec, vm, replace(_read_record(spec, vm), seed=domain_disks.digest(texts)))


def write_medium(runner: Runner, path: Path, label: str, texts: Mapping[str, str]) -> None:
    """Write an ISO 9660 image with the files ``texts``, readable for root alone.

    The same texts give the same bytes with the same program: xorriso, genisoimage or mkisofs,
    whichever is there.
    """
    with tempfile.TemporaryDirectory() as folder:
        inside = Path(folder, "files")
        for name, text in texts.items():
            files.write(inside / name, text)
            os.utime(inside / name, (int(_EPOCH),) * 2)
        os.utime(inside, (int(_EPOCH),) * 2)
        made = Path(folder, "iso")
        _make_iso(runner, ["-quiet", "-o", str(made), "-V", label, "-J", "-r", str(inside)])
        files.write(path, made.read_bytes(), mode=0o600)


def note_install(spec: ClusterSpec, vm: Vm, state: str) -> None:
    """Record that the installer of ``vm`` was started, or has finished."""
    _write_record(spec, vm, replace(_read_record(spec, vm), install=state))


def awaits_installer(spec: ClusterSpec, vm: Vm) -> bool:
    """Return True if ``vm`` has its disks, and its unattended installation has yet to succeed."""
    if not vm.install.is_unattended or any(disk.existing for disk in vm.disks):
        return False
    return _read_record(spec, vm).install == domain_disks.STARTED


def _make_iso(runner: Runner, options: list[str]) -> None:
    for maker in _MAKERS:
        argv, env = [*maker, *options], {"SOURCE_DATE_EPOCH": _EPOCH}
        if runner.attempt(argv, ok=(0,), env=env, timeout=300):
            return
    raise KvmhaError("this node has no program to create ISO images", hint="install xorriso")


def _observe_block(runner: Runner, spec: ClusterSpec, vm: Vm, disk: Disk) -> domain_disks.Block:
    path = disk_sources.path_of(spec, vm, disk)
    if disk.volume and not Path(path).exists():
        return domain_disks.Block(record=_entry(spec, vm, disk).get("state", ""))
    disk_io.require(path)
    state = _state(runner, spec, vm, disk, path)
    settled = disk.existing or state in (domain_disks.FILLED, domain_disks.FINISHED)
    lost = consent.Loss() if settled else _loss(runner, path, state, _entry(spec, vm, disk))
    return domain_disks.Block(disk_io.size(path), lost.signatures, state, lost.stamp)


def _loss(runner: Runner, path: str, state: str, entry: Mapping[str, str]) -> consent.Loss:
    """Return the data that writing to ``path`` would destroy. ``state`` comes from ``_state``."""
    if state == domain_disks.STARTED:
        return consent.left_by(consent.Note(entry["mark"], entry["gave_up"]))
    return consent.Loss(blockdev.probe(runner, path), partial(blockdev.stamp, path))


def _state(runner: Runner, spec: ClusterSpec, vm: Vm, disk: Disk, path: str) -> str:
    """Return how far ``disk`` has been written; empty if ``path`` does not match the record.

    The record alone proves nothing: the SAN may have given the name to another disk since, or
    somebody may have restored a backup there. Raises KvmhaError if a finished disk has been
    replaced by another.
    """
    entry = _entry(spec, vm, disk)
    state = str(entry.get("state", ""))
    if state == domain_disks.FINISHED and not disk.existing:
        was, now = entry.get("identity", ""), identity.identity(path)
        if was and now and was != now:
            raise KvmhaError(
                f"{path} is not the disk that {vm.name} was created with: expected {was}, found "
                f"{now}",
                hint="specify the original disk with its /dev/disk/by-id name; to use this disk "
                "with its data, set existing: true; to use it as a new disk, remove its "
                f"entry from {_record_path(spec, vm)}",
            )
    if state in (domain_disks.STARTED, domain_disks.FILLED):
        note = blockdev.read_note(path)
        if note.text:
            is_ours = consent.is_rest(blockdev.probe(runner, path), note, entry.get("mark", ""))
            return domain_disks.STARTED if is_ours else ""
        if state == domain_disks.STARTED:
            return ""
        stamps = {entry.get("headless"): domain_disks.STARTED, entry.get("stamp"): state}
        return stamps.get(blockdev.stamp(path), "")
    return state


def _entry(spec: ClusterSpec, vm: Vm, disk: Disk) -> dict[str, Any]:
    """Return the entry of ``disk`` in ``disks.json``."""
    return dict(_read_record(spec, vm).disks.get(disk.place, {}))


def _note(spec: ClusterSpec, vm: Vm, disk: Disk, state: str, **more: str) -> None:
    record = _read_record(spec, vm)
    entry = {"state": state, "source": disk.source, "checksum": disk.checksum, **more}
    _write_record(spec, vm, replace(record, disks={**record.disks, disk.place: entry}))


def _record_path(spec: ClusterSpec, vm: Vm) -> Path:
    return Path(spec.folder_of(vm), RECORD)


def _read_record(spec: ClusterSpec, vm: Vm) -> Written:
    path = _record_path(spec, vm)
    hint = (
        f"set existing: true for the volumes and devices that {vm.name} has data on, then: "
        f"{records.removal(path)}"
    )
    return records.parse(Written, files.read(path), path, hint=hint) or Written()


def _write_record(spec: ClusterSpec, vm: Vm, record: Written) -> None:
    files.write(_record_path(spec, vm), records.text_of(record, sort_keys=True), mode=0o600)
