"""Whether a pillar is within the limits, measured without expanding its aliases."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from yaml import AliasEvent, CollectionEndEvent, CollectionStartEvent, ScalarEvent

from kvmha.core import limits
from kvmha.core.errors import InvalidInput, Problem
from kvmha.core.limits import Limit, problem

_LISTS = {"nodes": limits.NODES, "vms": limits.VMS}
_ITEM = 4  # the level of a VM in a file: document, kvmha, vms, item
_MERGE = "<<"
_COLLECTIONS = (dict, list, tuple)


def check(document: Any) -> None:
    """Raise InvalidInput if ``document``, the data below ``kvmha``, is past a limit."""
    for key, limit in _LISTS.items() if isinstance(document, Mapping) else ():
        if isinstance(items := document.get(key), list | tuple) and len(items) > limit.most:
            raise InvalidInput("pillar kvmha", [problem(key, limit)])
    if past := next(_excesses(document), None):
        raise InvalidInput("pillar kvmha", [problem("kvmha", past)])


def _excesses(document: Any) -> Iterator[Limit]:
    """Walk the data level by level; the limits end the walk, however much of it is shared."""
    level, left, characters = [document], limits.PILLAR_VALUES.most - 1, 0
    for _ in range(limits.PILLAR_DEPTH.most + 1):
        below: list[Any] = []
        for item in level:
            if isinstance(item, str):
                characters += len(item)
            elif isinstance(item, _COLLECTIONS):
                below += item
                if isinstance(item, dict):
                    below += item.values()
                if len(below) > left:
                    yield limits.PILLAR_VALUES
        if characters > limits.PILLAR.most:
            yield limits.PILLAR
        if not below:
            return
        level, left = below, left - len(below)
    yield limits.PILLAR_DEPTH


def first_excess(events: Iterable[Any]) -> tuple[Any, Problem] | None:
    """Return the event of ``yaml.parse`` at which a file passes a limit, and the problem.

    This comes before the file is loaded: libyaml recurses without a bound, and Salt copies the keys
    that ``<<`` merges.
    """
    anchors: dict[str | None, int] = {}
    # Of each open collection: its anchor, the count before it, and the key that it is the value of.
    around: list[tuple[str | None, int, str]] = []
    written, aliased, items, key = 0, 0, 0, ""
    most_written, most = limits.FILE_VALUES.most, limits.PILLAR_VALUES.most
    for event in events:
        if type(event) is ScalarEvent:
            key = event.value
            written += 1
            aliased -= key == _MERGE  # a merge adds the content of mappings, and nothing else
        elif isinstance(event, CollectionStartEvent):
            around.append((event.anchor, written + aliased, key))
            written += 1
            aliased -= key == _MERGE
            if len(around) > limits.PILLAR_DEPTH.most:
                return event, problem("file", limits.PILLAR_DEPTH)
            if len(around) <= _ITEM:
                items = items + 1 if len(around) == _ITEM else 0
                if items and (found := _too_many(around[1][2], around[2][2], items)):
                    return event, found
        elif isinstance(event, CollectionEndEvent):
            anchor, before, _ = around.pop()
            anchors[anchor], key = max(written + aliased - before, 1), ""
        elif type(event) is AliasEvent:
            written += 1
            aliased += anchors.get(event.anchor, 1) - 1 - (key == _MERGE)
            if written + aliased > most:
                return event, problem("file", limits.PILLAR_VALUES)
        if written > most_written:
            return event, problem("file", limits.FILE_VALUES)
    return None


def _too_many(top: str, key: str, items: int) -> Problem | None:
    limit = _LISTS.get(key) if top == "kvmha" else None
    return problem(key, limit) if limit and items > limit.most else None
