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

from kvmha.model.storage import Filesystem
from kvmha.stack.agents.state import OCFS2_OPTIONS

OPPOSITE = {"sync": "async", "barrier=1": "barrier=0"}


def options(filesystem: Filesystem) -> list[str]:
    """Return kvmha's options for ``filesystem``, except those that the pillar turns off."""
    own = filesystem.options.split(",")
    return [option for option in OCFS2_OPTIONS.split(",") if OPPOSITE[option] not in own]


def missing(filesystem: Filesystem, current: Sequence[str]) -> str:
    """Return the options to add to a mount that has ``current``; none if it is read-only."""
    return ",".join(it for it in options(filesystem) if "rw" in current and it not in current)


def remount_command(filesystem: Filesystem, current: Sequence[str]) -> list[str]:
    """Return the command that keeps the ``current`` options, and adds the missing ones.

    Under Pacemaker, the kernel lists ``heartbeat=none`` but refuses a remount with it. With the
    device given, mount(8) does not read that list, and mount.ocfs2 adds the options of the stack.
    """
    kept = [it for it in current if not it.startswith(("heartbeat=", "cluster_stack="))]
    wanted = ",".join(filter(None, ("remount", *kept, missing(filesystem, current))))
    return ["mount", "-t", "ocfs2", "-o", wanted, filesystem.device, filesystem.mount]
