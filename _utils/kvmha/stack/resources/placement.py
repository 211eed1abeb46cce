"""Placement in Pacemaker's words: utilization, and what belongs together or apart."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import combinations
from typing import NamedTuple

from kvmha.core import typed_values
from kvmha.core.names import vm_resource
from kvmha.model.cib import CibNode, Constraint
from kvmha.model.cib.parts import NvSet
from kvmha.model.cluster import ClusterSpec
from kvmha.model.placement import Company
from kvmha.model.schema.xml_fields import scalar_text
from kvmha.model.vms import Vm
from kvmha.stack.pacemaker.cib.document import ByMemory, Former
from kvmha.stack.pacemaker.cib.read import number
from kvmha.stack.resources.overlay import flatten
from kvmha.stack.resources.parts import values

# Above resource-stickiness and every preference, so that a wish is fulfilled as soon as the hosts
# allow; below INFINITY, so that a VM whose wish cannot be fulfilled runs all the same.
WISH = 1000
FAMILIES = ("colocation-together-", "colocation-apart-", "colocation-tier-")
# Pacemaker gives memory first to the resources with the highest score on their current host, but
# places the partner of a colocated VM before that VM. This puts all other running VMs before both.
_FIRM = "990"
# A VM that a move would restart stays: its wishes share a score that, with a preference, is below
# its stickiness. That is below ``_FIRM``.
_STAY, _WEAK_WISHES = "900", 700
_STICKINESS = "resource-stickiness"
_MIB, _GIB = 1 << 20, 1 << 30


class Pair(NamedTuple):
    """``vm`` should follow or avoid ``other``, by a rule ``together``, ``apart`` or ``tier``."""

    why: str
    vm: str
    other: str

    @property
    def movable(self) -> tuple[str, ...]:
        """The VMs that Pacemaker moves for it: ``other`` leaves a host that its follower shuns."""
        return (self.vm, self.other) if self.why == "together" else (self.vm,)


def is_measured(spec: ClusterSpec) -> bool:
    """Tell whether the pillar lets the hosts record their own capacity."""
    if _is_declared(spec) or any("memory" in _names(it.utilization) for it in spec.cib.nodes):
        return False
    if spec.placement.strategy:
        return spec.placement.counts
    return "placement-strategy" not in _names(spec.cib.properties)


def is_measured_if_new(spec: ClusterSpec) -> bool:
    """Tell whether a new cluster measures: unasked, it puts no other utilization into effect."""
    has_own = any(resource.utilization for resource in flatten(spec.cib.resources))
    return is_measured(spec) and (spec.placement.counts or not (spec.as_found or has_own))


def capacity(spec: ClusterSpec, name: str, memory: int) -> int:
    """Return the bytes for VMs on the node ``name``, which has ``memory`` beside huge pages."""
    declared = next((node.capacity for node in spec.nodes if node.name == name), None)
    return declared.memory if declared else memory - min(memory // 8, 2 * _GIB + memory // 32)


def need(spec: ClusterSpec, vm: Vm) -> int:
    """Return the bytes that ``vm`` takes of a capacity: its memory, QEMU's, and page tables."""
    if _is_declared(spec):
        return vm.memory
    backing = vm.domain.memory_backing if vm.domain else None
    is_huge = backing is not None and bool(backing.hugepages or backing.pages)
    qemu = min(vm.memory // 8, 256 * _MIB)
    return qemu if is_huge else qemu + vm.memory + vm.memory // 256


def by_memory(spec: ClusterSpec, own: Iterable[Constraint]) -> ByMemory | None:
    """Return the settings for measured hosts, given the constraints that kvmha writes."""
    if not is_measured(spec):
        return None
    needs = {vm.resource: -(-need(spec, vm) // _MIB) for vm in spec.vms}
    tied = {rule.rsc for rule in own if rule.rsc in needs and rule.with_rsc in needs}
    is_needed = tied and _STICKINESS not in _names(spec.cib.rsc_defaults)
    firm = {name: _FIRM for name in needs if is_needed and name not in tied}
    return ByMemory(needs, firm, is_chosen=spec.placement.counts)


def former(spec: ClusterSpec, wanted: ByMemory | None) -> Iterator[Former]:
    """Yield the stickiness of the VMs that no longer need it."""
    staying = stickiness(spec)
    for name in (vm.resource for vm in spec.vms):
        if wanted is None or name not in wanted.stickiness:
            yield Former(name, "meta_attributes", _STICKINESS, _FIRM)
        if name not in staying:
            yield Former(name, "meta_attributes", _STICKINESS, _STAY)


def stickiness(spec: ClusterSpec) -> dict[str, str]:
    """Return the stickiness that keeps a VM from restarting for a wish, by its resource."""
    if any(number(it) >= int(_STAY) for it in _given(spec.cib.rsc_defaults, _STICKINESS)):
        return {}
    return {vm_resource(vm): _STAY for vm in _pulls(spec)}


def _is_declared(spec: ClusterSpec) -> bool:
    """Tell whether the pillar does all the counting: its capacities then allow for QEMU."""
    return bool(spec.placement.strategy) and all(node.capacity for node in spec.nodes)


def _names(sets: Iterable[NvSet]) -> set[str | None]:
    return {name for it in sets for name in (*it.values, *(pair.name for pair in it.pairs))}


def _given(sets: Iterable[NvSet], name: str) -> Iterator[str]:
    for it in sets:
        if name in it.values:
            yield scalar_text(it.values[name])
        yield from (pair.value or "" for pair in it.pairs if pair.name == name)


def properties(spec: ClusterSpec) -> dict[str, str]:
    """Return the cluster's properties; none where Pacemaker's own choice stays."""
    strategy = spec.placement.strategy
    return {"placement-strategy": strategy} if strategy else {}


def nodes(spec: ClusterSpec) -> tuple[CibNode, ...]:
    """Return what the hosts have, in case that it is counted; memory in MiB."""
    if not spec.placement.strategy or is_measured(spec):
        return ()
    return tuple(
        CibNode(
            name=node.name,
            id=str(node.id),  # Pacemaker takes corosync's; a node that is yet to join has none
            utilization=values(_amounts(node.capacity.memory >> 20, node.capacity.cpus)),
        )
        for node in spec.nodes
        if node.capacity is not None
    )


def utilization(spec: ClusterSpec, vm: Vm) -> dict[str, str]:
    """Return what ``vm`` needs of a host, in case that it is counted; memory in MiB, rounded up.

    A VM that needs what a host has no number for could not run there at all, so processors
    are counted where every host says how many it has.
    """
    if not spec.placement.strategy or is_measured(spec):
        return {}
    counted = all(node.capacity is not None and node.capacity.cpus for node in spec.nodes)
    return _amounts(-(-vm.memory >> 20), vm.vcpus if counted else 0)


def constraints(spec: ClusterSpec) -> Iterator[Constraint]:
    """Yield the colocations that keep VMs together and apart, and spread the tiers."""
    pulls = _pulls(spec)
    for pair, is_strict in _pairs(spec):
        rivals = max(pulls[vm] for vm in pair.movable)
        weight = max(_WEAK_WISHES // rivals, 1) if rivals else WISH
        sign = "" if pair.why == "together" else "-"
        yield colocation(*pair, f"{sign}{'INFINITY' if is_strict else weight}")


def wishes(spec: ClusterSpec) -> list[Pair]:
    """Return the pairs of the rules without ``strict``."""
    return [pair for pair, is_strict in _pairs(spec) if not is_strict]


def _pairs(spec: ClusterSpec) -> Iterator[tuple[Pair, bool]]:
    """Yield the pairs of all rules, each with its ``strict``.

    In a wish, the VM that follows or gives way is one that can migrate, if there is one.
    """
    rules = [("together", _known(spec, it), it.strict) for it in spec.placement.together]
    rules += [("apart", _known(spec, it), it.strict) for it in spec.placement.apart]
    for tier in spec.tiers:
        if tier.spread or tier.strict:
            rules.append(("tier", tuple(vm.name for vm in spec.members_of(tier.name)), tier.strict))
    fixed = _restarted_by_a_move(spec)
    for why, names, is_strict in rules:
        vms = names if is_strict else sorted(names, key=lambda name: name not in fixed)
        for first, vm in combinations(vms, 2):
            if why != "together" or first == vms[0]:
                yield Pair(why, vm, first), is_strict


def _restarted_by_a_move(spec: ClusterSpec) -> set[str]:
    """Return the VMs that cannot migrate, and those that would take such a VM along."""
    migrates = {vm.resource: spec.migrates(vm) for vm in spec.vms}
    for resource in flatten(spec.cib.resources):  # ``cib`` has the last word
        for value in _given(resource.meta, "allow-migrate"):
            migrates[resource.id] = typed_values.same("boolean", value, "true")
    found = {vm.name for vm in spec.vms if not migrates[vm.resource]}
    groups = [{*_known(spec, it)} for it in spec.placement.together if it.strict]
    while more := {vm for group in groups if group & found for vm in group - found}:
        found |= more
    return found


def _pulls(spec: ClusterSpec) -> Counter[str]:
    """Count the wishes that could move each VM for which that is a restart."""
    fixed = _restarted_by_a_move(spec)
    return Counter(vm for wish in wishes(spec) for vm in wish.movable if vm in fixed)


def colocation(why: str, vm: str, other: str, score: str) -> Constraint:
    """Return what places ``vm`` with regard to ``other``."""
    return Constraint(
        kind="colocation",
        id=f"colocation-{why}-{vm_resource(vm)}-{vm_resource(other)}",
        rsc=vm_resource(vm),
        with_rsc=vm_resource(other),
        score=score,
    )


def _known(spec: ClusterSpec, company: Company) -> tuple[str, ...]:
    """Return the VMs of ``company``, each once; one that is not there is told by a rule."""
    names = {vm.name for vm in spec.vms}
    return tuple(dict.fromkeys(name for name in company.vms if name in names))


def _amounts(memory: int, cpus: int) -> dict[str, str]:
    return {"memory": str(memory), **({"cpu": str(cpus)} if cpus else {})}
