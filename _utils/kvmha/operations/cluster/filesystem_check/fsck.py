"""The programs that check and repair filesystems, and the meaning of their results."""

from __future__ import annotations

import os
import re
import shlex
import time
from collections import deque
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from kvmha.core import files, printable
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.core.values import utc
from kvmha.model.storage import Filesystem
from kvmha.stack.storage.gfs2 import gfs2

LOGS = Path("/var/log/kvmha")
_PROGRAMS = {"ocfs2": "fsck.ocfs2", "gfs2": "fsck.gfs2", "ext4": "e2fsck", "xfs": "xfs_repair"}
_SECONDS = 14 * 24 * 3600  # a repair that is cut short can do more harm than any wait
_LINES = 12  # of the output, in a result
_ROUTINE = re.compile(r"Pass \d|Phase \d|Starting |- |\w+ completed in |All passes succeeded")
_OCFS2_QUESTION = re.compile(r"\[[A-Z0-9_]+\] ")
_XFS_DIRTY_LOG = 2
# In a namespace of its own, where neither Pacemaker nor a VM can see the mount.
_REPLAY = ("unshare", "--mount", "sh", "-c", 'mount -t xfs "$0" /tmp && umount /tmp')


@immutable
class Outcome:
    """A program's exit status and last lines, and whether it has found nothing wrong."""

    status: int
    lines: tuple[str, ...]
    is_clean: bool


def log_of(filesystem: Filesystem) -> Path:
    """Return the file with the output of all its checks and repairs on this host."""
    return LOGS / f"fsck-{filesystem.name}.log"


def require_program(runner: Runner, filesystem: Filesystem) -> None:
    """Raise CommandFailed unless the program for ``filesystem`` is installed."""
    runner.run([_PROGRAMS[filesystem.type], "-V"], ok=None)


def check(runner: Runner, filesystem: Filesystem) -> Outcome:
    """Check the unmounted ``filesystem`` without writing to it."""
    options = ["-n"] if filesystem.type == "xfs" else ["-n", "-f"]
    outcome = _run(runner, filesystem, [_PROGRAMS[filesystem.type], *options])
    if outcome.is_clean and filesystem.type == "gfs2":
        volume = gfs2.inspect(filesystem.device)
        if volume and volume.protocol.startswith("fsck_"):  # no host can mount it
            return replace(outcome, is_clean=False, lines=("a repair was interrupted",))
    return outcome


def repair(runner: Runner, filesystem: Filesystem) -> Outcome:
    """Accept every repair that the program offers. Only a ``check`` shows whether that worked."""
    if filesystem.type != "xfs":
        return _run(runner, filesystem, [_PROGRAMS[filesystem.type], "-y", "-f"])
    outcome = _run(runner, filesystem, ["xfs_repair"])
    if outcome.status != _XFS_DIRTY_LOG:
        return outcome
    _run(runner, filesystem, _REPLAY)
    return _run(runner, filesystem, ["xfs_repair"])


def _run(runner: Runner, filesystem: Filesystem, command: Sequence[str]) -> Outcome:
    """The program writes to the log itself, so that it outlives a minion that is killed."""
    argv, path = [*command, filesystem.device], log_of(filesystem)
    runner.run(["blockdev", "--flushbufs", filesystem.device])  # other hosts have written to it
    files.make_folder(LOGS)
    with files.opened(path, "append") as log:
        log.write(f"\n{utc(time.time())}: {shlex.join(argv)}\n".encode())
        log.flush()
        start = os.fstat(log.fileno()).st_size
    logged = ["sh", "-c", 'exec "$@" >> "$0" 2>&1', str(path), *argv]
    status = runner.run(logged, ok=None, timeout=_SECONDS).returncode
    last: deque[str] = deque(maxlen=_LINES)
    has_asked = has_finished = False
    with files.reading(path) as log:
        log.seek(start)
        for line in (raw.decode(errors="replace").strip() for raw in log):
            has_asked |= bool(_OCFS2_QUESTION.match(line))
            has_finished |= line == "All passes succeeded."
            if line and not _ROUTINE.match(line):
                last.append(printable.short(line, 200))
    # fsck.ocfs2 exits with 0 whatever it has found, and also if it could not begin a repair.
    is_trusted = filesystem.type != "ocfs2" or (has_finished and not has_asked)
    return Outcome(status, tuple(last), is_clean=status == 0 and is_trusted)
