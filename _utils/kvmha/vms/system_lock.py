"""One job at a time works on the files of a VM, whichever node it runs on.

OCFS2 and GFS2 take flock(2) for all nodes, and release the lock of a node that was fenced.
"""

from __future__ import annotations

import fcntl
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from kvmha.core import files, printable
from kvmha.core.errors import Refused, TimedOut
from kvmha.core.wait import eventually

_WAIT_SECONDS = 10.0


@contextmanager
def vm_lock(folder: str, job: str, *, wait: bool = True) -> Iterator[None]:
    """Lock the VM of ``folder`` for ``job`` ("a backup on ha-host1"); the folder need not exist.

    Raises Refused, naming the other job, if that keeps the lock for some seconds; without ``wait``
    at once.
    """
    path, seconds = _path(folder), _WAIT_SECONDS if wait else 0
    with files.opened(path, "append") as stream:
        try:
            eventually(
                lambda: "" if _take(stream.fileno()) else "locked", timeout=seconds, interval=0.2
            )
        except TimedOut:
            raise _busy(folder, _job(path)) from None
        stream.truncate(0)
        stream.write(job.encode())
        stream.flush()
        yield


def holder(folder: str) -> str:
    """Return the job that has locked the VM of ``folder``; nothing if there is none."""
    path = _path(folder)
    try:
        with files.reading(path) as stream:
            return "" if _take(stream.fileno(), fcntl.LOCK_SH) else _job(path)
    except FileNotFoundError:
        return ""


def refuse_busy(folder: str) -> None:
    """Raise Refused if a job has locked the VM of ``folder``: for a preview."""
    if job := holder(folder):
        raise _busy(folder, job)


def ask_to_end(folder: str, reason: str) -> None:
    """Ask the job that has the lock to end; ``reason`` follows "cancelled" ("for a move").

    The request is a second line in the lock's file, for which even a full filesystem has room.
    """
    with files.opened(_path(folder), "append") as stream:
        stream.write(f"\n{reason}".encode())


def asked_to_end(folder: str) -> str:
    """Return the reason of ``ask_to_end``, if it was called since the lock was taken."""
    return printable.line("".join((files.read(_path(folder)) or "").split("\n")[1:2]))


def _busy(folder: str, job: str) -> Refused:
    hint = "repeat the command when that has finished"
    return Refused(f"{Path(folder).name} is busy with {job}", hint=hint)


def _take(descriptor: int, kind: int = fcntl.LOCK_EX) -> bool:
    try:
        fcntl.flock(descriptor, kind | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _path(folder: str) -> Path:
    return Path(folder).with_name(f".{Path(folder).name}.lock")


def _job(path: Path) -> str:
    return printable.line((files.read(path) or "").partition("\n")[0] or "another job")
