"""Parsers for the report of storage-watch, and for ``dmsetup status`` of multipath maps."""

from __future__ import annotations

import re

from kvmha.core.errors import output_of
from kvmha.core.immutable import immutable

_UNREACHABLE = re.compile(r"^(stalled|lost|damaged) (\S+) (\d+)$", re.MULTILINE)
_MAP = re.compile(r"^(.+): \d+ \d+ multipath (.*)$", re.MULTILINE)
# Device number, active or failed, count of failures: multipath_status in drivers/md/dm-mpath.c.
_PATH = re.compile(r"\d+:\d+ ([AF]) \d+")
FILLING, _FULL = 0.9, 0.99  # used share of a filesystem


@immutable
class Unreachable:
    """Storage without I/O for ``seconds``: ``stalled`` while the host waits, then ``lost``.

    A filesystem that has shut down without a disk error is ``damaged``.
    """

    state: str
    seconds: int


@immutable
class Paths:
    """The numbers of ``active`` and ``failed`` paths of the multipath map ``name``.

    A map that ``queues`` holds I/O while it has no path.
    """

    name: str
    active: int
    failed: int
    queues: bool = True


def check_command(filesystem: str) -> str:
    """Return the command that previews the check of a filesystem."""
    return f"salt-run kvmha.check_filesystem {filesystem} test=True"


@output_of("storage-watch")
def unreachable(text: str) -> dict[str, Unreachable]:
    """Return the lines ``STATE NAME SECONDS`` by name."""
    return {name: Unreachable(state, int(age)) for state, name, age in _UNREACHABLE.findall(text)}


def not_queueing(table: str) -> set[str]:
    """Return the multipath maps in the output of ``dmsetup table`` that fail I/O without a path."""
    return {name for name, rest in _MAP.findall(table) if "queue_if_no_path" not in rest.split()}


def paths(status: str) -> list[Paths]:
    """Return the multipath maps in the output of ``dmsetup status``."""
    maps = ((name, _PATH.findall(rest)) for name, rest in _MAP.findall(status))
    return [Paths(name, states.count("A"), states.count("F")) for name, states in maps]
