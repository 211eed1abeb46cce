"""The programs that check and repair filesystems, and the meaning of their results."""

from __future__ import annotations

import os
import re
import shlex
import time
from collections import deque
from collections.abc import Iterable, Sequence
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
_SECONDS = 14 * 24 * 3600  # an interrupted repair can do more harm than any wait
_LINES = 12  # of the output, in a result
_ROUTINE = re.compile(r"Pass \d|Phase \d|Starting |- |\w+ completed in |All passes succeeded")
_OCFS2_QUESTION = re.compile(r"\[[A-Z0-9_]+\] ")
_UNCORRECTED, _OPERATIONAL_ERROR = 4, 8  # fsck(8)
_GFS2_UNLINKED = re.compile(r"Block \d+ \S+ bitmap \w+ 2 \S+ but FSCK saw 0 ")
# fsck.gfs2 -n takes the blocks of an unlinked inode for free, and so doubts all counts: pass5.c.
# Its "Unlinked inode found" is not here, because that marks an inode with bad blocks: pass1.c.
_GFS2_HARMLESS = re.compile(
    r"Block \d+ \S+ bitmap \w+ [12] \S+ but FSCK saw 0 |Bitmap at block .* left inconsistent"
    r"|RG #.* count inconsistent|Resource group counts left|The statfs file (is wrong|was not)"
    r"|(Current|Calculated) statfs values|(blocks|free|dinodes): +\d"
    r"|Initializing fsck|Validating resource group|Level 1 resource group|\(level 1 passed"
    r"|Reconciling bitmaps|fsck.gfs2 complete|.* percent complete"
)
_XFS_DIRTY_LOG = 2
# In a namespace of its own, where neither Pacemaker nor a VM can see the mount.
_REPLAY = ("unshare", "--mount", "sh", "-c", 'mount -t xfs "$0" /tmp && umount /tmp')


@immutable
class Outcome:
    """The result of an fsck run: its exit status, its last lines, and whether it found no errors.

    ``has_unlinked`` means that a clean GFS2 has deleted files whose space is not free yet.
    """

    status: int
    lines: tuple[str, ...]
    is_clean: bool
    has_finished: bool = True
    has_unlinked: bool = False


def log_of(filesystem: Filesystem) -> Path:
    """Return the path of this host's log of all checks and repairs of ``filesystem``."""
    return LOGS / f"fsck-{filesystem.name}.log"


def require_program(runner: Runner, filesystem: Filesystem) -> None:
    """Raise CommandFailed unless the fsck program for ``filesystem`` is installed."""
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
    """Run fsck and accept every repair. Only a later ``check`` shows whether that worked."""
    if filesystem.type != "xfs":
        return _run(runner, filesystem, [_PROGRAMS[filesystem.type], "-y", "-f"])
    outcome = _run(runner, filesystem, ["xfs_repair"])
    if outcome.status != _XFS_DIRTY_LOG:
        return outcome
    _run(runner, filesystem, _REPLAY)
    return _run(runner, filesystem, ["xfs_repair"])


def _run(runner: Runner, filesystem: Filesystem, command: Sequence[str]) -> Outcome:
    """Run ``command`` on the filesystem's device, and evaluate its output.

    The output goes directly to the log file, so that fsck keeps running if the minion is killed.
    """
    argv, path = [*command, filesystem.device], log_of(filesystem)
    runner.run(["blockdev", "--flushbufs", filesystem.device])  # other hosts have written to it
    files.make_folder(LOGS)
    with files.opened(path, "append") as log:
        log.write(f"\n{utc(time.time())}: {shlex.join(argv)}\n".encode())
        log.flush()
        start = os.fstat(log.fileno()).st_size
    logged = ["sh", "-c", 'exec "$@" >> "$0" 2>&1', str(path), *argv]
    status = runner.run(logged, ok=None, timeout=_SECONDS).returncode
    with files.reading(path) as log:
        log.seek(start)
        # A carriage return ends a line of progress.
        parts = (part for raw in log for part in raw.decode(errors="replace").split("\r"))
        return _outcome(filesystem.type, status, filter(None, map(str.strip, parts)))


def _outcome(kind: str, status: int, lines: Iterable[str]) -> Outcome:
    last: deque[str] = deque(maxlen=_LINES)
    has_asked = has_passed = has_unlinked = has_findings = False
    for line in lines:
        has_asked |= bool(_OCFS2_QUESTION.match(line))
        has_passed |= line == "All passes succeeded."
        has_unlinked |= bool(_GFS2_UNLINKED.match(line))
        if not _ROUTINE.match(line):
            has_findings |= not _GFS2_HARMLESS.match(line)
            last.append(printable.short(line, 200))
    if kind == "gfs2" and status == _UNCORRECTED and has_unlinked and not has_findings:
        return Outcome(status, tuple(last), is_clean=True, has_unlinked=True)
    # fsck.ocfs2 exits with 0 whatever it has found, and also if it could not begin a repair.
    if kind == "ocfs2":
        is_clean = status == 0 and has_passed and not has_asked
        return Outcome(status, tuple(last), is_clean, has_finished=has_passed)
    has_finished = status == 0 if kind == "xfs" else 0 <= status < _OPERATIONAL_ERROR
    return Outcome(status, tuple(last), status == 0, has_finished)
