"""An entry of the history, and which entries a full history keeps."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import field
from itertools import pairwise

from kvmha.core.immutable import immutable

COMMAND, STARTED, STOPPED, MOVED = "command", "started", "stopped", "moved"
BEGUN, DONE, FAILED, INTERRUPTED, KILLED = "begun", "done", "failed", "interrupted", "killed"
REFUSED = "refused"  # a command that has changed nothing
CONVERTED = "message-"  # begins the ID of an event that an earlier release has stored, without VMs
LATEST = 2.0**33  # seconds since 1970; a later time is damage
_LOGGED_WITHIN = 60  # seconds; a command finds its cluster before it writes its beginning
_YEAR = 366 * 86_400


@immutable
class Entry:
    """An event, a task or a command, as ``host`` has recorded it by its own clock.

    A task or command is recorded twice with one ``id``: as BEGUN, and with its ``outcome`` and the
    ``detail`` of that. ``job`` is Salt's job ID. ``former_names`` has those of each of its ``vms``.
    """

    id: str
    time: float
    host: str
    kind: str
    text: str
    vms: tuple[str, ...] = ()
    user: str = ""
    job: str = ""
    outcome: str = ""
    detail: str = ""
    ended: float = 0.0
    former_names: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    has_single_lines = True

    def __post_init__(self) -> None:
        if not (0 <= self.time < LATEST and 0 <= self.ended < LATEST):
            raise ValueError("its time is out of range")


def merged(entries: Iterable[Entry]) -> list[Entry]:
    """Return each entry once, with its outcome if that is known; the oldest first."""
    progress = sorted(entries, key=lambda it: (it.outcome != BEGUN, it.ended, len(it.vms)))
    return sorted({it.id: it for it in progress}.values(), key=lambda it: it.time)


def in_order(entries: Iterable[Entry], logs: Iterable[Iterable[Entry]]) -> list[Entry]:
    """Sort ``entries`` by time, but keep the order in which each of ``logs`` has their beginnings.

    The two differ after a clock was set back. Its later time is taken as the right one.
    """
    listed = list(entries)
    ranks = {it.id: (it.time, 0) for it in listed}
    for log in logs:
        begun = [it.id for it in log if it.outcome == BEGUN and it.id in ranks]
        for later, earlier in pairwise(reversed(begun)):
            time, place = ranks[later]
            if ranks[earlier][0] > time + _LOGGED_WITHIN:
                ranks[earlier] = time, place - 1
    return sorted(listed, key=lambda it: ranks[it.id])


def worth_keeping(sizes: Iterable[tuple[Entry, int]], room: int, now: float) -> list[Entry]:
    """Return the entries of the last year that fit into ``room`` bytes.

    Each series, such as the failures of one VM, gets the same room for its newest entries. So only
    the longest series lose any.
    """
    used: Counter[object] = Counter()
    ranked = []
    for entry, size in sorted(sizes, key=lambda it: -it[0].time):
        if entry.time > now - _YEAR:
            verb = entry.text.partition(" ")[0] if entry.kind == COMMAND else ""
            series = entry.kind, verb, entry.vms, entry.outcome
            used[series] += size
            ranked.append((used[series], size, entry))
    kept = []
    for _, size, entry in sorted(ranked, key=lambda it: it[0]):
        if (room := room - size) < 0:
            break
        kept.append(entry)
    return kept
