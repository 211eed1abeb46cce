"""Adds the options of ``desired_flushes`` to the OCFS2 filesystems that this node has mounted."""

from __future__ import annotations

from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.model.storage import Filesystem
from kvmha.model.storage_part import HasStorage
from kvmha.stack.host import host
from kvmha.stack.storage.ocfs2.desired_flushes import missing, remount_command


def remounts(filesystem: Filesystem) -> list[Change]:
    """Return the remount of ``filesystem``, if it is mounted here and lacks an option."""
    if host.type_at(filesystem.mount) != "ocfs2":
        return []
    lacking = missing(filesystem, host.mount_options(filesystem.mount))
    return [Change(Action.RUN, f"remount:{filesystem.mount}", None, lacking)] if lacking else []


def remount(runner: Runner, filesystem: Filesystem) -> None:
    """Add the missing options to the mount of ``filesystem``. Its files stay open."""
    command = remount_command(filesystem, host.mount_options(filesystem.mount))
    hint = "see dmesg; if the storage has stalled, repeat the command when it is back"
    runner.run(command, timeout=300, hint=hint)


def plan(spec: HasStorage) -> Plan:
    """Return the remounts that this node needs."""
    changes = tuple(change for it in spec.storage.filesystems for change in remounts(it))
    return Plan(changes, repr(changes))


def apply(runner: Runner, spec: HasStorage, expect: str | None = None) -> Plan:
    """Do what ``plan`` found. Raises StalePlan when the plan is not the expected one."""
    todo = plan(spec)
    todo.refuse_stale(expect)
    for filesystem in filter(remounts, spec.storage.filesystems):
        remount(runner, filesystem)
    return todo
