"""Runs ``./check``, so that none of its processes outlives it and its failures are printed last.

This needs only the standard library: it starts before the environments are installed.
"""

from __future__ import annotations

import ctypes
import os
import signal
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from lab import cache

from kvmha.core import files  # isort: skip - importing lab has put it on the path

FAILURES = "KVMHA_FAILURES"  # names the file to which tests/support/failures.py appends
_UNINTERRUPTED = b"KVMHA_UNINTERRUPTED=1"  # see need_packages in setup.sh
_CLEANUP_SECONDS = 20  # for pytest to thaw filesystems and detach loop devices
_ENDING = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP}
_PR_SET_CHILD_SUBREAPER = 36


def main(command: Sequence[str]) -> int:
    """Run ``command``; return its exit status, or 128 and the signal that ended it."""
    # Daemons leave their session and their parent. This keeps them among our descendants.
    ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    signal.pthread_sigmask(signal.SIG_BLOCK, {*_ENDING, signal.SIGCHLD})
    failures = cache.cache_root() / f"failures-{os.getpid()}"  # a chroot sees the cache, too
    files.write(failures, "")
    child = os.posix_spawnp(
        command[0], list(command), os.environ | {FAILURES: str(failures)},
        setsigmask=(), setsigdef=(signal.SIGINT, signal.SIGPIPE, signal.SIGXFSZ),
    )  # fmt: skip
    status = _wait(child)
    if status > 128 or not os.environ.get("KVMHA_LAB"):  # that lab is meant to stay
        _kill_descendants()
    if failed := failures.read_text(encoding="utf-8"):
        _say(f"\n== Failed\n{failed.rstrip()}")
    elif status > 128:
        _say(f"\n== Ended by signal {status - 128}; no test had failed")
    files.remove(failures)
    return status


def _say(text: str) -> None:
    with suppress(OSError):  # the terminal may be gone, and the processes must still be ended
        print(text, flush=True)


def _wait(child: int) -> int:
    while child not in (ended := _reap()):
        received = signal.sigwaitinfo({*_ENDING, signal.SIGCHLD})
        if received.si_signo in _ENDING:
            is_ctrl_c = received.si_signo == signal.SIGINT and not received.si_pid
            if not is_ctrl_c:  # that has reached pytest already, and a second one ends its cleanup
                _send(signal.SIGINT)
            _say(f"\n== Ending: the tests have {_CLEANUP_SECONDS} s to clean up")
            deadline = time.monotonic() + _CLEANUP_SECONDS
            while child not in _reap() and time.monotonic() < deadline:
                time.sleep(0.1)
            return 128 + received.si_signo
    return ended[child] if ended[child] >= 0 else 128 - ended[child]


def _kill_descendants() -> None:
    began, has_told = time.monotonic(), False
    while left := _descendants(os.getpid()):
        if not has_told and time.monotonic() > began + 5:
            _say(f"waiting for apt-get or for I/O: ps -fp {','.join(map(str, left))}")
            has_told = True
        _send(signal.SIGKILL)
        time.sleep(0.1)
        _reap()


def _send(number: int) -> None:
    for pid in _descendants(os.getpid()):
        with suppress(OSError):
            if _UNINTERRUPTED in Path(f"/proc/{pid}/environ").read_bytes().split(b"\0"):
                continue
        with suppress(ProcessLookupError):
            os.kill(pid, number)


def _descendants(pid: int) -> list[int]:
    children: list[int] = []
    with suppress(OSError):  # it has just ended
        for listing in Path(f"/proc/{pid}/task").glob("*/children"):
            children += map(int, listing.read_text().split())
    return [each for child in children for each in (child, *_descendants(child))]


def _reap() -> dict[int, int]:
    """Return the exit status of each child that has ended."""
    ended = {}
    with suppress(ChildProcessError):
        while (found := os.waitpid(-1, os.WNOHANG))[0]:
            ended[found[0]] = os.waitstatus_to_exitcode(found[1])
    return ended


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
