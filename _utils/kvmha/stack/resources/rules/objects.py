"""The objects of the CIB as they will be built, with the places of the pillar that say them.

Rules over the CIB look at the result of laying ``cib`` over the shorthands, so a VM that is
avoided on a node, and a constraint said in full words, are one kind of thing to them.
"""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Iterable, Iterator
from typing import Any

from kvmha.core import typed_values
from kvmha.core.immutable import immutable
from kvmha.core.values import boolean
from kvmha.model.cib import Cib, Constraint
from kvmha.model.cib.parts import NvSet
from kvmha.model.cib.resources import Resource
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema.fields import class_of, values_in
from kvmha.model.schema.xml_fields import scalar_text
from kvmha.stack.pacemaker.cib.document import AVOID_SICK, KEEP, UPLINK
from kvmha.stack.resources import lvm, tiers
from kvmha.stack.resources.overlay import merge
from kvmha.stack.resources.shorthands import shorthand


@immutable
class Placed:
    """A resource, the place in the pillar that says it, and the resource that holds it."""

    resource: Resource
    place: str
    holder: Placed | None = None


class Objects:
    """All objects of the CIB: what rules look things up in. Holds for any half-readable spec."""

    def __init__(self, spec: ClusterSpec) -> None:
        self.spec = spec
        # A VM without a filesystem is a mistake that is told elsewhere.
        housed = tuple(vm for vm in spec.vms if vm.present and spec.filesystem_of(vm) is not None)
        # Which agent fences is the platform's business, and no rule depends on it.
        self.own: Cib = shorthand(dataclasses.replace(spec, vms=housed), "external/sbd")
        self.cib: Cib = merge(self.own, spec.cib, whole=True)
        self.explicit = list(walked(spec.cib.resources, "cib.resources"))

    @functools.cached_property
    def own_places(self) -> dict[str, str]:
        """The place of the shorthand behind each id that shorthands make."""
        places = {"fencing-sbd": "fencing.sbd", KEEP: "libvirt.migration", AVOID_SICK: "vms"}
        spec = self.spec
        if spec.fencing.fast_failover:
            places["fencing-reservation"] = "fencing.fast_failover"
        for index, device in enumerate(spec.fencing.devices):
            places.setdefault(f"fencing-{device.name}", f"fencing.devices[{index}]")
        makers = [(f"fs-{fs.name}", i) for i, fs in enumerate(spec.storage.filesystems)]
        for identity, index in makers:
            place = f"storage.filesystems[{index}]"
            for resource in (identity, f"{identity}-clone"):
                places.setdefault(resource, place)
        for resource in ("dlm", "dlm-clone"):
            places.setdefault(resource, "storage.filesystems")
        places |= dict.fromkeys(("storage-watch", "storage-watch-clone"), "storage.failover")
        places |= dict.fromkeys(("uplink-watch", "uplink-watch-clone"), "libvirt.uplink_timeout")
        places |= lvm.places(spec)
        places |= dict.fromkeys(("kvmha-retry", "kvmha-retry-clone"), "storage")
        for index, vm in enumerate(spec.vms):
            for resource in (vm.resource, f"up-{vm.name}"):
                places.setdefault(resource, f"vms[{index}]")
        for index, tier in enumerate(spec.tiers):
            for resource in (f"vip-{tier.name}", *tiers.orders(tier)):
                places.setdefault(resource, f"tiers[{index}]")
        for constraint in self.own.constraints:
            is_uplink = constraint.id.startswith(UPLINK)
            maker = "uplink-watch" if is_uplink else constraint.rsc or constraint.then or ""
            places.setdefault(constraint.id, places.get(maker, "cib"))
        return places

    @functools.cached_property
    def all(self) -> list[Placed]:
        """Every resource, holders before what they hold."""
        by_object = {id(placed.resource): placed.place for placed in self.explicit}
        by_name = self.own_places | {placed.resource.id: placed.place for placed in self.explicit}
        return list(_place_resources(self.cib.resources, None, by_object, by_name))

    @functools.cached_property
    def resources(self) -> dict[str, Placed]:
        """Every resource by its id; of several the first."""
        resources: dict[str, Placed] = {}
        for placed in self.all:
            resources.setdefault(placed.resource.id, placed)
        return resources

    @functools.cached_property
    def clone_around(self) -> dict[str, str]:
        """The outermost clone or bundle around each resource that is inside of one.

        Whether Pacemaker heeds a constraint on what is inside depends on its status.
        """
        clones: dict[str, str] = {}
        for name, placed in self.resources.items():  # holders come first
            holder = placed.holder.resource if placed.holder else None
            if holder is None:
                continue
            if holder.id in clones:
                clones[name] = clones[holder.id]
            elif holder.kind in ("clone", "master", "bundle"):
                clones[name] = holder.id
        return clones

    @functools.cached_property
    def constraints(self) -> list[tuple[str, Constraint]]:
        """Every constraint with its place."""
        places = {
            id(constraint): f"cib.constraints[{i}]"
            for i, constraint in enumerate(self.spec.cib.constraints)
        }
        return [
            (places.get(id(constraint)) or self.own_places.get(constraint.id, "cib"), constraint)
            for constraint in self.cib.constraints
        ]

    @functools.cached_property
    def nodes(self) -> dict[str, str]:
        """Names of all nodes, by the lower-case form in which Pacemaker compares them.

        Members of the cluster, remote nodes (``ocf:pacemaker:remote``), guest nodes (the meta
        attribute ``remote-node``), and what ``cib.nodes`` adds.
        """
        names = [node.name for node in self.spec.nodes]
        for placed in self.all:
            if self.agent(placed.resource).endswith(":pacemaker:remote"):
                names.append(placed.resource.id)
            guest = value_of(placed.resource.meta, "remote-node")
            if guest is not None:
                names.append(guest)
        names += [node.name for node in self.cib.nodes if node.name]
        return {name.lower(): name for name in names}

    @functools.cached_property
    def parts(self) -> list[tuple[str, Any]]:
        """Every object below ``cib`` as it is said, with its place."""
        return [(place, part) for place, part, _ in values_in(self.spec.cib, "cib", class_of)]

    def agent(self, resource: Resource) -> str:
        """Return the agent of a primitive or of its template, empty when none is known."""
        if resource.agent is None and resource.template is not None:
            template = self.resources.get(resource.template)
            return (template.resource.agent or "") if template else ""
        return resource.agent or ""

    def parameter(self, resource: Resource, name: str) -> str | None:
        """Return a parameter of a primitive or of its template as it always applies."""
        value = value_of(resource.params, name)
        if value is None and resource.template is not None:
            template = self.resources.get(resource.template)
            return value_of(template.resource.params, name) if template else None
        return value


