"""Validation rules that refuse colocation constraints which cannot all be satisfied.

Pacemaker would ignore some of these constraints, or stop resources.

A colocation of INFINITY means that one resource runs only on nodes where the other runs. Groups do
the same: each member runs with the one before it. All rules here follow from that.
"""

from __future__ import annotations

import functools
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import pairwise

from kvmha.core.errors import Problem
from kvmha.core.typed_values import INFINITY
from kvmha.model.cib import Constraint
from kvmha.model.rules import objects_rule
from kvmha.stack.resources.rules.graph import components
from kvmha.stack.resources.rules.objects import Objects, is_always, is_on, score, value_of

_KEYS = ("kind", "rsc", "with_rsc", "score", "rsc_role", "with_rsc_role", "node_attribute")
_NEEDS = (
    *(f"cib.constraints[].{key}" for key in (*_KEYS, "lifetime", "rules", "more", "node")),
    *("cib.constraints[].sets[].sequential", "cib.constraints[].sets[].role"),
    *("cib.constraints[].sets[].score", "cib.resources[].meta", "cib.resources[].kind"),
)


@dataclass
class Together:
    """The graph of mandatory colocations (``after``), and the anti-colocations (``apart``)."""

    after: dict[str, set[str]] = field(default_factory=dict)
    apart: list[tuple[str, str, str]] = field(default_factory=list)  # two resources, a place

    def add(self, follower: str, leader: str) -> None:
        """Record that ``follower`` must run on the same node as ``leader``."""
        self.after.setdefault(follower, set()).add(leader)
        self.after.setdefault(leader, set())

    @functools.cached_property
    def order(self) -> list[list[str]]:
        """The sets of mutually colocated resources, each listed after the sets it follows."""
        return components(self.after)

    @functools.cached_property
    def number(self) -> dict[str, int]:
        """The index in ``order`` of each resource."""
        return {name: index for index, names in enumerate(self.order) for name in names}

    @functools.cached_property
    def followers(self) -> list[int]:
        """For each set in ``order``, a bitmask of the sets that must run with it, and itself."""
        masks = [1 << index for index in range(len(self.order))]
        for index in reversed(range(len(self.order))):
            for name in self.order[index]:
                for other in self.after[name]:
                    masks[self.number[other]] |= masks[index]
        return masks


@objects_rule(*_NEEDS)
def colocations_do_not_contradict(objects: Objects) -> Iterator[Problem]:
    """Refuse mandatory colocations that contradict each other, directly or indirectly.

    Source: Pacemaker Explained, "Colocation Constraints": with INFINITY a resource runs where
    the other does or not at all, with -INFINITY anywhere but there.
    """
    together = _together(objects)
    for first, second, place in together.apart:
        if first not in together.number or second not in together.number or first == second:
            continue
        followers = together.followers
        both = followers[together.number[first]] & followers[together.number[second]]
        if both:
            resource = together.order[both.bit_length() - 1][0]
            names = [name for name in (first, second) if name != resource]
            message = f"{resource} must run both with and apart from {' and '.join(names)}"
            if len(names) > 1:
                message = (
                    f"{resource} must run with both {first} and {second}, which must run apart"
                )
            hint = "give one of the colocations a finite score, or remove it"
            yield Problem(place, message, hint, "COLOCATION_CONTRADICTS")


