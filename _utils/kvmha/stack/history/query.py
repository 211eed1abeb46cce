"""Filters the cluster's event history by VM and time, and formats the entries."""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, timezone
from fnmatch import fnmatchcase
from itertools import chain

from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.values import age, parse_duration, utc
from kvmha.stack.history.entry import (
    BEGUN,
    COMMAND,
    CONVERTED,
    LATEST,
    MOVED,
    REFUSED,
    STARTED,
    STOPPED,
    Entry,
    in_order,
    merged,
)

_NOTICED = 15.0  # seconds after a command in which a watcher may notice its effect


@immutable
class Query:
    """A history filter: a time range, and VM names or glob patterns (none selects all).

    ``host:NAME`` in ``vms`` selects the entries that mention this host.
    """

    vms: tuple[str, ...] = ()
    since: float = 0.0
    until: float = LATEST

    @classmethod
    def parse(cls, vms: Sequence[str], since: str, until: str, now: float) -> Query:
        """Read the arguments of a command; raise KvmhaError for a wrong time."""
        first, last = _time("since", since, now), _time("until", until, now) if until else LATEST
        if first > min(now, last):
            text = f"since ({utc(first)}) is later than {'until' if first > last else 'now'}"
            raise KvmhaError(text, hint="give an earlier time for since")
        return cls(tuple(vms), first, last)

    @property
    def words(self) -> list[str]:
        """For each of ``vms``, a text that each entry about it contains."""
        parts = (re.split(r"^host:|\[.*\]|[*?]", it) for it in self.vms)
        return [max(it, key=len) for it in parts]

    def select(self, *logs: Sequence[Entry]) -> list[Entry]:
        """Return the matching entries of ``logs``, each once, the oldest first."""
        entries = merged(chain(*logs))
        found = self._about_vms(entries) if self.vms else entries
        recent = (it for it in found if self.since <= max(it.time, it.ended))
        return in_order((it for it in recent if it.time < self.until), logs)

    def _about_vms(self, entries: Sequence[Entry]) -> list[Entry]:
        """Return the entries about the selected VMs and hosts, and about related commands.

        A command is related if a selected VM started, stopped or moved while the command ran, or
        just afterwards.
        """
        known = {name for it in entries for name in _names(it)}
        names = {name for name in known if any(fnmatchcase(name, it) for it in self.vms)}
        for entry in reversed(entries):
            names.update(*(old for vm, old in entry.former_names.items() if vm in names))
        own = {it.id for it in entries if names.intersection(_names(it))}
        moves = [it.time for it in entries if it.id in own and it.kind in (STARTED, STOPPED, MOVED)]

        if hosts := {it.removeprefix("host:") for it in self.vms if it.startswith("host:")}:
            own |= {it.id for it in entries if hosts.intersection(_words(it))}

        def may_be_cause(it: Entry) -> bool:
            end = max(it.time, it.ended) + _NOTICED
            has_acted = it.kind == COMMAND and it.outcome != REFUSED
            return has_acted and bisect_left(moves, it.time) < bisect_left(moves, end)

        return [it for it in entries if it.id in own or may_be_cause(it)]


def lines(entries: Sequence[Entry], since: float) -> list[str]:
    """Return ``entries`` as a table."""
    if not entries:
        return [f"Nothing was recorded since {utc(since)}."]
    rows = [
        (utc(it.time, "%Y-%m-%d %H:%M:%S"), it.kind, it.user or "-", sentence(it)) for it in entries
    ]
    return printable.table([("time (UTC)", "event", "user", ""), *rows])


def sentence(entry: Entry) -> str:
    """Return the text of ``entry`` with its outcome."""
    outcome = "begun, no end recorded yet" if entry.outcome == BEGUN else entry.outcome
    if entry.ended:
        outcome += f" after {age(entry.ended - entry.time)}"
    return ": ".join(filter(None, (entry.text, outcome, entry.detail)))


def _names(entry: Entry) -> Sequence[str]:
    return _words(entry) if entry.id.startswith(CONVERTED) else entry.vms


def _words(entry: Entry) -> list[str]:
    return re.findall(r"[\w.-]*\w", entry.text)


def _time(argument: str, text: str, now: float) -> float:
    with suppress(ValueError):
        return max(now - parse_duration(text).total_seconds(), 0)
    with suppress(ValueError):
        moment = datetime.fromisoformat(text.removesuffix("Z"))
        return min(max(moment.replace(tzinfo=moment.tzinfo or timezone.utc).timestamp(), 0), LATEST)
    hint = (
        "give an age such as 12h or 365d, or a time in UTC such as 2026-12-24 or 2026-12-24T18:00"
    )
    raise KvmhaError(f"{argument}: {text!r} is not a time", hint=hint)
