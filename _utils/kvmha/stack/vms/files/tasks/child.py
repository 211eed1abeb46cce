"""Runs work on storage that may hang, such as a NAS, in a child process that can be abandoned.

A process that waits for a dead server may be unkillable. If such a process had a file open on the
cluster filesystem, the unmount would fail, and Pacemaker would fence the host.
"""

from __future__ import annotations

import ctypes
import gc
import logging
import os
import signal
import time
import traceback
from collections.abc import Callable
from contextlib import suppress
from multiprocessing.connection import Connection, Pipe
from pathlib import Path
from typing import NoReturn, TypeVar

from kvmha.core import files
from kvmha.core.errors import KvmhaError, TimedOut, of_system
from kvmha.core.wait import eventually
from kvmha.stack.host.format_fstab import mountinfo

R = TypeVar("R")
Advance = Callable[[str, int, int], None]  # the stage, how much of it is done, and of how much
_TICK_SECONDS, _DYING_SECONDS = 0.5, 2.0
_PR_SET_PDEATHSIG = 1
_LEFT_BEHIND = Path("/run/kvmha/left-behind")  # has a file MOUNT.PID for each
_MOST_LEFT_BEHIND = 8  # for each mount
_HINT = "check its server and the network; see: dmesg"


class Hangs(TimedOut):
    """Storage has not responded."""


def in_child(
    work: Callable[[Advance], R],
    place: str | Path,
    seconds: float = 30.0,
    *,
    on_advance: Advance = lambda _stage, _done, _total: None,
    on_tick: Callable[[], None] = lambda: None,
) -> R:
    """Run ``work`` in a forked process; return its result, or raise its KvmhaError.

    ``place`` is the path on the storage that may hang. The fork has none of our files open, and
    must open none on the cluster's storage. It is killed, without running its ``finally``, if this
    process ends or a callback raises. Raises Hangs if ``work`` has not called its progress callback
    for ``seconds``, and at once if many earlier forks still hang.
    """
    _refuse_if_too_many_hung(place)
    reader, writer = Pipe(duplex=False)
    parent = os.getpid()
    if not (child := os.fork()):
        _serve(work, writer, parent)
    writer.close()
    try:
        heard = time.monotonic()
        while True:
            if reader.poll(_TICK_SECONDS):
                kind, value = reader.recv()
                if kind == "result":
                    result: R = value
                    return result
                if kind == "error":
                    raise _rebuild_error(*value)
                heard = time.monotonic()
                on_advance(*value)
            elif time.monotonic() > heard + seconds:
                raise Hangs(f"{place} has not responded for {seconds:g} s", hint=_HINT)
            on_tick()
    except EOFError:
        raise KvmhaError(f"the process for {place} was killed", hint="see: dmesg") from None
    finally:
        reader.close()
        _end(child, place)


def _serve(work: Callable[[Advance], object], writer: Connection, parent: int) -> NoReturn:
    try:
        _isolate(keep=writer.fileno())
        if os.getppid() != parent:  # the parent died before PR_SET_PDEATHSIG was set
            raise SystemExit
        try:
            writer.send(("result", work(lambda *position: writer.send(("advance", position)))))
        except (KvmhaError, OSError) as failure:
            error = of_system(failure) if isinstance(failure, OSError) else failure
            writer.send(("error", (type(error), error.args, vars(error))))
        except Exception:
            writer.send(("error", (RuntimeError, (traceback.format_exc(),), {})))
    finally:
        os._exit(0)


def _isolate(keep: int) -> None:
    """Tie the fork's life to its parent, and close the inherited files and locks but ``keep``.

    The descriptors are pointed at /dev/null, not freed, because inherited objects still use them.
    """
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
    os.setpgid(0, 0)
    for handled in (signal.SIGINT, signal.SIGTERM):
        signal.signal(handled, signal.SIG_DFL)
    logging.disable()
    gc.freeze()
    os.chdir("/")
    nothing = os.open(os.devnull, os.O_RDWR)
    for number in {int(path.name) for path in Path("/proc/self/fd").iterdir()} - {keep, nothing}:
        os.dup2(nothing, number)


def _rebuild_error(
    kind: type[Exception], args: tuple[object, ...], state: dict[str, object]
) -> Exception:
    """Rebuild the child's exception without calling its ``__init__``.

    Pickle would call the class with ``args``, which not all exception classes accept.
    """
    error = kind.__new__(kind)
    error.args = args
    vars(error).update(state)
    return error


def _end(child: int, place: str | Path) -> None:
    """Kill the fork and its process group; record it as left behind if it does not exit."""
    for kill in (os.kill, os.killpg):
        with suppress(ProcessLookupError):
            kill(child, signal.SIGKILL)
    with suppress(OSError):
        try:
            eventually(
                lambda: "" if os.waitpid(child, os.WNOHANG)[0] else "it runs",
                timeout=_DYING_SECONDS,
                interval=0.005,
            )
        except TimedOut:
            files.write(_LEFT_BEHIND / f"{_mount_id(place)}.{child}", "")


def _refuse_if_too_many_hung(place: str | Path) -> None:
    """Raise Hangs if too many earlier forks still hang on the mount of ``place``.

    Each fork that is left behind keeps its memory until the storage responds.
    """
    mounts = []
    with suppress(OSError):
        for path in _LEFT_BEHIND.iterdir():
            if _is_blocked(path.suffix[1:]):
                mounts.append(path.stem)
            else:
                files.remove(path)
    if mounts and (count := mounts.count(_mount_id(place))) >= _MOST_LEFT_BEHIND:
        raise Hangs(f"{place} has not responded to {count} earlier processes", hint=_HINT)


def _is_blocked(pid: str) -> bool:
    with suppress(OSError):
        threads = Path("/proc", pid, "task").iterdir()
        return any(b") D " in (thread / "stat").read_bytes() for thread in threads)
    return False


def _mount_id(place: str | Path) -> str:
    """Return the ID of the mount of ``place``, without accessing it. A new mount has a new ID."""
    mounts = mountinfo(files.read("/proc/self/mountinfo") or "")
    above = {it.point: it.id for it in mounts if Path(place).is_relative_to(it.point)}
    return above[max(above, key=len)] if above else "0"
