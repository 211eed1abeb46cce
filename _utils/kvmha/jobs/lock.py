"""The queue of the commands that change a cluster. See ADR 114.

A command takes a numbered ticket, and runs when no earlier ticket excludes its scope. A ticket
counts while its process has a POSIX record lock (fcntl(2)) on the byte of that number. The lock
ends with the process, however that ends, and children do not inherit it: no lock is ever stale.
"""

from __future__ import annotations

import fcntl
import os
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, replace
from pathlib import Path
from typing import BinaryIO
from urllib.parse import quote

from kvmha.core import files, printable, records
from kvmha.core.errors import KvmhaError, Refused, TimedOut, of_system
from kvmha.core.immutable import immutable
from kvmha.core.values import utc
from kvmha.core.wait import eventually
from kvmha.jobs import roles
from kvmha.jobs.salt_adapter import commands
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import CLUSTER, Scope
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.history.caller import started_by
from kvmha.stack.resources import migration_time

_COUNTER = 0  # the byte that is locked while a process takes a number, or rewrites a shared file
_COUNTER_SECONDS = 60
_POLL_SECONDS = 0.2


class Outdated(BaseException):
    """Another command has changed the VMs since this one read the pillar, so it must begin again.

    It is no error, and passes their handlers.
    """


@immutable
class Ticket:
    """A command's place in the queue: its ``job`` for people, and its ``scope``."""

    job: str = "another job"
    scope: Scope = CLUSTER


@dataclass
class _Held:
    """This process's ``ticket``, its ``file``, and the ``stream`` that has its lock.

    ``earlier`` are the texts of all tickets that the queue had before, also of ended commands.
    """

    stream: BinaryIO
    file: Path
    ticket: Ticket
    earlier: tuple[str | None, ...] = ()


# Closing any descriptor of a file ends the process's locks on it, so each is opened only once.
_held: dict[Path, _Held] = {}


def acquire(master: Master, cluster: ClusterSpec, job: str, scope: Scope = CLUSTER) -> None:
    """Lock ``scope`` for ``job`` ("a deployment") until ``release``, or the end of the process.

    Waits for the earlier commands that exclude it, and raises Refused after ``deadlines.queue``.
    A process that needs more than it has goes to the end of the queue, so none wait in a circle.
    Raises Outdated if the command can begin again, and has to.
    """
    roles.require_scope(master, scope)
    path = _path(master, cluster)
    if path in _held and _held[path].ticket.scope.covers(scope):
        return
    release()
    text = f"{job} since {utc(master.world.now())} (PID {os.getpid()})"
    user = command.entry.user if (command := commands.current()) else ""
    try:
        _join(path, Ticket(started_by(text, user), scope))
        _await_turn(master, cluster, path)
    except OSError as error:
        release()
        message = f"cannot lock cluster {cluster.cluster.name} in {path.parent}: {error.strerror}"
        raise KvmhaError(message, hint=of_system(error).hint) from None
    except KvmhaError:
        release()
        raise
    if master.run.is_outdated():
        raise Outdated


def covers(scope: Scope) -> bool:
    """Return True if this process has locked ``scope``."""
    return any(held.ticket.scope.covers(scope) for held in _held.values())


def keep_only_vms() -> None:
    """Let other commands start and rearrange VMs; this one keeps its own VMs."""
    for held in _held.values():
        scope = replace(held.ticket.scope, starts=False, rearranges=False)
        held.ticket = replace(held.ticket, scope=scope)
        files.write(held.file, records.text_of(held.ticket))


def release() -> None:
    """Unlock all that this process has locked. The next command removes the ticket's file."""
    while _held:
        _held.popitem()[1].stream.close()


def own_ticket() -> Ticket | None:
    """Return the ticket that this process holds."""
    return next((held.ticket for held in _held.values()), None)


def follows(ticket: Ticket) -> bool:
    """Return True if the queue has had no other ticket between ``ticket`` and the present one."""
    return any(held.earlier == (records.text_of(ticket),) for held in _held.values())


def holder(master: Master, cluster: ClusterSpec) -> str:
    """Return the first job of another process in the queue of ``cluster``; else nothing."""
    path = _path(master, cluster)
    if path in _held or not path.exists():
        return ""
    with files.reading(path) as stream:
        return next((printable.line(it.job) for it in _tickets(stream, _files(path))), "")


@contextmanager
def rewriting(master: Master, cluster: ClusterSpec) -> Iterator[None]:
    """Keep others out of a short block that rewrites a record of all VMs."""
    path = _path(master, cluster)
    opened = nullcontext(_held[path].stream) if path in _held else files.opened(path, "append")
    with opened as stream, _counter(path, stream):
        yield


def _join(path: Path, ticket: Ticket) -> None:
    """Put ``ticket`` at the end of the queue, and remove those of ended commands."""
    folder = path.with_suffix(".queue")
    files.make_folder(path.parent, mode=0o700)
    files.make_folder(folder, mode=0o700)
    held = _held[path] = _Held(files.opened(path, "append"), folder, ticket)
    with _counter(path, held.stream):
        number, held.earlier = _COUNTER + 1, tuple(map(files.read, _files(path)))
        for file in _files(path):
            if _is_locked(held.stream, file):
                number = int(file.name) + 1
            else:
                files.remove(file)
        while not _try_lock(held.stream, number):  # somebody has cleared the master's cache
            number += 1
        held.file = folder / str(number)
        files.write(held.file, records.text_of(ticket))


