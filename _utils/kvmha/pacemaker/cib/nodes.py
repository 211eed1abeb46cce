"""Entries of ``cib.nodes`` that have no id: they stand for a node that has one."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from kvmha.core.errors import Problem
from kvmha.pacemaker.schema import Cib


def with_ids(words: Cib, ids: Mapping[str | None, str]) -> Cib:
    """Return ``words`` with the ``ids`` of hosts by name: the CIB lacks one that is yet to join."""
    nodes = tuple(replace(node, id=node.id or ids.get(node.name)) for node in words.nodes)
    return replace(words, nodes=nodes)


def unknown(root: Any) -> tuple[Problem, ...]:
    """Return a problem for each node in the planned CIB ``root`` that has found no id."""
    known = ", ".join(root.xpath("configuration/nodes/node[@id]/@uname")) or "none"
    hint = f"known nodes: {known}; a remote node that is not among them needs its name as id"
    names = [node.get("uname") for node in root.xpath("configuration/nodes/node[not(@id)]")]
    texts = (f"there is no node '{name}'" if name else "an entry has no name" for name in names)
    return tuple(Problem("cib.nodes", text, hint, "NODE_UNKNOWN") for text in texts)