def value_of(sets: Iterable[NvSet], name: str) -> str | None:
    """Return the value of ``name`` in the first set that always applies, None without one."""
    for nvset in sets:
        if nvset.rule is not None:
            continue
        if name in nvset.values:
            return scalar_text(nvset.values[name])
        for pair in nvset.pairs:
            if pair.name == name and pair.value is not None:
                return pair.value
    return None


def score(text: str | None) -> int | None:
    """Return a score as Pacemaker reads it, None for none and for a node attribute's name."""
    try:
        return typed_values.score(text or "")
    except ValueError:
        return None


def is_on(text: str | None) -> bool:
    """Tell whether something that is on by default was not switched off."""
    try:
        return text is None or boolean(text)
    except ValueError:
        return True


def is_always(constraint: Constraint) -> bool:
    """Tell whether a constraint holds at any time, for any role, and by no attribute of nodes."""
    roles = (constraint.role, constraint.rsc_role, constraint.with_rsc_role)
    apart = (constraint.lifetime, constraint.rules, constraint.node_attribute, constraint.more)
    return not any(apart) and all(role in (None, "Started") for role in roles)


def walked(
    resources: Iterable[Resource], place: str, holder: Placed | None = None
) -> Iterator[Placed]:
    """Yield ``resources``, which are at ``place``, and those they hold, holders first."""
    for index, resource in enumerate(resources):
        placed = Placed(resource, f"{place}[{index}]", holder)
        yield placed
        yield from walked(resource.members, f"{placed.place}.members", placed)


def _place_resources(
    resources: Iterable[Resource],
    holder: Placed | None,
    by_object: dict[int, str],
    by_name: dict[str, str],
) -> Iterator[Placed]:
    for resource in resources:
        place = by_object.get(id(resource)) or by_name.get(resource.id, "cib.resources")
        placed = Placed(resource, place, holder)
        yield placed
        yield from _place_resources(resource.members, placed, by_object, by_name)
