"""Looking at a disk before a filesystem is made on it, and making it."""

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
    """Return the filesystem that is called ``name``; raise KvmhaError naming those there are."""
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
    """Return what ``of_kind`` does; raise Refused where its disk has another use as well."""
    item = of_kind(spec, name, kinds)
    owners.refuse_doubled(spec, item.device)
    return item


def status(
    spec: HasStorage,
    kind: str,
    inspect: Callable[[str], Volume | None],
    describe: Callable[[Filesystem, Volume], dict[str, Any]],
) -> dict[str, dict[str, Any]]:
    """Return what every filesystem of type ``kind`` is like, seen from this node.

    Name -> device, formatted, mounted (here), error, and what ``describe`` tells of the volume that
    ``inspect`` finds on the device.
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
    """Return what ``device`` carries, and who uses it on this node. Changes nothing."""
    return storage_desired.ObservedDisk(
        signatures=blockdev.probe(runner, device),
        size=disk_io.size(device),
        note=_note(device),
        in_use=blockdev.in_use(device),
        stamp=partial(blockdev.stamp, device),
    )


def _note(device: str) -> Note:
    """A GFS2 that has grown covers the place of the note, and a guest may have written there."""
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
    """Do what ``build.plan`` found by ``observed`` on ``disk``, which was taken before that.

    Raises KvmhaError when the filesystem is not there then, StalePlan when somebody else wrote to
    the disk since it was taken.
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
    """Run mkfs, which ends with this run: the next one begins it again."""
    runner.follow(argv, lambda _: None, timeout=3600)


def on_disk(argv: Sequence[str], device: str, disk: blockdev.Held) -> list[str]:
    """Return a command for the disk that was taken, whatever ``device`` leads to by now."""
    return [disk.path if argument == device else argument for argument in argv]
