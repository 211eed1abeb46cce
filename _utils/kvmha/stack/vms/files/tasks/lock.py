"""The cluster-wide lock that lets only one job at a time work on a VM's files.

OCFS2 and GFS2 take flock(2) for all nodes, and release the lock of a node that was fenced.
"""

from __future__ import annotations

import fcntl
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path

from kvmha.core import files, printable
from kvmha.core.errors import TimedOut
from kvmha.core.memo import cached_query
from kvmha.core.plan import Plan
from kvmha.core.wait import eventually
from kvmha.stack.history import caller
from kvmha.stack.vms.files.tasks.record import (
    GIVING_WAY,
    busy,
    cancellation,
    gives_way,
    is_blocking,
)

_WAIT_SECONDS = 10.0
_USER = "\nuser\t"  # a line of its own: the first one identifies the job
ENDING_SECONDS = 120.0  # that a cancelled task may take to clean up


@contextmanager
def vm_lock(folder: str, job: str, *, wait: bool = True) -> Iterator[None]:
    """Lock the VM of ``folder`` for ``job`` ("a backup on ha-host1"); the folder need not exist.

    If a backup or restore test holds the lock, it is cancelled, unless ``job`` is also one of these
    two. Raises Refused, naming the holder, if the lock is still taken after some seconds. With
    ``wait=False``, a taken lock raises at once, and nothing is cancelled.
    """
    path, seconds = _path(folder), _WAIT_SECONDS if wait else 0
    with files.opened(path, "append") as stream:

        def locked() -> str:
            if _try_flock(stream.fileno()):
                return ""
            if wait and not gives_way(job):
                make_way(folder, job)
            return "" if _try_flock(stream.fileno()) else "locked"

        try:
            eventually(locked, timeout=seconds, interval=0.2)
        except TimedOut:
            raise busy(Path(folder).name, _job(path), _user(folder)) from None
        stream.truncate(0)
        user = caller.current().user
        stream.write((f"{job}{_USER}{user}" if user else job).encode())
        stream.flush()
        yield


@contextmanager
def vm_locks(folders: Iterable[str], job: str) -> Iterator[None]:
    """Lock several VMs, except those whose filesystem is not mounted here."""
    with ExitStack() as stack:
        for folder in folders:
            if Path(folder).is_dir():
                stack.enter_context(vm_lock(folder, job))
        yield


def holder(folder: str) -> str:
    """Return the job that has locked the VM of ``folder``, or an empty string."""
    path = _path(folder)
    try:
        with files.reading(path) as stream:
            return "" if _try_flock(stream.fileno(), fcntl.LOCK_SH) else _job(path)
    except FileNotFoundError:
        return ""


def holder_with_user(folder: str) -> str:
    """Return the ``holder`` and the user who has started it, or an empty string."""
    return caller.started_by(job, _user(folder)) if (job := holder(folder)) else ""


def holders(mount: str) -> dict[str, str]:
    """Return VM -> job for the locked VMs on a filesystem, including those not in the pillar."""
    names = sorted(path.stem[1:] for path in Path(mount).glob(".?*.lock") if "@" not in path.name)
    return {name: job for name in names if (job := holder(f"{mount}/{name}"))}


def is_blocked(folder: str) -> bool:
    """Return True if a long task, other than a backup or restore test, has locked the VM.

    Deployments skip such a VM.
    """
    return is_blocking(holder(folder))


@cached_query
def _cached_holder(folder: str) -> str:
    return holder(folder)


def unless_busy(folder: str, plan: Callable[[], Plan]) -> Plan:
    """Return the result of ``plan()`` for a VM, or only a note if a long task blocks the VM."""
    vm, job = Path(folder).name, _cached_holder(folder)
    if is_blocking(job):
        job = caller.started_by(job, _user(folder))
        return Plan(notes=(f"{vm} is left out, because it is busy with {job}",))
    todo = plan()
    if todo and gives_way(job):
        return replace(todo, impact=(*todo.impact, cancellation(vm, job)))
    return todo


def refuse_busy(folder: str, kind: str = "") -> tuple[str, ...]:
    """Preview ``vm_lock``: raise Refused, or return a note on the task that would be cancelled.

    ``kind`` is the kind of task that needs the lock. A backup or restore test must pass it, because
    these two are refused instead of cancelling the lock's holder.
    """
    if (job := holder(folder)) and (kind in GIVING_WAY or not gives_way(job)):
        raise busy(Path(folder).name, job, _user(folder))
    return (cancellation(Path(folder).name, job),) if job else ()


def make_way(folder: str, job: str) -> None:
    """Cancel a running backup or restore test of the VM, so that ``job`` can take the lock.

    Raises TimedOut if the cancelled task does not release the lock in time.
    """
    if gives_way(other := holder(folder)):
        end(folder, other, f"for {job}")


def end(folder: str, job: str, reason: str) -> None:
    """Cancel ``job``, and wait until it has released the VM's lock; else raise TimedOut."""

    def going_on() -> str:
        if holder(folder) != job:
            return ""
        ask_to_end(folder, reason, job)
        return f"{Path(folder).name} is still busy with {job}"

    try:
        eventually(going_on, timeout=ENDING_SECONDS, interval=0.2)
    except TimedOut as error:
        hint = f"it ends when that is safe; see salt-run kvmha.tasks {Path(folder).name}"
        raise TimedOut(error.message, hint=hint) from None


def ask_to_end(folder: str, reason: str, job: str = "") -> None:
    """Request the cancellation of ``job``, by default the holder of the VM's lock.

    ``reason`` follows "cancelled" in messages ("for a move"). The request is another line in the
    lock file, for which even a full filesystem has room. It names the job, because the lock may
    have changed hands meanwhile.
    """
    if (job := job or holder(folder)) and not asked_to_end(folder):
        with files.opened(_path(folder), "append") as stream:
            stream.write(f"\n{job}\t{reason}".encode())


def asked_to_end(folder: str) -> str:
    """Return the reason if the lock's holder has been asked to cancel, else an empty string."""
    job, *lines = (files.read(_path(folder)) or "").split("\n")
    reasons = (line.partition("\t")[2] for line in lines if line.startswith(f"{job}\t"))
    return printable.line(next(reasons, ""))


def _try_flock(descriptor: int, kind: int = fcntl.LOCK_EX) -> bool:
    try:
        fcntl.flock(descriptor, kind | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def _path(folder: str) -> Path:
    return Path(folder).with_name(f".{Path(folder).name}.lock")


def _job(path: Path) -> str:
    return printable.line((files.read(path) or "").partition("\n")[0] or "another job")


def _user(folder: str) -> str:
    return printable.line(printable.short((files.read(_path(folder)) or "").partition(_USER)[2]))
