"""When a lasting problem is announced, repeated and ended."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from kvmha.core.values import age
from kvmha.stack.notifications.condition import Condition
from kvmha.stack.notifications.events import RESOLVED, VM_FAILED, Event, listed

# In seconds:
DAY = 86_400.0
_HOLDS = (10.0, 60.0, 600.0, 3600.0)  # that a problem must be gone, by the number of its relapses
_RELAPSE = 3600.0  # after its end
_GATHER = 60.0  # that a message waits for more problems of its kind
_QUOTED = 3  # sentences in a message


@dataclass
class Entry:
    """A problem that ``source`` has reported ``since`` a time. A time of 0 means not yet.

    It was last ``told`` with ``severity``, has been ``gone`` since a time, and that was announced
    when it ``ended``. A message has been ``due`` since a time while it waits for others.
    """

    source: str
    condition: Condition
    since: float = 0.0
    told: float = 0.0
    severity: int = 0
    gone: float = 0.0
    ended: float = 0.0
    due: float = 0.0
    relapses: int = 0

    @property
    def ends_at(self) -> float:
        """When the end of a problem that is gone can be announced."""
        return self.gone + _HOLDS[min(self.relapses, len(_HOLDS) - 1)]


@dataclass
class Tracker:
    """The problems that are open or have just ended, by the keys of their conditions."""

    entries: dict[str, Entry] = field(default_factory=dict)

    def present(self, kind: str) -> dict[str, Entry]:
        """Return the problems of ``kind`` that were just seen or await their end, by subject."""
        entries = (it for it in self.entries.values() if it.condition.kind == kind)
        return {it.condition.subject: it for it in entries if it.told or not it.gone}

    def forget(self, is_stale: Callable[[Entry], bool]) -> None:
        """Drop problems without a message."""
        self.entries = {key: it for key, it in self.entries.items() if not is_stale(it)}

    def see(
        self,
        now: float,
        found: Mapping[str, Iterable[Condition]],
        is_known: Callable[[Entry], bool],
        ending: Callable[[Condition], str],
    ) -> list[Event]:
        """Return the messages that are due, given the conditions ``found`` by each source.

        A problem that was not found is gone only if its state ``is_known``.
        """
        self.forget(lambda it: bool(it.ended) and now > it.ended + _RELAPSE)
        present = {it.key: self._found(now, name, it) for name in found for it in found[name]}
        for key in self.entries.keys() - present.keys():
            self._missing(now, self.entries[key], is_known=is_known(self.entries[key]))
        events: list[Event] = []
        for group in _by_kind(present.values()):
            events += [*_beginnings(now, group), *_reminders(now, group)]
        for group in _by_kind(it for it in self.entries.values() if it.told and it.gone):
            events += _ends(now, group, ending)
        return [event for event in events if event.sentence]

    def _found(self, now: float, source: str, condition: Condition) -> Entry:
        entry = self.entries.setdefault(condition.key, Entry(source, condition))
        entry.condition, entry.since = condition, entry.since or now
        if entry.gone:
            entry.gone = entry.due = 0.0
        return entry

    def _missing(self, now: float, entry: Entry, *, is_known: bool) -> None:
        if not entry.told:
            entry.since = entry.due = 0.0
        if not is_known:
            entry.gone = entry.gone and now  # the wait for its end begins again
        elif not entry.told and not entry.ended:
            del self.entries[entry.condition.key]
        elif not entry.gone:
            entry.gone, entry.due = now, 0.0


def _by_kind(entries: Iterable[Entry]) -> Iterable[list[Entry]]:
    groups: dict[tuple[str, bool], list[Entry]] = {}
    for entry in sorted(entries, key=lambda it: (-it.condition.severity, it.condition.subject)):
        groups.setdefault((entry.condition.kind, entry.condition.is_local), []).append(entry)
    return groups.values()


def _beginnings(now: float, group: Sequence[Entry]) -> Iterator[Event]:
    new = [it for it in group if not it.told or it.condition.severity > it.severity]
    due = [it for it in new if now >= it.since + it.condition.after]
    if any(not it.condition.after for it in due) or _is_gathered(now, due, len(new)):
        for entry in due:
            entry.told, entry.severity = now, entry.condition.severity
            entry.due = entry.ended = 0.0
        first = due[0].condition
        text = _text(due, lambda it: it.sentence)
        is_summary = first.kind == VM_FAILED and all(it.severity for it in due)
        yield Event(first.kind, text, first.sender, subjects=_subjects(due), is_summary=is_summary)


def _reminders(now: float, group: Sequence[Entry]) -> Iterator[Event]:
    told = [it for it in group if it.told and it.condition.sentence]
    if any(now >= it.told + DAY for it in told):
        for entry in told:
            entry.told = now
        first, since = told[0].condition, min(it.since for it in told)
        text = f"Unresolved for {age(now - since)}: {_text(told, lambda it: it.sentence)}"
        yield Event(first.kind, text, first.sender, subjects=_subjects(told))


def _ends(
    now: float, group: Sequence[Entry], ending: Callable[[Condition], str]
) -> Iterator[Event]:
    due = [it for it in group if now >= it.ends_at]
    if _is_gathered(now, due, sum(now + _GATHER >= it.ends_at for it in group)):
        for entry in due:
            entry.ended, entry.relapses = now, entry.relapses + 1
            entry.since = entry.told = entry.due = 0.0
        first = due[0].condition
        sender = first.sender if first.is_local else ""
        yield Event(RESOLVED, _text(due, ending), sender, first.kind, _subjects(due))


def _is_gathered(now: float, due: Sequence[Entry], expected: int) -> bool:
    """Tell whether all ``expected`` problems are due, or one has waited long enough."""
    for entry in due:
        entry.due = entry.due or now
    return any(len(due) == expected or now >= it.due + _GATHER for it in due)


def _subjects(entries: Sequence[Entry]) -> tuple[str, ...]:
    return tuple(it.condition.subject for it in entries)


def _text(entries: Sequence[Entry], sentence: Callable[[Condition], str]) -> str:
    quoted = " ".join(dict.fromkeys(sentence(it.condition) for it in entries[:_QUOTED]))
    rest = listed(it.condition.subject for it in entries[_QUOTED:])
    return f"{quoted} Also: {rest}." if rest else quoted
