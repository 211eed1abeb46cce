"""The ids of the entries of ``cib.nodes``: each stands for one node."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from kvmha.core.errors import Problem
from kvmha.model.cib import Cib


def with_ids(words: Cib, ids: Mapping[str | None, str]) -> Cib:
    """Return ``words`` with the ``ids`` of hosts by name: the CIB lacks one that is yet to join."""
    nodes = tuple(replace(node, id=node.id or ids.get(node.name)) for node in words.nodes)
    return replace(words, nodes=nodes)


def problems(before: Any, after: Any) -> Iterator[Problem]:
    """Yield a problem for each node that the CIB ``after`` adds without an id of its own."""
    old, new = (
        [(node.get("id"), node.get("uname")) for node in root.iterfind("configuration/nodes/node")]
        for root in (before, after)
    )
    known = ", ".join(name for number, name in new if number and name) or "none"
    hint = f"known nodes: {known}; a remote node that is not among them needs its name as id"
    owners = dict(old)
    for number, name in new:
        if not number and not name:
            yield Problem("cib.nodes", "an entry has no name", f"one of {known}", "NODE_UNKNOWN")
        elif not number:
            yield Problem("cib.nodes", f"there is no node '{name}'", hint, "NODE_UNKNOWN")
        elif (number, name) not in old and (owner := owners.setdefault(number, name)) != name:
            text = f"'{name}' cannot have the id {number} of '{owner}'"
            yield Problem("cib.nodes", text, "correct the name or the id", "NODE_ID_DUPLICATE")
