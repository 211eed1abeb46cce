"""What the pillar says of Pacemaker in full words, laid over what follows from its shorthands."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterable, Iterator

from kvmha.core.values import canonical_name
from kvmha.model.cib import Cib, CibNode, FencingLevel
from kvmha.model.cib.parts import NvSet, Op
from kvmha.model.cib.resources import Resource
from kvmha.model.schema.fields import Scalar
from kvmha.stack.resources.agents import controld, filesystem, lvmlockd, virtual_domain


def merge(own: Cib, explicit: Cib, *, whole: bool) -> Cib:
    """Return ``own`` with what ``explicit`` says of the same things, the latter winning.

    With ``whole``, also everything else that ``explicit`` holds; the three option sets always.
    """
    overrides = {resource.id: resource for resource in flatten(explicit.resources)}
    known = {resource.id for resource in flatten(own.resources)}
    resources = tuple(_merge_resource(resource, overrides) for resource in own.resources)
    ids = {constraint.id for constraint in explicit.constraints}
    levels = {level_target(level) for level in explicit.fencing_levels}
    merged_cib = dataclasses.replace(
        explicit if whole else Cib(),
        properties=_merge_sets(own.properties, explicit.properties),
        rsc_defaults=_merge_sets(own.rsc_defaults, explicit.rsc_defaults),
        op_defaults=_merge_sets(own.op_defaults, explicit.op_defaults),
        nodes=_merge_nodes(own.nodes, explicit.nodes if whole else ()),
        resources=resources,
        constraints=own.constraints,
        fencing_levels=own.fencing_levels,
    )
    if not whole:
        return merged_cib
    return dataclasses.replace(
        merged_cib,
        resources=(
            *resources,
            *(resource for resource in explicit.resources if resource.id not in known),
        ),
        constraints=(
            *(constraint for constraint in own.constraints if constraint.id not in ids),
            *explicit.constraints,
        ),
        fencing_levels=(
            *(level for level in own.fencing_levels if level_target(level) not in levels),
            *explicit.fencing_levels,
        ),
    )


def level_target(level: FencingLevel) -> tuple[str | None, ...]:
    """Return whose level of fencing it is, and which: what tells it from others."""
    by_attribute = (level.target_attribute, level.target_value)
    return (level.target, level.target_pattern, *by_attribute, level.index)


def _merge_nodes(own: tuple[CibNode, ...], explicit: tuple[CibNode, ...]) -> tuple[CibNode, ...]:
    """Return both; what is said of a node of ours is laid over it, in its place."""
    ours = {node.name: node for node in own}
    names = {node.id: node.name for node in own}
    result = []
    for node in explicit:
        base = ours.pop(node.name or names.get(node.id), None)
        if base is None:
            result.append(node)
            continue
        utilization = _merge_sets(base.utilization, node.utilization)
        own_id = node.id or base.id
        result.append(dataclasses.replace(node, name=base.name, id=own_id, utilization=utilization))
    return (*ours.values(), *result)


def flatten(resources: Iterable[Resource]) -> Iterator[Resource]:
    """Yield ``resources`` and all that are in them."""
    for resource in resources:
        yield resource
        yield from flatten(resource.members)


def _merge_resource(own: Resource, overrides: dict[str, Resource]) -> Resource:
    members = tuple(_merge_resource(member, overrides) for member in own.members)
    override = overrides.get(own.id)
    if override is None:
        return dataclasses.replace(own, members=members) if members else own
    by_id = {member.id: member for member in members}
    blank = Resource(id=own.id)
    chosen = {
        field.name: getattr(override, field.name)
        for field in dataclasses.fields(Resource)
        if getattr(override, field.name) != getattr(blank, field.name)
    }
    wrapped = [(it.AGENT, it.STOCK) for it in (virtual_domain, filesystem, lvmlockd, controld)]
    if (own.agent, override.agent) in wrapped:  # ours runs that one
        del chosen["agent"]
    chosen |= {
        "params": _merge_sets(own.params, override.params),
        "meta": _merge_sets(own.meta, override.meta),
        "utilization": _merge_sets(own.utilization, override.utilization),
        "ops": _merge_ops(own.ops, override.ops),
        "members": tuple(by_id.get(member.id, member) for member in override.members) or members,
    }
    return dataclasses.replace(own, **chosen)


def _merge_sets(own: tuple[NvSet, ...], explicit: tuple[NvSet, ...]) -> tuple[NvSet, ...]:
    """Return both: a name that ``explicit`` gives a value that always applies has only that one.

    The rest of ours joins the first set that always applies, so that there is one such set.
    """
    place = next(
        (i for i, nvset in enumerate(explicit) if nvset.rule is None and not nvset.id_ref), None
    )
    if not own or place is None:
        return (*own, *explicit)
    base, host = own[0], explicit[place]
    taken = {
        canonical_name(name)
        for nvset in explicit
        if nvset.rule is None
        for name in (*nvset.values, *nvset.secrets, *(pair.name or "" for pair in nvset.pairs))
    }
    spelt = {canonical_name(name): name for name in host.values}
    values: dict[str, Scalar] = {}
    for name, value in base.values.items():
        key = canonical_name(name)
        if key in spelt:
            values[spelt[key]] = host.values[spelt[key]]
        elif key not in taken:
            values[name] = value
    secrets = {name: key for name, key in base.secrets.items() if canonical_name(name) not in taken}
    joined = dataclasses.replace(
        host, values={**values, **host.values}, secrets={**secrets, **host.secrets}
    )
    return (*own[1:], *explicit[:place], joined, *explicit[place + 1 :])


def _merge_ops(own: tuple[Op, ...], explicit: tuple[Op, ...]) -> tuple[Op, ...]:
    """Return both; an operation of the same name and role is laid over ours."""
    left = list(explicit)
    result = []
    for op in own:
        same = next(
            (other for other in left if (other.name, other.role) == (op.name, op.role)), None
        )
        if same is None:
            result.append(op)
            continue
        left.remove(same)
        chosen = {
            field.name: value
            for field in dataclasses.fields(Op)
            if (value := getattr(same, field.name)) not in (None, (), {})
        }
        result.append(dataclasses.replace(op, **chosen))
    return (*result, *left)
