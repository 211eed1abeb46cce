"""Rules for the shape of resources and constraints: what has to be there, and what may be held."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cib import Constraint, FencingLevel
from kvmha.model.cib.resources import Resource
from kvmha.model.rules import objects_rule
from kvmha.stack.resources.rules.objects import Objects, Placed

_HELD = {
    "group": ("primitive",),
    "clone": ("primitive", "group"),
    "master": ("primitive", "group"),
    "bundle": ("primitive",),
}
# What a constraint consists of, and what can stand in its place; `domain` is an old word.
_PARTS: dict[str, dict[str, tuple[str, ...]]] = {
    "location": {
        "rsc": ("rsc", "rsc_pattern", "sets"),
        "node": ("node", "rules", "domain"),
        "score": ("score", "rules", "domain"),
    },
    "colocation": {"rsc": ("rsc", "sets"), "with_rsc": ("with_rsc", "sets")},
    "order": {"first": ("first", "sets"), "then": ("then", "sets")},
    "ticket": {"ticket": ("ticket",), "rsc": ("rsc", "sets")},
}
_EXAMPLES = {
    "location": "rsc, node and score; or rsc and rules",
    "colocation": "rsc and with_rsc, or sets",
    "order": "first and then, or sets",
    "ticket": "ticket, and rsc or sets",
}
_WHOLE = "define the resource in full, even if it exists in the cluster; see pacemaker.export"


@objects_rule("cib.resources[].agent", "cib.resources[].template", "cib.resources[].kind")
def primitives_have_an_agent(objects: Objects) -> Iterator[Problem]:
    """Require an agent or a template for each primitive, and an agent for each template.

    Source: Pacemaker's schema, resources: ``class`` and ``type``, or ``template``.
    """
    for placed in objects.all:
        resource = placed.resource
        named = resource.agent is not None or "class" in resource.more
        if resource.kind == "primitive" and not named and resource.template is None:
            message = f"{resource.id} has neither agent nor template"
            yield Problem(placed.place, message, _WHOLE, "AGENT_MISSING")
        elif resource.kind == "template" and not named:
            hint = "for example ocf:heartbeat:VirtualDomain"
            yield Problem(placed.place, f"{resource.id} has no agent", hint, "AGENT_MISSING")


@objects_rule("cib.resources[].members", "cib.resources[].kind")
def holders_hold_what_they_can(objects: Objects) -> Iterator[Problem]:
    """Require primitives in groups and bundles, and a primitive or a group in clones.

    Source: Pacemaker's schema, resources; a clone has one member, a bundle none or one, a group
    one or more.
    """
    for placed in objects.all:
        resource = placed.resource
        message = _describe_misfit(resource)
        if message:
            hint = (
                _HINTS[resource.kind] if resource.members else f"{_HINTS[resource.kind]}; {_WHOLE}"
            )
            yield Problem(f"{placed.place}.members", message, hint, "MEMBERS_MISFIT")


@objects_rule("cib.resources[].container", "cib.resources[].network", "cib.resources[].kind")
def bundles_are_complete(objects: Objects) -> Iterator[Problem]:
    """Require a container for each bundle, and a network if the bundle has a member.

    Source: Pacemaker Explained, "Bundles": one of ``ip-range-start`` and ``control-port``.
    """
    for placed in objects.all:
        resource = placed.resource
        if resource.kind != "bundle":
            continue
        if resource.container is None:
            hint = "for example container: {kind: podman, image: localhost/web:1}"
            yield _incomplete(placed, "container", "is missing", hint)
        network = resource.network
        reached = network and (network.ip_range_start or network.control_port)
        if resource.members and not reached:
            message = "is missing: Pacemaker could not reach the resource in the container"
            hint = "set ip_range_start or control_port"
            yield _incomplete(placed, "network", message, hint)


@objects_rule(
    *("cib.constraints[].kind", "cib.constraints[].sets", "cib.constraints[].rules"),
    *(f"cib.constraints[].{key}" for key in ("rsc", "rsc_pattern", "node", "score", "with_rsc")),
    *(f"cib.constraints[].{key}" for key in ("first", "then", "ticket")),
)
def constraints_are_complete(objects: Objects) -> Iterator[Problem]:
    """Require the mandatory keys of each kind of constraint (Pacemaker's schema, constraints)."""
    for place, constraint in objects.constraints:
        gap = _missing_parts(constraint)
        if gap:
            example = _EXAMPLES[constraint.kind]
            hint = f"{constraint.kind} constraints need {example}"
            yield Problem(place, f"has no {gap}", hint, "CONSTRAINT_INCOMPLETE")
        for index, resource_set in enumerate(constraint.sets):
            if not resource_set.resources and resource_set.id_ref is None:
                where = f"{place}.sets[{index}].resources"
                yield Problem(
                    where, "is empty", "list at least one resource", "CONSTRAINT_INCOMPLETE"
                )


@objects_rule(
    *(f"cib.fencing_levels[].{key}" for key in ("target", "target_pattern", "target_attribute")),
    *(f"cib.fencing_levels[].{key}" for key in ("target_value", "index", "devices")),
)
def fencing_levels_are_complete(objects: Objects) -> Iterator[Problem]:
    """Require devices, an index from 1 to 9 and a target for each fencing level.

    Source: Pacemaker Explained, "Fencing Levels".
    """
    for number, level in enumerate(objects.spec.cib.fencing_levels):
        for key, message, hint in _level_gaps(level):
            place = f"cib.fencing_levels[{number}].{key}"
            yield Problem(place, message, hint, "FENCING_LEVEL_INCOMPLETE")


_HINTS = {
    "group": "a group contains one or more primitives",
    "clone": "a clone contains one primitive or one group",
    "master": "a clone contains one primitive or one group",
    "bundle": "a bundle contains at most one primitive",
}


def _describe_misfit(resource: Resource) -> str:
    allowed = _HELD.get(resource.kind)
    if allowed is None:
        return ""
    count = len(resource.members)
    odd = next((inner for inner in resource.members if inner.kind not in allowed), None)
    if odd is not None:
        return f"{resource.id} cannot contain {odd.id}, a {odd.kind}"
    if count == 0 and resource.kind != "bundle":
        return f"{resource.id} has no members"
    return (
        f"{resource.id} contains {count} resources"
        if count > 1 and resource.kind != "group"
        else ""
    )


def _incomplete(placed: Placed, key: str, message: str, hint: str) -> Problem:
    return Problem(f"{placed.place}.{key}", message, hint, "BUNDLE_INCOMPLETE")


def _missing_parts(constraint: Constraint) -> str:
    """Return what a constraint lacks, in its own words."""
    parts = _PARTS.get(constraint.kind, {})
    return " and ".join(
        part
        for part, keys in parts.items()
        if not any(getattr(constraint, key, None) or key in constraint.more for key in keys)
    )


def _level_gaps(level: FencingLevel) -> Iterator[tuple[str, str, str]]:
    by_attribute = level.target_attribute and level.target_value
    if not (level.target or level.target_pattern or by_attribute or level.more):
        yield "target", "is missing", "set target to a node, or use target_pattern"
    index = level.index or ""
    if not (index.isdecimal() and 1 <= int(index) <= 9):
        message = f"{index} is not a valid level" if index else "is missing"
        yield "index", message, "use a number from 1 to 9"
    if not level.devices:
        yield "devices", "is empty", "list at least one fencing device"
