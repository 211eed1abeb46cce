"""Runs a long task on a VM, and records its progress. It locks only that VM.

Copying 4 TB takes ten hours: the cluster cannot be locked for that long, and no total time limit
suits all sizes. Lock and record lie on the cluster filesystem, so any node can list the tasks
without a daemon. A running record without the lock means that the task was interrupted.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from dataclasses import replace
from pathlib import Path
from typing import TypeVar

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError, Refused, TimedOut, of_system
from kvmha.stack.history import caller
from kvmha.stack.history.recording import on_host
from kvmha.stack.host import room
from kvmha.stack.vms.files.tasks import lock
from kvmha.stack.vms.files.tasks.child import Advance, in_child
from kvmha.stack.vms.files.tasks.record import (
    CANCELLED,
    DONE,
    FAILED,
    GIVING_WAY,
    INTERRUPTED,
    RUNNING,
    TaskRecord,
)

R = TypeVar("R")
STALL_SECONDS = 600.0  # a NAS reboots in less
_CHECK_SECONDS, _REPORT_SECONDS = 0.5, 5.0
_KEPT_SECONDS = 30 * 86_400  # for a record
_LEAVING = Path("/run/kvmha/leaving")
_LEAVING_SECONDS = 300  # by then the node is in standby
_RECORDS = ".tasks"
_ON_FAILURE: ContextVar[Callable[[TaskRecord], None]] = ContextVar(
    "on_failure", default=lambda _: None
)


class Cancelled(Refused):
    """A user or another job has cancelled the task. This does not count as a failure."""


class Task:
    """A running task on a VM: records its progress, and notices its cancellation.

    The work must call ``advance`` or ``check`` about every second; these raise to abort it.
    """

    def __init__(self, folder: str, record: TaskRecord, tell: Callable[[str], None]) -> None:
        self.record, self._folder, self._tell = record, folder, tell
        self._guards: list[Callable[[], None]] = []
        self._position, self._may_cancel = ("", 0), True
        self._advanced = self._reported = time.monotonic()
        self._checked = 0.0

    def advance(self, stage: str, done: int = 0, total: int = 0) -> None:
        """Report the progress of ``stage`` ("copying vda") in any unit, then call ``check``.

        Raises TimedOut if there has been no progress for STALL_SECONDS.
        """
        now = time.monotonic()
        if (stage, done) != self._position:
            self._position, self._advanced = (stage, done), now
        elif now > self._advanced + STALL_SECONDS:
            raise TimedOut(f"{stage} has made no progress for {STALL_SECONDS:g} s")
        self._show(stage, min(100 * done // total, 100) if total else 0)

    def report(self, stage: str, percent: int = 0) -> None:
        """Report progress in percent, for work with its own timeout, such as ``Runner.follow``."""
        self._advanced = time.monotonic()
        self._show(stage, percent)

    def enter(self, stage: str) -> None:
        """Report the start of ``stage`` without checking for a cancellation."""
        self.write(replace(self.record, stage=stage, percent=0))
        self._tell(f"{self.record.vm}: {stage}")

    def _show(self, stage: str, percent: int) -> None:
        now = time.monotonic()
        is_due = now >= self._reported + _REPORT_SECONDS and percent != self.record.percent
        if is_due or stage != self.record.stage:
            self._reported = now
            self.write(replace(self.record, stage=stage, percent=percent))
        if is_due:
            self._tell(f"{self.record.vm}: {stage}: {percent} %")
        self.check()

    def check(self) -> None:
        """Raise Cancelled if the task was cancelled, then run the checks from ``guarded``."""
        if (now := time.monotonic()) < self._checked + _CHECK_SECONDS:
            return
        self._checked = now
        asked = lock.asked_to_end(self._folder) if self._may_cancel else ""
        if reason := _end_all_reason(self.record.began) or asked:
            raise Cancelled(f"the {self.record.kind} of {self.record.vm} was cancelled {reason}")
        for guard in self._guards:
            guard()

    @contextmanager
    def guarded(self, guard: Callable[[], None]) -> Iterator[None]:
        """Have each ``check`` in the block call ``guard``, which may raise to abort the task."""
        self._guards.append(guard)
        try:
            yield
        finally:
            self._guards.remove(guard)

    @contextmanager
    def keeping_room(self, *folders: str | Path) -> Iterator[None]:
        """While the ``with`` block runs, abort the task if one of ``folders`` runs low on space.

        The limit is the reserve of free space that kvmha keeps on each filesystem: see ``room``.
        """
        with self.guarded(lambda: room.keep_reserve(folders)):
            yield

    @contextmanager
    def not_cancelled(self) -> Iterator[None]:
        """Ignore cancellations during a block where they would leave the VM unusable.

        A cancellation by ``end_all`` still takes effect.
        """
        self._checked = 0.0
        self.check()
        before, self._may_cancel = self._may_cancel, False
        try:
            yield
        finally:
            self._may_cancel = before

    def apart(self, work: Callable[[Advance], R], place: str | Path) -> R:
        """Run ``work`` in a child process, as the storage ``place`` may hang: see ``in_child``."""
        self._advanced = time.monotonic()
        return in_child(work, place, STALL_SECONDS, on_advance=self.advance, on_tick=self.check)

    def conclude(self, outcome: str) -> None:
        """Set the result text that is listed once the task has ended."""
        self.record = replace(self.record, outcome=outcome)

    def write(self, record: TaskRecord) -> None:
        """Store the task's record. Errors are ignored: the task may be freeing a full disk."""
        self.record = record
        with suppress(KvmhaError, OSError):
            files.write(_path(self._folder, record.kind), records.text_of(record))