@objects_rule("nodes[].name", "vms[].avoid[]", "vms[].pinned_to", *_NEEDS)
def colocations_leave_a_node(objects: Objects) -> Iterator[Problem]:
    """Refuse mandatory colocations between resources that have no allowed node in common.

    Source: Pacemaker Explained, "Location Constraints": -INFINITY bans a node.
    """
    together = _together(objects)
    names = list(objects.nodes)
    everywhere = (1 << len(names)) - 1
    own, places = _bans(objects, {name: 1 << index for index, name in enumerate(names)})
    banned: list[int] = []
    for group in together.order:
        here = 0
        for name in group:
            here |= own.get(name, 0)
        followed = {together.number[other] for name in group for other in together.after[name]}
        before = [banned[index] for index in followed if index < len(banned)]
        whole = here
        for mask in before:
            whole |= mask
        banned.append(whole)
        alone = [*before, *(own.get(name, 0) for name in group)]
        if whole == everywhere and everywhere not in alone:
            resource = group[0]
            others = sorted(
                {other for name in group for other in together.after[name]} - {resource}
            )
            message = f"{resource} has no allowed node in common with {', '.join(others)}"
            hint = "allow at least one node to run all of them"
            place = places.get(resource) or objects.resources[resource].place
            yield Problem(place, message, hint, "COLOCATION_NOWHERE")


def _together(objects: Objects) -> Together:
    together = Together()
    first, last = _ends(objects)
    certain = objects.resources.keys() - objects.clone_around.keys()
    for placed in objects.all:
        if placed.resource.kind == "group" and is_on(value_of(placed.resource.meta, "collocated")):
            members = [member.id for member in placed.resource.members]
            for leader, follower in pairwise(members):
                together.add(follower, leader)
    for place, constraint in objects.constraints:
        if constraint.kind != "colocation" or not is_always(constraint):
            continue
        for follower, leader, points in _pairs(constraint):
            if not {follower, leader} <= certain:
                continue
            if points == INFINITY:
                together.add(first.get(follower, follower), last.get(leader, leader))
            elif points == -INFINITY:
                together.apart.append(
                    (first.get(follower, follower), first.get(leader, leader), place)
                )
    return together


def _pairs(constraint: Constraint) -> Iterator[tuple[str, str, int | None]]:
    """Yield (follower, leader, score) for each two resources that ``constraint`` colocates.

    The follower is placed relative to the leader. For resource sets, only neighbours within a set
    are yielded, and not the colocations between one set and the next.
    """
    points = score(constraint.score)
    if constraint.rsc and constraint.with_rsc and not constraint.sets:
        yield constraint.rsc, constraint.with_rsc, points
    for resource_set in constraint.sets:
        if (
            resource_set.role
            or resource_set.id_ref
            or resource_set.more
            or resource_set.ordering
            or not is_on(resource_set.sequential)
        ):
            continue
        set_points = points if resource_set.score is None else score(resource_set.score)
        for leader, follower in pairwise(resource_set.resources):
            yield follower, leader, set_points


def _ends(objects: Objects) -> tuple[dict[str, str], dict[str, str]]:
    """Return the first and the last primitive of each group and clone.

    If a group is colocated with another resource, the constraint acts on the group's first member.
    If another resource is colocated with the group, it acts on the group's last member.
    """
    first: dict[str, str] = {}
    last: dict[str, str] = {}
    for placed in reversed(objects.all):  # members before their group or clone
        resource = placed.resource
        if resource.kind in ("group", "clone", "master") and resource.members:
            begin, end = resource.members[0].id, resource.members[-1].id
            first[resource.id] = first.get(begin, begin)
            last[resource.id] = last.get(end, end)
    return first, last


def _bans(objects: Objects, bits: dict[str, int]) -> tuple[dict[str, int], dict[str, str]]:
    """Return a bitmask of banned nodes for each resource, and the pillar key of one such ban."""
    first, _ = _ends(objects)
    certain = objects.resources.keys() - objects.clone_around.keys()
    bans: dict[str, int] = {}
    places: dict[str, str] = {}
    for place, constraint in objects.constraints:
        banned = constraint.kind == "location" and score(constraint.score) == -INFINITY
        rsc = constraint.rsc
        if not banned or not is_always(constraint) or rsc is None or rsc not in certain:
            continue
        name = first.get(rsc, rsc)
        node = (constraint.node or "").lower()
        bans[name] = bans.get(name, 0) | bits.get(node, 0)
        places.setdefault(name, place)
    return bans, places
