"""Ids of the CIB's elements: the one that is derived where the pillar names none."""

from __future__ import annotations

import itertools
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from typing import Any

from lxml import etree

from kvmha.core.errors import Problem
from kvmha.model.cib import Cib

# Elements that only name another: their ``id`` is no id of their own.
REFERENCES = ("resource_ref", "obj_ref", "role", "role_ref")
# Elements whose ``id`` is a name that something else may have as its id.
NAMED = frozenset({*REFERENCES, "node", "acl_target"})
_SECTIONS = {
    "crm_config": "cib-bootstrap-options",
    "rsc_defaults": "rsc-options",
    "op_defaults": "op-options",
}
# Elements that the schema wants an id of, and that have none in a pillar of few words.
_PARTS = {
    *("nvpair", "instance_attributes", "meta_attributes", "utilization", "cluster_property_set"),
    *("rule", "expression", "date_expression", "rsc_expression", "op_expression", "duration"),
    *("date_spec", "op", "resource_set", "recipient", "attribute", "acl_permission", "read"),
    *("write", "deny", "port-mapping", "storage-mapping", "fencing-level"),
}


def derived_id(element: Any) -> str | None:
    """Return the id that ``element`` gets when none is said; None for what must have its own."""
    if element.tag not in _PARTS or element.get("id-ref") is not None:
        return None
    owner = _owner(element)
    if element.tag == "nvpair":
        wish = f"{owner}-{element.get('name')}"
    elif element.tag == "op":
        wish = f"{owner}-{element.get('name')}-{element.get('interval', '0')}"
    elif element.tag == "fencing-level":
        targets = ("target", "target-pattern", "target-value")
        target = next((element.get(name) for name in targets if element.get(name)), "")
        wish = f"fl-{target}-{element.get('index')}"
    else:
        parent = element.getparent()
        section = _SECTIONS.get(parent.tag) if parent is not None else None
        if parent is not None and parent.tag == "node" and element.tag == "instance_attributes":
            section = owner  # as crm_attribute calls it
        wish = section or f"{owner}-{element.tag}"
    return re.sub(r"[^\w.-]", "-", wish)


def repeated(configuration: Any) -> list[Any]:
    """Return the elements whose id another one before them has; nodes also by their names."""
    used_keys: set[tuple[str, str]] = set()
    duplicates = []
    for element in configuration.iter(etree.Element):
        if element.tag in REFERENCES:
            continue
        namespace = element.tag if element.tag in NAMED else ""
        keys = {(namespace, element.get("id") or "")}
        if element.tag == "node":
            keys.add(("uname", element.get("uname") or ""))
        keys = {key for key in keys if key[1]}
        if keys & used_keys:
            duplicates.append(element)
        used_keys |= keys
    return duplicates


def _set_first(element: Any, identity: str) -> None:
    """Give ``element`` its id as its first attribute: where Pacemaker's own tools have it."""
    rest = element.items()
    element.attrib.clear()
    element.set("id", identity)
    for name, value in rest:
        element.set(name, value)


def _owner(element: Any) -> str:
    for ancestor in element.iterancestors():
        if ancestor.tag == "node":  # its id is a number, which no id may begin with
            return f"nodes-{ancestor.get('id') or ancestor.get('uname')}"
        if ancestor.get("id") and ancestor.tag != "operations":
            return str(ancestor.get("id"))
    return "cib"


def fill(element: Any, taken: Collection[str]) -> list[str]:
    """Give ``element`` and all below it the ids they lack; return those that were made.

    ``taken`` are the ids of the rest of the CIB; a number is added where one is taken.
    """
    own_ids = {part.get("id") for part in element.iter() if part.get("id")}
    new_ids: list[str] = []
    for part in element.iter():
        if part.get("id") is not None:
            if not part.get("id"):  # said to have none
                del part.attrib["id"]
            continue
        derived = derived_id(part)
        if derived is None:
            continue
        names = itertools.chain([derived], (f"{derived}.{number}" for number in itertools.count(2)))
        identity = next(name for name in names if name not in taken and name not in own_ids)
        _set_first(part, identity)
        own_ids.add(identity)
        new_ids.append(identity)
    return new_ids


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