def _await_turn(master: Master, cluster: ClusterSpec, path: Path) -> None:
    held, told = _held[path], ""
    earlier = [file for file in _files(path) if int(file.name) < int(held.file.name)]

    def waiting() -> str:
        nonlocal told
        ahead = [
            it for it in _tickets(held.stream, earlier) if it.scope.excludes(held.ticket.scope)
        ]
        if not ahead:
            return ""
        if (job := printable.line(ahead[0].job)) != told:
            more = f", and {len(ahead) - 1} more" if ahead[1:] else ""
            master.progress(f"waiting for {job}{more}")
            told = job
        return f"waiting for {job}"

    limit = cluster.deadlines.queue.total_seconds()
    try:
        if waiting():
            master.wait(waiting, timeout=limit, interval=_POLL_SECONDS)
    except TimedOut:
        raise Refused(
            f"cluster {cluster.cluster.name} is busy with {told}; "
            f"nothing was changed after a wait of {limit:.0f} s",
            hint="repeat the command when that job has finished, or raise deadlines.queue; "
            "if the job hangs, end its process on the master, and repeat it later",
        ) from None


def _files(path: Path) -> list[Path]:
    """Return the files of all tickets, in the order of the queue."""
    found = (file for file in path.with_suffix(".queue").glob("*") if file.name.isdecimal())
    return sorted(found, key=lambda file: int(file.name))


def _tickets(stream: BinaryIO, listed: Iterable[Path]) -> Iterator[Ticket]:
    """Yield the tickets of other, living processes. A damaged one stands for the whole cluster."""
    for file in listed:
        if _is_locked(stream, file) and (text := files.read(file)) is not None:
            yield records.parse_cache(Ticket, text, file) or Ticket()


def _is_locked(stream: BinaryIO, file: Path) -> bool:
    os.lseek(stream.fileno(), int(file.name), os.SEEK_SET)
    try:
        os.lockf(stream.fileno(), os.F_TEST, 1)
    except (BlockingIOError, PermissionError):
        return True
    return False


def _try_lock(stream: BinaryIO, byte: int) -> bool:
    try:
        fcntl.lockf(stream, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, byte)
    except (BlockingIOError, PermissionError):
        return False
    return True


@contextmanager
def _counter(path: Path, stream: BinaryIO) -> Iterator[None]:
    try:
        eventually(
            lambda: "" if _try_lock(stream, _COUNTER) else "locked",
            timeout=_COUNTER_SECONDS,
            interval=0.01,
        )
    except TimedOut:
        text = f"another process has locked {path} for {_COUNTER_SECONDS} s"
        raise Refused(text, hint="find it with lslocks, and end it if it hangs") from None
    try:
        yield
    finally:
        fcntl.lockf(stream, fcntl.LOCK_UN, 1, _COUNTER)


def _path(master: Master, cluster: ClusterSpec) -> Path:
    return Path(master.opts["cachedir"], "kvmha", f"{cluster.cluster.first_name}.lock")


@contextmanager
def only_one(master: Master, cluster: ClusterSpec, name: str, job: str) -> Iterator[None]:
    """Keep a second ``job`` out of the block, in which tasks unlock the cluster; else Refused."""
    path = _path(master, cluster).with_suffix(f".{name}")
    files.make_folder(path.parent, mode=0o700)
    with files.opened(path, "append") as stream:
        try:
            fcntl.lockf(stream, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except (BlockingIOError, PermissionError):
            raise Refused(
                f"cluster {cluster.cluster.name} is busy with {job}; nothing was changed",
                hint="wait for its end; salt-run kvmha.watch shows the cluster meanwhile",
            ) from None
        yield


def wait_until_idle(master: Master, cluster: ClusterSpec, ask: Callable[[], Iterable[str]]) -> None:
    """Wait for the work that a killed run has left on the nodes.

    The lock ended with that run. ``ask`` returns the nodes that are busy.
    """
    told = ""

    def busy() -> str:
        nonlocal told
        nodes = ", ".join(ask())
        if nodes and nodes != told:
            master.progress(f"  waiting for an earlier run on {nodes}")
            told = nodes
        return f"{nodes}: an earlier run is still in progress" if nodes else ""

    master.wait(busy, timeout=migration_time.to_settle(cluster), interval=5)


def mark_at_work(master: Master, minions: Iterable[str]) -> dict[str, Path]:
    """Record that ``minions`` are about to get work; return the file to remove when each answers.

    A killed run leaves these marks with its scope, so the next one knows which nodes it must hear.
    """
    scope = next((held.ticket.scope for held in _held.values()), CLUSTER)
    marks = {minion: _marks(master, minion) / os.urandom(8).hex() for minion in minions}
    for mark in marks.values():
        files.make_folder(mark.parent, mode=0o700)
        files.write(mark, records.text_of(scope))
    return marks


def marks_of(master: Master, minion: str) -> list[Path]:
    """Return the marks of the unanswered work on ``minion`` that excludes this process's scope.

    The commands that left them have ended, or this one would still be waiting in the queue.
    """
    own = next((held.ticket.scope for held in _held.values()), CLUSTER)
    texts = {mark: files.read(mark) for mark in _marks(master, minion).glob("[!.]*")}
    return [
        mark
        for mark, text in texts.items()
        if text is not None and own.excludes(records.parse_cache(Scope, text, mark) or CLUSTER)
    ]


def _marks(master: Master, minion: str) -> Path:
    return Path(master.opts["cachedir"], "kvmha", f"{quote(minion, safe='')}.at-work")
