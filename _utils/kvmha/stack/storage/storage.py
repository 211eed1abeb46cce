"""Inspects a disk and creates a filesystem on it: the steps common to all filesystem types."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, TypeVar

from kvmha.core.consent import NO_NOTE, Note
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Plan
from kvmha.core.runner import Runner
from kvmha.model.storage import Filesystem
from kvmha.model.storage_part import HasStorage
from kvmha.stack.disks import blockdev, disk_io, owners
from kvmha.stack.host import host
from kvmha.stack.storage import desired as storage_desired
from kvmha.stack.storage import format_gfs2

Volume = TypeVar("Volume")


def filesystem(spec: HasStorage, name: str) -> Filesystem:
    """Return the pillar's filesystem ``name``; raise KvmhaError if it is unknown."""
    for item in spec.storage.filesystems:
        if item.name == name:
            return item
    known = ", ".join(item.name for item in spec.storage.filesystems) or "none"
    raise KvmhaError(f"unknown filesystem {name!r}", hint=f"storage.filesystems has: {known}")


def of_kind(spec: HasStorage, name: str, kinds: Sequence[str]) -> Filesystem:
    """Return the filesystem ``name``; raise KvmhaError unless its type is one of ``kinds``."""
    item = filesystem(spec, name)
    if item.type not in kinds:
        hint = f"use the state {item.maker}.formatted"
        raise KvmhaError(f"{name} is {item.type}, not {' or '.join(kinds)}", hint=hint)
    return item


def to_make(spec: HasStorage, name: str, kinds: Sequence[str]) -> Filesystem:
    """Return the filesystem ``name`` to format; raise Refused if its disk has another use.

    Raises KvmhaError unless its type is one of ``kinds``.
    """
    item = of_kind(spec, name, kinds)
    owners.refuse_doubled(spec, item.device)
    return item


def status(
    spec: HasStorage,
    kind: str,
    inspect: Callable[[str], Volume | None],
    describe: Callable[[Filesystem, Volume], dict[str, Any]],
) -> dict[str, dict[str, Any]]:
    """Return the status of each filesystem of type ``kind``, as seen from this node.

    Maps each name to device, formatted, mounted (here) and error, plus the keys that ``describe``
    returns for the volume that ``inspect`` finds on the device.
    """
    statuses = {}
    for item in (item for item in spec.storage.filesystems if item.type == kind):
        answer = {
            "device": item.device,
            "formatted": False,
            "mounted": host.type_at(item.mount) == kind,
            "error": "",
        }
        try:
            disk_io.require(item.device)
            volume = inspect(item.device)
            empty = {"error": f"{item.device} contains no {kind.upper()}"}
            answer |= empty if volume is None else describe(item, volume)
        except KvmhaError as error:
            answer["error"] = str(error)
        statuses[item.name] = answer
    return statuses


def observe(runner: Runner, device: str) -> storage_desired.ObservedDisk:
    """Return the signatures and size of ``device``, and its use on this node. Changes nothing."""
    return storage_desired.ObservedDisk(
        signatures=blockdev.probe(runner, device),
        size=disk_io.size(device),
        note=_note(device),
        in_use=blockdev.in_use(device),
        stamp=partial(blockdev.stamp, device),
    )


def _note(device: str) -> Note:
    """Read the progress note that kvmha writes near the end of ``device``.

    Returns NO_NOTE if a GFS2 filesystem has grown over the note's offset, because the bytes there
    may then be a guest's data.
    """
    with suppress(ValueError):
        if format_gfs2.end(partial(disk_io.read, device)) > blockdev.note_offset(device):
            return NO_NOTE
    return blockdev.read_note(device)


def carry_out(
    runner: Runner,
    todo: Plan,
    desired: storage_desired.DesiredFilesystem,
    disk: blockdev.Held,
    mkfs: Sequence[str],
    *,
    observed: storage_desired.ObservedDisk,
    is_there: Callable[[], bool],
) -> None:
    """Apply ``todo``: wipe ``disk``, run ``mkfs``, and mark the disk with its owner.

    The caller must have opened ``disk`` exclusively before it took the observation ``observed``,
    and must have kept it open. Raises KvmhaError if the callback ``is_there`` does not find the new
    filesystem, and StalePlan if another process wrote to the disk meanwhile.
    """
    device = desired.filesystem.device
    if any(change.action is not Action.DELETE for change in todo.changes):
        blockdev.wipe(runner, disk, storage_desired.loss(desired, observed).noted(desired.note))
        make(runner, on_disk(mkfs, device, disk))
        if not is_there():
            raise KvmhaError(
                f"{mkfs[0]} succeeded, but the new filesystem was not found on {device}",
                hint="check the kernel log for disk errors",
            )
    if todo:
        blockdev.leave_note(disk.path, desired.owner)


def make(runner: Runner, argv: Sequence[str]) -> None:
    """Run the mkfs command ``argv``. It ends if this run is killed; the next run starts over."""
    runner.follow(argv, lambda _: None, timeout=3600)


def on_disk(argv: Sequence[str], device: str, disk: blockdev.Held) -> list[str]:
    """Return ``argv`` with ``device`` replaced by the kernel device name of the opened ``disk``.

    ``device`` may be a symlink, which could point to another disk by the time the command runs.
    """
    return [disk.path if argument == device else argument for argument in argv]
