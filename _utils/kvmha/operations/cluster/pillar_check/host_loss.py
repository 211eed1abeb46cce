"""The effects of losing hosts, by the pillar alone: on quorum, fencing and placement."""

from __future__ import annotations

import sys
from collections.abc import Collection, Iterator, Sequence

from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import SBD
from kvmha.model.vms import Vm
from kvmha.observing.problems.capacity import unplaced
from kvmha.stack.corosync import quorum
from kvmha.stack.resources.fencing_order import levels_of


def keeps_quorum(rules: quorum.Rules, lost: Collection[str]) -> bool:
    """Return True if the other hosts have quorum after ``lost`` have failed at once."""
    alive = tuple(name for name in rules.votes if name not in lost)
    if not alive:
        return False
    (rest,) = quorum.with_quorum(rules, quorum.Graph(alive), [frozenset(alive)], quorum.Before())
    return rest.quorate


def tolerated(rules: quorum.Rules) -> int:
    """Return how many hosts may fail at once, whichever they are, without a loss of quorum."""
    heaviest = sorted(rules.votes, key=lambda name: -rules.votes[name])
    # Any host may be the tie breaker. The worst to lose with it are those with the most votes.
    orders = [list(dict.fromkeys((first, *heaviest))) for first in heaviest]
    count = 0
    while all(keeps_quorum(rules, order[: count + 1]) for order in orders):
        count += 1
    return count


def unfenceable(spec: ClusterSpec, failed: Collection[str]) -> list[str]:
    """Return the hosts that cannot be fenced without the ``failed`` devices."""
    hosts = []
    for node in spec.nodes:
        devices = [device.name for device in spec.fencing.devices if node.name in device.targets]
        devices += [SBD] if spec.fencing.sbd else []
        ways = levels_of(spec, node.name) or [(name,) for name in devices]
        if ways and all(set(way).intersection(failed) for way in ways):
            hosts.append(node.name)
    return hosts


def confined(spec: ClusterSpec, vms: Sequence[Vm]) -> list[str]:
    """Return the VMs with only one possible host, also because they must stay with other VMs."""
    hosts = {vm.name: _hosts(spec, vm) for vm in vms}
    companies = [hosts.keys() & rule.vms for rule in spec.placement.together if rule.strict]
    companies += [
        {vm.name for vm in vms if mount in (spec.filesystem_of(vm), *spec.filesystems_of_disks(vm))}
        for mount in spec.storage.filesystems
        if not mount.is_shared
    ]
    for company in filter(None, companies):
        hosts |= dict.fromkeys(company, set.intersection(*(hosts[name] for name in company)))
    return [name for name, possible in hosts.items() if len(possible) < 2]


def waiting(spec: ClusterSpec, vms: Sequence[Vm]) -> list[str]:
    """Return the VMs that start after a tier which has only one host, directly or in turn."""
    hosts = {
        tier.name: {host for vm in vms if vm.tier == tier.name for host in _hosts(spec, vm)}
        for tier in spec.tiers
    }
    confined_tiers = {name for name in hosts if len(hosts[name]) == 1}
    later: set[str] = set()
    for _ in spec.tiers:
        later |= {tier.name for tier in spec.tiers if tier.after in confined_tiers | later}
    return [vm.name for vm in vms if vm.tier in later]


def crowded(spec: ClusterSpec, vms: Sequence[Vm]) -> Iterator[str]:
    """Yield the VMs that are strictly apart, and have no spare host."""
    groups = [[vm for vm in vms if vm.name in it.vms] for it in spec.placement.apart if it.strict]
    groups += [[vm for vm in vms if vm.tier == tier.name] for tier in spec.tiers if tier.strict]
    for group in groups:
        if len(group) >= max(2, len({host for vm in group for host in _hosts(spec, vm)})):
            yield from (vm.name for vm in group)


def without_memory(spec: ClusterSpec, vms: Sequence[Vm]) -> list[str]:
    """Return the VMs that may not fit after one host is lost; none if a capacity is unknown."""
    room = {node.name: node.capacity.memory for node in spec.nodes if node.capacity}
    if len(room) < len(spec.nodes):
        return []
    remaining = ({name: room[name] for name in room if name != lost} for lost in room)
    return sorted({vm.name for rest in remaining for vm in unplaced(spec, vms, rest)})


def without_room(spec: ClusterSpec, vms: Sequence[Vm]) -> list[str]:
    """Return the VMs that may not fit with all hosts up. A host without a capacity fits any VM."""
    room = {node.name: sys.maxsize for node in spec.nodes if not node.capacity}
    room |= {node.name: node.capacity.memory for node in spec.nodes if node.capacity}
    return sorted(vm.name for vm in unplaced(spec, vms, room))


def _hosts(spec: ClusterSpec, vm: Vm) -> set[str]:
    return {node.name for node in spec.nodes} - set(vm.avoid)
