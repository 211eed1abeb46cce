"""One job at a time changes a cluster: a deployment, a drill, the restart of a VM.

The lock is a POSIX record lock (fcntl(2)) on a file in the master's cache. It ends with its
process, however that ends, and child processes do not inherit it: there are no stale locks.
"""

from __future__ import annotations

import fcntl
import os
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO
from urllib.parse import quote

from kvmha.core import files, printable
from kvmha.core.errors import KvmhaError, Refused, of_system
from kvmha.core.values import utc
from kvmha.jobs.salt_adapter import commands
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.history.caller import started_by
from kvmha.stack.resources import migration_time

# Closing any descriptor of a file ends the process's lock on it, so each is opened only once.
_held: dict[Path, BinaryIO] = {}


def acquire(master: Master, cluster: ClusterSpec, job: str) -> None:
    """Lock ``cluster`` for ``job`` ("a deployment") until ``release``, or the end of the process.

    Raises Refused, naming the other job, when another process has the lock. Never waits: what the
    user saw in a preview no longer holds after that job.
    """
    name = cluster.cluster.name
    path = _path(master, cluster)
    if path in _held:
        return
    try:
        files.make_folder(path.parent, mode=0o700)
        is_ours = _try_lock(path)
        if is_ours:
            text = f"{job} since {utc(master.world.now())} (PID {os.getpid()})"
            user = command.entry.user if (command := commands.current()) else ""
            files.write(path.with_suffix(".job"), started_by(text, user))
    except OSError as error:
        message = f"cannot lock cluster {name} in {path.parent}: {error.strerror}"
        raise KvmhaError(message, hint=of_system(error).hint) from None
    if not is_ours:
        raise Refused(
            f"cluster {name} is busy with {_job(path)}; nothing was changed",
            hint="repeat the command when that job has finished, or has begun a long copy that "
            "salt-run kvmha.tasks lists; salt-run kvmha.watch shows the cluster meanwhile",
        )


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

    A killed run leaves these marks, so the next one knows which nodes it must hear.
    """
    marks = {minion: _marks(master, minion) / os.urandom(8).hex() for minion in minions}
    for mark in marks.values():
        files.make_folder(mark.parent, mode=0o700)
        files.write(mark, "")
    return marks


def marks_of(master: Master, minion: str) -> list[Path]:
    """Return the marks of the work for which ``minion`` has sent no answer."""
    return list(_marks(master, minion).glob("[!.]*"))


def _marks(master: Master, minion: str) -> Path:
    return Path(master.opts["cachedir"], "kvmha", f"{quote(minion, safe='')}.at-work")


def holder(master: Master, cluster: ClusterSpec) -> str:
    """Return the job of another process that has locked ``cluster``; nothing if there is none."""
    path = _path(master, cluster)
    if path in _held or not path.exists():
        return ""
    with files.reading(path) as stream:
        try:
            os.lockf(stream.fileno(), os.F_TEST, 0)
        except (BlockingIOError, PermissionError):
            return _job(path)
    return ""


def _path(master: Master, cluster: ClusterSpec) -> Path:
    return Path(master.opts["cachedir"], "kvmha", f"{cluster.cluster.first_name}.lock")


def _job(path: Path) -> str:
    return printable.line(files.read(path.with_suffix(".job")) or "another job")


def _try_lock(path: Path) -> bool:
    stream = files.opened(path, "append")
    try:
        fcntl.lockf(stream, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except (BlockingIOError, PermissionError):
        stream.close()
        return False
    _held[path] = stream
    return True


def release() -> None:
    """Unlock all clusters that this process has locked."""
    while _held:
        _held.popitem()[1].close()
