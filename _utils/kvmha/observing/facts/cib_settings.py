"""Read the settings of a CIB on which safe recovery depends."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise
from typing import Any

from kvmha.core.values import canonical_name
from kvmha.model.cib import Constraint
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import CibSettings
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources.overlay import merge
from kvmha.stack.resources.shorthands import shorthand

_HOLDERS = ("group", "clone", "master", "bundle")
_PROPERTIES = ("stonith-timeout", "stonith-watchdog-timeout", "no-quorum-policy", cib.SBD_BRIDGE)

Pair = tuple[str, str]  # a resource and its base, each by its outermost group or clone


def of_cib(spec: ClusterSpec, text: str) -> CibSettings:
    """Read the CIB ``text``. A constraint counts under any id, as a set, or as a group's order."""
    root = cib.parse(text)
    devices = root.xpath("configuration/resources//primitive[@class='stonith']/@id")
    return CibSettings(_properties(root), tuple(map(str, devices)), tuple(_lacking(root, spec)))


def _lacking(root: Any, spec: ClusterSpec) -> Iterator[tuple[str, str, str]]:
    tops = _tops(root)
    orders, colocations = set(_orders(root, tops)), set(_colocations(root, tops))
    inner = set(_in_groups(root))
    desired = merge(shorthand(spec, "external/sbd"), spec.cib, whole=True)
    for constraint in desired.constraints:
        needs = _needs(constraint)
        if needs is None or needs[0] not in tops or needs[1] not in tops:
            if needs is not None and needs[0] in tops:
                yield "resource", *needs
            continue
        pair = (tops[needs[0]], tops[needs[1]])
        have = orders if constraint.kind == "order" else colocations
        if pair not in have and needs not in inner:
            yield constraint.kind, *needs


def _needs(constraint: Constraint) -> Pair | None:
    """Return resource and base of a constraint of ours that has to hold; None if optional."""
    if constraint.kind == "order" and constraint.first and constraint.then:
        return constraint.then, constraint.first
    if (
        constraint.kind == "colocation"
        and constraint.rsc
        and constraint.with_rsc
        and constraint.score == "INFINITY"
    ):
        return constraint.rsc, constraint.with_rsc
    return None


def _tops(root: Any) -> dict[str, str]:
    """Return each resource -> the outermost one that holds it."""
    outermost = {}
    for resource in root.iterfind("configuration/resources//"):
        if resource.tag not in (*_HOLDERS, "primitive"):
            continue
        outer = [
            ancestor.get("id") for ancestor in resource.iterancestors() if ancestor.tag in _HOLDERS
        ]
        outermost[resource.get("id")] = outer[-1] if outer else resource.get("id")
    return outermost


def _in_groups(root: Any) -> Iterator[Pair]:
    """Yield the pairs that the order of a group's members makes."""
    for group in root.iter("group"):
        names = [member.get("id") for member in group.iterfind("primitive")]
        yield from ((late, early) for at, late in enumerate(names) for early in names[:at])


def _orders(root: Any, tops: dict[str, str]) -> Iterator[Pair]:
    for order in root.iterfind("configuration/constraints/rsc_order"):
        if order.get("kind", "Mandatory") != "Mandatory" or order.get("score", "1") == "0":
            continue
        if order.get("first"):
            yield _top(tops, order.get("then")), _top(tops, order.get("first"))
        sets = [_members(resource_set, tops) for resource_set in order.iterfind("resource_set")]
        for early, late in pairwise(sets):
            yield from ((then, first) for first in early for then in late)


def _colocations(root: Any, tops: dict[str, str]) -> Iterator[Pair]:
    """Of sets, the last one is the base of the others (Pacemaker Explained)."""
    for colocation in root.iterfind("configuration/constraints/rsc_colocation"):
        if colocation.get("score", "INFINITY") not in ("INFINITY", "+INFINITY", "1000000"):
            continue
        if colocation.get("with-rsc"):
            yield _top(tops, colocation.get("rsc")), _top(tops, colocation.get("with-rsc"))
        sets = [
            _members(resource_set, tops) for resource_set in colocation.iterfind("resource_set")
        ]
        for after, base in pairwise(sets):
            yield from ((rsc, with_rsc) for rsc in after for with_rsc in base)


def _members(resource_set: Any, tops: dict[str, str]) -> list[str]:
    return [_top(tops, ref.get("id")) for ref in resource_set.iterfind("resource_ref")]


def _top(tops: dict[str, str], name: str) -> str:
    return tops.get(name, name)


def _properties(root: Any) -> dict[str, str]:
    """Return the cluster's properties by the name that all releases read; the first one counts."""
    properties: dict[str, str] = {}
    for pair in root.iterfind("configuration/crm_config/cluster_property_set/nvpair"):
        properties.setdefault(canonical_name(pair.get("name") or ""), pair.get("value") or "")
    return {name: properties[name] for name in _PROPERTIES if name in properties}
