"""SBD's start delay, which only a host that may be being fenced needs."""

from __future__ import annotations

import math
import os
import re
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.stack.host import processes

_DROP_IN = "/run/systemd/system/sbd.service.d/kvmha-start.conf"  # gone when the host is fenced
_PID_FILE = Path("/run/sbd.pid")  # written after the delay
_START_TIME = 19  # among the fields of /proc/PID/stat after the name, in ticks since the boot


@contextmanager
def start_delay(runner: Runner, *, skip: bool) -> Iterator[None]:
    """With ``skip``, SBD starts at once within the block."""
    if not skip:
        yield
        return
    try:
        files.write(_DROP_IN, "[Service]\nUnsetEnvironment=SBD_DELAY_START\n")
        runner.run(["systemctl", "daemon-reload"])
        yield
    finally:
        files.remove(_DROP_IN)
        runner.run(["systemctl", "daemon-reload"])


def seconds_left(uptime: float) -> int:
    """Return the seconds for which sbd still sleeps before it lets the cluster services start.

    It sleeps before it forks and retitles itself: ``main`` in its sbd-inquisitor.c.
    """
    for process in () if _PID_FILE.exists() else processes.processes():
        if processes.name(process) == "sbd" and (left := _end_of_delay(process) - uptime) > 0:
            return math.ceil(left)
    return 0


def _end_of_delay(process: Path) -> float:
    """Return the uptime at which ``sbd watch`` wakes up; 0 for another command, or no delay."""
    with suppress(OSError):  # it has ended
        delay = re.search(rb"(?:^|\0)SBD_DELAY_START=(\d+)s?\0", (process / "environ").read_bytes())
        if delay and (process / "cmdline").read_bytes().endswith(b"\0watch\0"):
            ticks = (process / "stat").read_bytes().rpartition(b")")[2].split()[_START_TIME]
            return int(ticks) / os.sysconf("SC_CLK_TCK") + int(delay[1])
    return 0.0
