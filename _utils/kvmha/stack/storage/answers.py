"""Does a mounted filesystem answer? A read and a lock there tell, with a deadline.

Where a disk is gone or the lock manager waits, whoever touches a file waits in the kernel, and no
signal ends that. So a program of its own does it, and is left behind if need be: one for each
filesystem, since it keeps a lock until it ends. What reads files there asks here first.

The read bypasses the page cache. All nodes lock the same file, so the lock manager has to answer as
well. Only the first test writes: while an array refuses writes, one makes OCFS2 reset the host.
"""

from __future__ import annotations

import fcntl
import os
import time
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.values import utc
from kvmha.core.wait import pause
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.stack.host import host

FOLDER = ".kvmha"  # of ours, on each filesystem
_SHARE = 0.7  # of the time for a check; the rest is for the read that follows
_LOCKS = Path("/run/kvmha")
_FRESH = 1.0  # seconds for which an answer serves what this process reads next
_MOMENT = 0.5  # seconds in which whoever took the lock has set its time, or given it back
_answered: dict[str, float] = {}  # mount point -> when it last did
# The shell itself touches nothing there, so that it can be ended.
_TEST = """\
if ! env test -s "$1/answers"; then
    mkdir -p "$1" &&
    dd if=/dev/zero of="$1/answers" bs=4096 count=1 conv=notrunc oflag=sync,nofollow status=none ||
    exit
fi
dd if="$1/answers" of=/dev/null bs=4096 count=1 iflag=direct,nofollow status=none &&
flock "$1/answers" true
"""


def before_reading(spec: ClusterSpec, filesystem: Filesystem) -> None:
    """Call ``require`` so that a read after it still ends within ``deadlines.check``."""
    require(filesystem, _SHARE * spec.deadlines.check.total_seconds())


def require(filesystem: Filesystem, seconds: float, *, light: bool = False) -> None:
    """Raise KvmhaError unless ``filesystem`` answers within ``seconds``, or nothing is mounted.

    What is mounted has to be of its type. ``light`` makes no test: it tells where an
    earlier test still waits.
    """
    mounted = host.type_at(filesystem.mount)
    if not mounted:
        return
    if mounted != filesystem.type:
        raise KvmhaError(f"{mounted} is mounted, not {filesystem.type}")
    began = time.monotonic()
    files.make_folder(_LOCKS)
    with files.opened(_LOCKS / f"answers-{filesystem.name}", "append") as lock:
        handle = lock.fileno()
        while not _taken(handle):
            overdue = time.time() > os.fstat(handle).st_mtime + seconds
            if time.monotonic() > began + (_MOMENT if overdue else seconds):
                raise _silent(handle)
            pause(0.05)
        if not light and time.monotonic() > _answered.get(filesystem.mount, -_FRESH) + _FRESH:
            _test(filesystem, began + seconds - time.monotonic(), handle)


def _test(filesystem: Filesystem, seconds: float, lock: int) -> None:
    """Read and lock; the program keeps ``lock``, whose time is when the last one began."""
    os.utime(lock)
    command = ["sh", "-c", _TEST, "sh", f"{filesystem.mount}/{FOLDER}"]
    try:
        Runner().run(command, timeout=max(seconds, 0.1), descriptors=[lock])
    except CommandFailed as error:
        if error.returncode is None:
            raise _silent(lock) from None
        raise KvmhaError(error.output) from None
    _answered[filesystem.mount] = time.monotonic()


def _taken(handle: int) -> bool:
    """Take the lock if it is free; tell whether it was."""
    try:
        fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _silent(lock: int) -> KvmhaError:
    return KvmhaError(f"no response since {utc(os.fstat(lock).st_mtime)}")
