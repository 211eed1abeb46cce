"""The guard that lets the other hosts fence a waiting one: sbd must depend on its disks.

Without its disks, sbd feeds the watchdog as long as the host reports quorum, and a waiting host
does. With its watcher of corosync stopped, sbd needs the disks, whatever becomes of this service.
"""

from __future__ import annotations

import os
import re
import signal
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from kvmha.core.immutable import immutable
from kvmha.stack.host import processes

_DISK = re.compile(r"sbd: watcher: (\S+) - slot: (\d+)")
_CLUSTER = "sbd: watcher: Cluster"
_OF_ROOT = re.compile(r"^Uid:\s0\s", re.MULTILINE)  # anybody can choose the title of a process
_STOPPED = re.compile(r"^State:\sT", re.MULTILINE)


@immutable
class Sbd:
    """The running sbd. ``slots`` has this host's slot on each disk that sbd can read.

    ``watcher`` is the ID of the process that watches corosync, or 0.
    """

    is_running: bool
    slots: Mapping[str, int]
    watcher: int
    is_guarded: bool


def find() -> Sbd:
    """Read sbd's state from the titles of its processes."""
    found = list(_processes())
    disks = filter(None, (_DISK.match(title) for _, title, _ in found))
    watchers = ((pid, status) for pid, title, status in found if title.startswith(_CLUSTER))
    watcher, status = next(watchers, (0, ""))
    slots = {disk[1]: int(disk[2]) for disk in disks}
    return Sbd(bool(found), slots, watcher, bool(_STOPPED.search(status)))


def arm(sbd: Sbd) -> None:
    """Stop the watcher, if there is one. Raises OSError if it has just ended."""
    if sbd.watcher:
        os.kill(sbd.watcher, signal.SIGSTOP)


def release(sbd: Sbd) -> None:
    """Let the watcher continue."""
    if sbd.watcher:
        os.kill(sbd.watcher, signal.SIGCONT)


def _processes() -> Iterator[tuple[int, str, str]]:
    """Yield ID, title and status. Only sbd's titles are read, since another one may hang."""
    for process in processes.processes():
        if processes.name(process) == "sbd":
            with suppress(OSError):  # it has ended
                status = _text(process / "status")
                if _OF_ROOT.search(status):
                    yield int(process.name), _text(process / "cmdline"), status


def _text(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace")