@contextmanager
def running(
    folder: str, kind: str, node: str, tell: Callable[[str], None], subject: str = ""
) -> Iterator[Task]:
    """Run the block as a task: lock the VM, yield the Task, and record how it ends.

    The VM's ``folder`` need not exist.
    """
    record = TaskRecord(
        Path(folder).name, kind, node, time.time(), subject, user=caller.current().user
    )
    if kind in GIVING_WAY and (reason := _end_all_reason(record.began - _LEAVING_SECONDS)):
        text = f"the tasks on {node} have just been cancelled {reason}"
        raise Refused(text, hint=f"repeat the {kind} in five minutes")
    title = " ".join(filter(None, (kind, subject, f"of {record.vm} on {node}")))
    with lock.vm_lock(folder, record.job), on_host(kind, title, [record.vm]) as recording:
        task = Task(folder, record, tell)
        task.write(record)
        _forget_old(_path(folder, kind).parent)
        try:
            yield task
        except Exception as error:
            state = CANCELLED if isinstance(error, Cancelled) else FAILED
            text = str(of_system(error) if isinstance(error, OSError) else error)
            task.write(replace(task.record, state=state, ended=time.time(), outcome=text))
            recording.end(state, text)
            if state == FAILED:
                _ON_FAILURE.get()(task.record)
            raise
        task.write(replace(task.record, state=DONE, ended=time.time()))
        recording.end(DONE, task.record.outcome)


@contextmanager
def watched(on_failure: Callable[[TaskRecord], None]) -> Iterator[None]:
    """Call ``on_failure`` for each task that fails during the block."""
    token = _ON_FAILURE.set(on_failure)
    try:
        yield
    finally:
        _ON_FAILURE.reset(token)


def end_all(reason: str) -> None:
    """Cancel all tasks of this node, and refuse new backups for five minutes.

    Call it before the node unmounts the cluster filesystems. It does not access them, because any
    access blocks while the node has no quorum.
    """
    files.write(_LEAVING, reason)


def admit() -> None:
    """Allow backups and restore tests on this node again, after ``end_all``."""
    files.remove(_LEAVING)


def _end_all_reason(moment: float) -> str:
    with suppress(OSError):
        if _LEAVING.stat().st_mtime >= moment:
            return files.read(_LEAVING) or ""
    return ""


def listed(mount: str) -> Iterator[TaskRecord]:
    """Yield the task records on a filesystem. A running one without its lock is "interrupted"."""
    for path in sorted(Path(mount, _RECORDS).glob("*.json")):
        record = _read(path)
        if record and record.state == RUNNING:
            is_alive = lock.holder(f"{mount}/{path.name.rpartition('@')[0]}") == record.job
            again = _read(path)  # it may have ended meanwhile
            if not is_alive and again == record:
                again = replace(record, state=INTERRUPTED, outcome=record.next_step)
            record = again
        if record:
            yield record


def _forget_old(folder: Path) -> None:
    with suppress(OSError):
        for path in folder.iterdir():
            if path.stat().st_mtime < time.time() - _KEPT_SECONDS:
                files.remove(path)


def latest(folder: str, kind: str) -> TaskRecord | None:
    """Return the latest task of ``kind`` on the VM of ``folder``, as it was recorded."""
    return _read(_path(folder, kind))


def _read(path: Path) -> TaskRecord | None:
    return records.parse_cache(TaskRecord, files.read(path), path)


def _path(folder: str, kind: str) -> Path:
    vm, word = Path(folder), kind.replace(" ", "-")
    return vm.with_name(_RECORDS) / f"{vm.name}@{word}.json"
