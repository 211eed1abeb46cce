"""A task while it runs. It holds its VM's lock and no other. See ADR 72."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import TypeVar

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError, Refused, TimedOut, of_system
from kvmha.host import system_room as room
from kvmha.vms import system_lock as lock
from kvmha.vms.tasks.record import CANCELLED, DONE, FAILED, Record
from kvmha.vms.tasks.system_child import Advance, in_child

R = TypeVar("R")
STALL_SECONDS = 600.0  # a NAS reboots in less
_CHECK_SECONDS, _REPORT_SECONDS = 0.5, 5.0


class Cancelled(Refused):
    """A person or another job has ended the task. That is no failure."""


class Task:
    """The work calls ``advance`` or ``check`` about every second; these raise to end it."""

    def __init__(self, folder: str, record: Record, tell: Callable[[str], None]) -> None:
        self.record, self._folder, self._tell = record, folder, tell
        self._guards: list[Callable[[], None]] = []
        self._position, self._may_cancel = ("", 0), True
        self._advanced = self._reported = time.monotonic()
        self._checked = 0.0

    def advance(self, stage: str, done: int = 0, total: int = 0) -> None:
        """Say how far ``stage`` ("copying vda") is, in any unit; then ``check``.

        Raises TimedOut if that has been the same for too long.
        """
        now = time.monotonic()
        if (stage, done) != self._position:
            self._position, self._advanced = (stage, done), now
        elif now > self._advanced + STALL_SECONDS:
            raise TimedOut(f"{stage} has made no progress for {STALL_SECONDS:g} s")
        self.report(stage, min(100 * done // total, 100) if total else 0)

    def report(self, stage: str, percent: int = 0) -> None:
        """Like ``advance``, for work that has a limit of its own, such as ``Runner.follow``."""
        now = time.monotonic()
        is_due = now >= self._reported + _REPORT_SECONDS and percent != self.record.percent
        if is_due or stage != self.record.stage:
            self._reported = now
            self.write(replace(self.record, stage=stage, percent=percent))
        if is_due:
            self._tell(f"{self.record.vm}: {stage}: {percent} %")
        self.check()

    def check(self) -> None:
        """Raise Cancelled, or the error of a guard, if the task must end."""
        if (now := time.monotonic()) < self._checked + _CHECK_SECONDS:
            return
        self._checked = now
        if self._may_cancel and (reason := lock.asked_to_end(self._folder)):
            raise Cancelled(f"the {self.record.kind} of {self.record.vm} was cancelled {reason}")
        for guard in self._guards:
            guard()

    @contextmanager
    def guarded(self, guard: Callable[[], None]) -> Iterator[None]:
        """Let ``check`` call ``guard`` during the block."""
        self._guards.append(guard)
        try:
            yield
        finally:
            self._guards.remove(guard)

    @contextmanager
    def keeping_room(self, *folders: str | Path) -> Iterator[None]:
        """End the task if one of ``folders`` is down to its reserve during the block."""
        with self.guarded(lambda: room.keep_reserve(folders)):
            yield

    @contextmanager
    def not_cancelled(self) -> Iterator[None]:
        """Ignore cancellations during a block that would leave the VM unusable."""
        self._checked = 0.0
        self.check()
        self._may_cancel = False
        try:
            yield
        finally:
            self._may_cancel = True

    def apart(self, work: Callable[[Advance], R], place: str | Path) -> R:
        """Do ``work`` on the storage ``place``, which may hang: see ``in_child``."""
        return in_child(work, place, STALL_SECONDS, on_advance=self.advance, on_tick=self.check)

    def conclude(self, outcome: str) -> None:
        """Give the result that is listed when the task has ended."""
        self.record = replace(self.record, outcome=outcome)

    def write(self, record: Record) -> None:
        """Replace the record. A full filesystem does not end the task that may make room."""
        self.record = record
        with suppress(KvmhaError, OSError):
            files.write(_path(self._folder, record.kind), records.text_of(record))


@contextmanager
def running(
    folder: str, kind: str, node: str, tell: Callable[[str], None], subject: str = ""
) -> Iterator[Task]:
    """Lock the VM of ``folder``, which need not exist, and record how the block ends."""
    record = Record(Path(folder).name, kind, node, time.time(), subject)
    with lock.vm_lock(folder, record.job):
        task = Task(folder, record, tell)
        task.write(task.record)
        try:
            yield task
        except (KvmhaError, OSError) as error:
            state = CANCELLED if isinstance(error, Cancelled) else FAILED
            text = str(of_system(error) if isinstance(error, OSError) else error)
            task.write(replace(task.record, state=state, ended=time.time(), outcome=text))
            raise
        task.write(replace(task.record, state=DONE, ended=time.time()))


def latest(folder: str, kind: str) -> Record | None:
    """Return the latest task of ``kind`` on the VM of ``folder``, as it was recorded."""
    path = _path(folder, kind)
    return records.parse_cache(Record, files.read(path), path)


def _path(folder: str, kind: str) -> Path:
    return Path(folder).with_name(".tasks") / f"{Path(folder).name}@{kind.replace(' ', '-')}.json"
