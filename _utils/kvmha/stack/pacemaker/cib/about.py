"""Which resources the objects of a CIB are about: what a change of one may disturb."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.stack.pacemaker.cib.match import RESOURCES

_OBJECT = re.compile(r"cib:\w+/([^/@]+)")
# Who waits, or follows: the other one of the two is not disturbed by a constraint.
_DEPENDENT = ("rsc", "then")


def object_id(address: str) -> str:
    """Return the id of the object that a change at ``address`` is in; empty for other places."""
    match = _OBJECT.match(address)
    return match[1] if match else ""


def resources_of(*roots: Any) -> dict[str, frozenset[str]]:
    """Return which resources each object of the CIBs in ``roots`` is about, by the object's id.

    A clone or group is about its members, too, a constraint about those that depend by it.
    """
    resources: dict[str, frozenset[str]] = {}
    sections = [section for root in roots for section in root.iterfind("configuration/resources")]
    objects = [element for section in sections for element in section.iter(*RESOURCES)]
    objects += [
        element for root in roots for element in root.iterfind("configuration/constraints/*")
    ]
    for element in objects:
        identity = element.get("id") or ""
        known = resources.get(identity, frozenset())
        resources[identity] = known.union(_resources(element, resources))
    return resources


def dependents(constraint: Any) -> frozenset[str]:
    """Return the ids of the resources that wait, follow or are placed by ``constraint``."""
    names = [constraint.get(name) for name in _DEPENDENT]
    names += [reference.get("id") for reference in constraint.iter("resource_ref")]
    return frozenset(filter(None, names))


def _resources(element: Any, known: Mapping[str, frozenset[str]]) -> Iterator[str]:
    if element.tag in RESOURCES:
        yield from (resource.get("id") for resource in element.iter(*RESOURCES))
        return
    for name in dependents(element):
        yield from known.get(name, (name,))
