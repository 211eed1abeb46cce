"""Records when a job freezes or pauses a guest, so the guest check does not take it for hung.

One file for each VM holds the latest time at which this stall ends, as the host's uptime. The file
needs no cleanup: after a killed job, failed checks are ignored for at most LONGEST_SECONDS.

A job that needs the guest to stay paused also sets a hold, a mark that keeps the resource agent
from resuming the guest. The agent resumes guests that an I/O error has paused. If such an error
came before the job's pause, libvirt still reports the error as the reason. A hold stays set if its
job is killed.

The VM's lock could replace neither file: a freeze outlives a job that is killed, and a backup keeps
the lock for hours.
"""

from __future__ import annotations

import fcntl
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import IO

from kvmha.core import files

FOLDER = Path("/run/kvmha/stalled")  # read by the script of ``desired_monitor``
LONGEST_SECONDS = 300


@contextmanager
def stalling(vm: str) -> Iterator[None]:
    """Have failed guest checks of ``vm`` ignored during the block, in which a job stalls it.

    After an error they stay ignored for a while, because the guest may still be stalled.
    """
    begin(vm)
    yield
    end(vm)


def begin(vm: str) -> None:
    """Have failed guest checks of ``vm`` ignored until ``end``, at most for LONGEST_SECONDS."""
    _ends_in(vm, LONGEST_SECONDS)


def end(vm: str) -> None:
    """Record that the guest of ``vm`` runs again."""
    _ends_in(vm, 0)


def hold(vm: str) -> None:
    """Keep the resource agent from resuming ``vm``, until ``release`` or the VM's stop."""
    with no_new_hold(vm) as stream:
        stream.write(b"held\n")


def release(vm: str) -> None:
    """Allow the resource agent to resume ``vm`` again, after ``hold``."""
    with no_new_hold(vm):
        files.resize(_hold(vm), 0)


@contextmanager
def no_new_hold(vm: str) -> Iterator[IO[bytes]]:
    """Lock the file that marks ``vm`` as held paused, so that no job can set or clear it.

    The resource agent takes the same lock while it resumes ``vm``.
    """
    files.make_folder(FOLDER)
    with files.opened(_hold(vm), "append") as stream:
        fcntl.flock(stream, fcntl.LOCK_EX)
        yield stream


def _hold(vm: str) -> Path:
    return FOLDER / f".{vm}.held"


def _ends_in(vm: str, seconds: int) -> None:
    files.write(FOLDER / vm, f"{time.clock_gettime(time.CLOCK_BOOTTIME) + seconds:.0f}\n")
