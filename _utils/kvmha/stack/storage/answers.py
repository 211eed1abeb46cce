"""Tests whether a mounted filesystem responds, by a read and a lock with a timeout.

If a disk is gone or the lock manager is blocked, any file access hangs in the kernel, and no signal
ends that. So the test runs in a child process, which is abandoned if it hangs. There is at most one
for each filesystem, since it holds a lock until it ends. Code that reads files there calls this
test first.

The read bypasses the page cache. All nodes lock the same file, so the lock manager has to respond
as well. Only the first test writes: while an array refuses writes, a write makes OCFS2 reset the
host.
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

FOLDER = ".kvmha"  # kvmha's directory on each filesystem
_SHARE = 0.7  # of the time for a check; the rest is for the read that follows
_LOCKS = Path("/run/kvmha")
_FRESH = 1.0  # seconds for which this process reuses a successful test
_MOMENT = 0.5  # seconds for a new holder of the lock to update its mtime, or to release it
_answered: dict[str, float] = {}  # mount point -> when it last responded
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
    """Raise KvmhaError unless ``filesystem`` responds within 70% of ``deadlines.check``.

    The rest of that time is left for the caller's read.
    """
    require(filesystem, _SHARE * spec.deadlines.check.total_seconds())


def require(filesystem: Filesystem, seconds: float, *, light: bool = False) -> None:
    """Raise KvmhaError if ``filesystem`` is mounted but does not respond within ``seconds``.

    Also raises if another filesystem type is mounted there. ``light`` starts no test, and only
    detects an earlier test that still hangs.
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
        while not _try_lock(handle):
            overdue = time.time() > os.fstat(handle).st_mtime + seconds
            if time.monotonic() > began + (_MOMENT if overdue else seconds):
                raise _no_response(handle)
            pause(0.05)
        if not light and time.monotonic() > _answered.get(filesystem.mount, -_FRESH) + _FRESH:
            _test(filesystem, began + seconds - time.monotonic(), handle)


def _test(filesystem: Filesystem, seconds: float, lock: int) -> None:
    """Read and lock the test file in a child process; raise KvmhaError if that fails or hangs.

    The child inherits the file descriptor ``lock``. The modification time of that descriptor's file
    records when the test began.
    """
    os.utime(lock)
    command = ["sh", "-c", _TEST, "sh", f"{filesystem.mount}/{FOLDER}"]
    try:
        Runner().run(command, timeout=max(seconds, 0.1), descriptors=[lock])
    except CommandFailed as error:
        if error.returncode is None:
            raise _no_response(lock) from None
        raise KvmhaError(error.output) from None
    _answered[filesystem.mount] = time.monotonic()


def _try_lock(handle: int) -> bool:
    """Take the file lock without blocking; return False if another process holds it."""
    try:
        fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _no_response(lock: int) -> KvmhaError:
    return KvmhaError(f"no response since {utc(os.fstat(lock).st_mtime)}")
