"""What of the CIB in use would make a drill do harm."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.values import boolean, canonical_name, duration, milliseconds
from kvmha.pacemaker.cib import document as cib
from kvmha.pacemaker.overlay import merge
from kvmha.pacemaker.resources import shorthand
from kvmha.pacemaker.schema import Constraint
from kvmha.spec import timeouts
from kvmha.spec.cluster import ClusterSpec

_HOLDERS = ("group", "clone", "master", "bundle")
_MEND = "pacemaker.configured"

Pair = tuple[str, str]  # resource, and what it needs; both by the outermost that holds them


def problems(spec: ClusterSpec, text: str) -> list[str]:
    """Return what in the CIB ``text`` speaks against a drill, as sentences.

    What ``spec`` says of the cluster decides which constraints there have to be, and its
    timeouts how long fencing takes. A constraint counts whatever its id is, also as a set, and
    so does the order within a group.
    """
    try:
        root = cib.parse(text)
    except KvmhaError as error:
        return [str(error)]
    properties = _properties(root)
    return [
        *_fencing(root, properties, spec),
        *_policy(properties),
        *_maintenance(root, properties),
        *_constraints(root, spec),
    ]


def _fencing(root: Any, properties: dict[str, str], spec: ClusterSpec) -> Iterator[str]:
    if not _is_true(properties.get("stonith-enabled", "true")):
        yield f"stonith-enabled is false: without fencing, a VM can run twice (hint: {_MEND})"
    devices = root.xpath("configuration/resources//primitive[@class='stonith']")
    if not devices and not spec.fencing.diskless:
        yield f"there is no fencing device (hint: {_MEND}, part fencing)"
    stopped = [device.get("id") for device in devices if _meta(device, "target-role") == "stopped"]
    yield from (f"fencing device {name} has the target-role Stopped" for name in stopped)
    least = timeouts.derive(spec)
    yield from _short(properties, "stonith-timeout", least.stonith_timeout, default="60s")
    if spec.fencing.diskless and properties.get("stonith-watchdog-timeout") != "-1":
        yield from _short(
            properties, "stonith-watchdog-timeout", least.watchdog_fencing, default="0"
        )
    elif not spec.fencing.diskless and _ms(properties.get("stonith-watchdog-timeout", "0")) != 0:
        yield (
            f"stonith-watchdog-timeout is {properties['stonith-watchdog-timeout']} although "
            "fencing devices exist: a node is considered down without having been fenced"
        )


def _short(properties: dict[str, str], name: str, least: int, *, default: str) -> Iterator[str]:
    value = properties.get(name, default)
    if (_ms(value) or 0) < least:
        observed = value if name in properties else f"unset, so {default}"
        yield f"{name} is {observed}, less than the {duration(least)} that fencing takes here"


def _policy(properties: dict[str, str]) -> Iterator[str]:
    policy = properties.get("no-quorum-policy", "stop").lower()
    if policy in ("ignore", "suicide"):
        yield (
            f"no-quorum-policy is {policy}: a partition without quorum keeps running resources "
            f"(hint: use freeze or stop; {_MEND})"
        )


def _maintenance(root: Any, properties: dict[str, str]) -> Iterator[str]:
    if _is_true(properties.get("maintenance-mode", "false")):
        yield (
            "maintenance-mode is on: nothing is recovered (hint: crm_attribute -D -n"
            " maintenance-mode)"
        )
    for node in root.iterfind("configuration/nodes/node"):
        for pair in node.iterfind("instance_attributes/nvpair"):
            name, value = pair.get("name"), pair.get("value") or ""
            if name in ("maintenance", "standby") and value.lower() not in ("false", "off", "no"):
                yield f"{node.get('uname')} is in {name}: it cannot take over resources"
    for resource in root.xpath("configuration/resources//*[self::primitive or self::clone]"):
        for name, bad in (("is-managed", "false"), ("maintenance", "true")):
            if _meta(resource, name) == bad:
                yield f"{resource.get('id')} has {name}={bad}: the cluster does not recover it"


# --- constraints -------------------------------------------------------------------------------


def _constraints(root: Any, spec: ClusterSpec) -> Iterator[str]:
    tops = _tops(root)
    orders, colocations = set(_orders(root, tops)), set(_colocations(root, tops))
    inner = set(_in_groups(root))
    desired = merge(shorthand(spec, "external/sbd"), spec.cib, whole=True)
    for constraint in desired.constraints:
        needs = _needs(constraint)
        if needs is None or needs[0] not in tops or needs[1] not in tops:
            if needs is not None and needs[0] in tops:
                yield f"{needs[0]} depends on {needs[1]}, which is not in the CIB (hint: {_MEND})"
            continue
        pair = (tops[needs[0]], tops[needs[1]])
        have = orders if constraint.kind == "order" else colocations
        if pair not in have and needs not in inner:
            relation = "starts after" if constraint.kind == "order" else "runs with"
            yield (
                f"no {constraint.kind} constraint ensures that {needs[0]} {relation} {needs[1]} "
                f"(hint: {_MEND})"
            )


def _needs(constraint: Constraint) -> Pair | None:
    """Return resource and base of a constraint of ours that has to hold; None of a wish."""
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
    """Of sets, the last one is what the others are placed with (Pacemaker Explained)."""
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


# --- values ------------------------------------------------------------------------------------


def _properties(root: Any) -> dict[str, str]:
    """Return the cluster's properties by the name that all releases read; the first one counts."""
    properties: dict[str, str] = {}
    for pair in root.iterfind("configuration/crm_config/cluster_property_set/nvpair"):
        properties.setdefault(canonical_name(pair.get("name") or ""), pair.get("value") or "")
    return properties


def _meta(resource: Any, name: str) -> str:
    pairs = resource.iterfind("meta_attributes/nvpair")
    return next((pair.get("value", "").lower() for pair in pairs if pair.get("name") == name), "")


def _ms(value: str) -> int | None:
    try:
        return milliseconds(value, unit="s")
    except ValueError:
        return None


def _is_true(value: str) -> bool:
    try:
        return boolean(value)
    except ValueError:
        return False
