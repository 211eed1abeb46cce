"""The mount options without which OCFS2 loses writes that a guest has flushed.

``sync``: a direct write into a hole changes the file's extents, but ``fsync`` does not commit
that change (fs/ocfs2/aops.c: ``ocfs2_dio_end_io_write`` records no transaction for
``ocfs2_sync_file``). On a synchronous mount, the write commits the journal itself, unless it is
asynchronous I/O. ``barrier=1``: by default, OCFS2 passes no flush on to the array.

The Filesystem agent and fstab mount with these options. They are not in the CIB, where a changed
parameter restarts the filesystem's VMs.
"""

from __future__ import annotations

from collections.abc import Sequence

from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.model.storage import Filesystem
from kvmha.model.storage_part import HasStorage
from kvmha.stack.agents.state import OCFS2_OPTIONS
from kvmha.stack.host import host

OPPOSITE = {"sync": "async", "barrier=1": "barrier=0"}


def options(filesystem: Filesystem) -> list[str]:
    """Return kvmha's options for ``filesystem``, except those that the pillar turns off."""
    own = filesystem.options.split(",")
    return [option for option in OCFS2_OPTIONS.split(",") if OPPOSITE[option] not in own]


def missing(filesystem: Filesystem, current: Sequence[str]) -> str:
    """Return the options to add to a mount that has ``current``; none if it is read-only."""
    return ",".join(it for it in options(filesystem) if "rw" in current and it not in current)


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


def remount_command(filesystem: Filesystem, current: Sequence[str]) -> list[str]:
    """Return the command that keeps the ``current`` options, and adds the missing ones.

    Under Pacemaker, the kernel lists ``heartbeat=none`` but refuses a remount with it. With the
    device given, mount(8) does not read that list, and mount.ocfs2 adds the options of the stack.
    """
    kept = [it for it in current if not it.startswith(("heartbeat=", "cluster_stack="))]
    wanted = ",".join(filter(None, ("remount", *kept, missing(filesystem, current))))
    return ["mount", "-t", "ocfs2", "-o", wanted, filesystem.device, filesystem.mount]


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
