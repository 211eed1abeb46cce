"""Rules for order constraints: an action in a cycle never runs."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field

from kvmha.core.errors import Problem
from kvmha.model.cib import Constraint
from kvmha.model.cib.parts import ResourceSet
from kvmha.model.rules import objects_rule
from kvmha.stack.resources.rules.graph import components, shortest_circle
from kvmha.stack.resources.rules.objects import Objects, is_on, value_of

_SHOWN = 8
# A resource, an action, and which end of it: a group begins before its members, and ends after.
Step = tuple[str, str, str]


@dataclass
class _Orders:
    """A graph of actions, whose edges are the order constraints."""

    after: dict[Step, dict[Step, tuple[str, str]]] = field(default_factory=dict)

    def add(self, first: Step, then: Step, name: str, place: str) -> None:
        """Order ``then`` after ``first``, because of the constraint ``name`` at ``place``."""
        self.after.setdefault(first, {}).setdefault(then, (name, place))
        self.after.setdefault(then, {})


@objects_rule(
    *("cib.constraints[].kind", "cib.constraints[].order_kind"),
    *("cib.constraints[].first_action", "cib.constraints[].then_action"),
    *("cib.constraints[].lifetime", "cib.constraints[].sets[].sequential"),
    *("cib.constraints[].sets[].require_all", "cib.constraints[].sets[].action"),
    *("cib.constraints[].sets[].kind", "cib.resources[].meta"),
)
def orders_have_an_end(objects: Objects) -> Iterator[Problem]:
    """Refuse ordering cycles: their resources would not start when the cluster starts.

    Source: Pacemaker Explained, "Ordering Constraints": optional orderings also apply to
    resources that start together. crm_simulate(8) starts no resource of a cycle, and fails an
    assertion if a resource is ordered after itself. Groups, sets and generated orderings count
    too.
    """
    orders = _orders(objects)
    for circle in components(orders.after):
        if len(circle) == 1 and circle[0] not in orders.after[circle[0]]:
            continue
        steps, place = _describe_circle(orders, shortest_circle(orders.after, circle)[:-1])
        if not steps:  # self-containing resources: another rule reports their ids
            continue
        rest = f", and {len(steps) - _SHOWN} more" if len(steps) > _SHOWN else ""
        message = f"forms a cycle: {', '.join(steps[:_SHOWN])}{rest}"
        hint = "remove one of these dependencies"
        yield Problem(place, message, hint, "ORDER_CIRCLE")


def _orders(objects: Objects) -> _Orders:
    orders = _Orders()
    holders = {placed.resource.id for placed in objects.all if placed.resource.members}
    for placed in objects.all:
        resource = placed.resource
        begin, end = _begin(resource.id, holders), _end(resource.id, holders)
        last = begin
        ordered = resource.kind == "group" and is_on(value_of(resource.meta, "ordered"))
        for member in resource.members:
            start = last if ordered else begin
            name = f"group {resource.id}" if start != begin else ""
            orders.add(start, _begin(member.id, holders), name, placed.place)
            last = _end(member.id, holders)
            orders.add(last, end, "", placed.place)
    inside: set[str | None] = {*objects.clone_around}
    for place, constraint in objects.constraints:
        members = (name for resource_set in constraint.sets for name in resource_set.resources)
        named = (constraint.first, constraint.then, *members)
        if constraint.kind != "order" or constraint.lifetime or inside.intersection(named):
            continue
        if constraint.sets:
            _add_sets(orders, place, constraint, holders)
        elif constraint.first and constraint.then and _has_direction(constraint, None):
            action = constraint.first_action or "start"
            first = _end(constraint.first, holders, action)
            then = _begin(constraint.then, holders, constraint.then_action or action)
            orders.add(first, then, constraint.id, place)
    for step in list(orders.after):
        if step[1] == "promote":
            orders.add(_end(step[0], holders), step, "", "")
    return orders


def _add_sets(orders: _Orders, place: str, constraint: Constraint, holders: set[str]) -> None:
    """Add the edges of resource sets: members in order, and each set after the one before.

    A set with ``require-all=false`` is skipped, since it guarantees no order.
    """
    before: Step | None = None
    for index, resource_set in enumerate(constraint.sets):
        if not _is_certain(constraint, resource_set):
            before = None
            continue
        action = resource_set.action or "start"
        start: Step = (f"{constraint.id} {index}", "set", "begin")
        finish: Step = (f"{constraint.id} {index}", "set", "end")
        if before is not None:
            orders.add(before, start, "", place)
        last = start
        for name in resource_set.resources:
            orders.add(last, _begin(name, holders, action), constraint.id, place)
            ending = _end(name, holders, action)
            orders.add(ending, finish, constraint.id, place)
            if is_on(resource_set.sequential):
                last = ending
        before = finish


def _is_certain(constraint: Constraint, resource_set: ResourceSet) -> bool:
    return (
        bool(resource_set.resources)
        and resource_set.id_ref is None
        and _has_direction(constraint, resource_set)
        and is_on(resource_set.require_all)
        and is_on(constraint.require_all)
    )


def _has_direction(constraint: Constraint, resource_set: ResourceSet | None) -> bool:
    """Return True if the constraint imposes an order; kind Serialize only prevents overlap."""
    kind = (resource_set.kind if resource_set else None) or constraint.order_kind or "Mandatory"
    return kind.lower() in ("mandatory", "optional")


def _begin(name: str, holders: set[str], action: str = "start") -> Step:
    return (name, action, "begin" if name in holders and action == "start" else "")


def _end(name: str, holders: set[str], action: str = "start") -> Step:
    return (name, action, "end" if name in holders and action == "start" else "")


def _describe_circle(orders: _Orders, circle: list[Step]) -> tuple[list[str], str]:
    """Return a phrase for each ordering in a cycle, and the pillar key to report the cycle at.

    The graph's helper nodes between resource sets are left out of the phrases.
    """
    start = next(index for index, step in enumerate(circle) if step[1] != "set")
    circle = [*circle[start:], *circle[:start]]
    sentences: list[str] = []
    places: list[str] = []
    since, name = circle[0], ""
    for first, then in zip(circle, [*circle[1:], circle[0]], strict=True):
        origin, place = orders.after[first][then]
        if origin:
            places.append(place)
        name = name or origin
        if then[1] != "set":
            if name:
                sentences.append(f"{_describe_step(since)} before {_describe_step(then)} ({name})")
            since, name = then, ""
    return sentences, next((place for place in places if place.startswith("cib.")), "cib")


def _describe_step(step: Step) -> str:
    name, action, _ = step
    return name if action == "start" else f"{action} of {name}"
