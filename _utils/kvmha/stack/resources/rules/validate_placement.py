"""Rules for placement: which VMs belong together or apart, and what hosts have."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import combinations

from kvmha.core.errors import Problem
from kvmha.core.values import size
from kvmha.model.cluster import ClusterSpec
from kvmha.model.placement import Company
from kvmha.model.rule_helpers import known
from kvmha.model.rules import rule
from kvmha.stack.resources import pinning

_LISTS = ("placement.together[].vms[]", "placement.apart[].vms[]")


@rule("vms[].name", "vms", *_LISTS)
def companies_name_vms(spec: ClusterSpec) -> Iterator[Problem]:
    """Require two or more distinct VMs in each entry of ``together`` and ``apart``."""
    names = [vm.name for vm in spec.vms]
    for place, company in _companies(spec):
        for i, name in enumerate(company.vms):
            if name not in names:
                message = f"there is no VM '{name}'"
                yield Problem(f"{place}.vms[{i}]", message, known(name, names), "VM_UNKNOWN")
        if len(set(company.vms)) < max(2, len(company.vms)):
            message = (
                f"expected two or more VMs without duplicates, found [{', '.join(company.vms)}]"
            )
            hint = "list each VM once, or remove the entry"
            yield Problem(f"{place}.vms", message, hint, "COMPANY_TOO_SMALL")


@rule(*_LISTS)
def companies_do_not_contradict(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse to keep two VMs both together and apart; a spread tier keeps its members apart."""
    apart = {
        frozenset(pair): f"placement.apart[{i}]"
        for i, company in enumerate(spec.placement.apart)
        for pair in combinations(company.vms, 2)
    }
    for i, tier in enumerate(spec.tiers):
        if tier.spread or tier.strict:
            names = [vm.name for vm in spec.members_of(tier.name)]
            apart |= {frozenset(pair): f"tiers[{i}]" for pair in combinations(names, 2)}
    for i, company in enumerate(spec.placement.together):
        for pair in combinations(company.vms, 2):
            other = apart.get(frozenset(pair))
            if other and len(set(pair)) == 2:
                message = f"'{pair[0]}' and '{pair[1]}' are kept apart by {other}"
                hint = "remove the pair from one of the two entries"
                yield Problem(f"placement.together[{i}]", message, hint, "COMPANY_CONTRADICTS")


@rule()
def companies_are_said_once(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a pair of VMs that is listed twice, because ``strict`` could differ."""
    for key, companies in (
        ("together", spec.placement.together),
        ("apart", spec.placement.apart),
    ):
        first: dict[frozenset[str], int] = {}
        for i, company in enumerate(companies):
            for pair in map(frozenset, combinations(dict.fromkeys(company.vms), 2)):
                if pair in first:
                    names = " and ".join(sorted(pair))
                    message = f"placement.{key}[{first[pair]}] already lists {names}"
                    hint = "list each pair only once"
                    yield Problem(f"placement.{key}[{i}]", message, hint, "COMPANY_TWICE")
                first.setdefault(pair, i)


@rule("nodes[].capacity.cpus")
def processors_are_counted_everywhere(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a CPU count for all nodes or for none, so that it applies to every VM."""
    has_cpus = [bool(node.capacity and node.capacity.cpus) for node in spec.nodes]
    if spec.placement.counts and any(has_cpus) and not all(has_cpus):
        lacking = has_cpus.index(False)
        message = f"'{spec.nodes[lacking].name}' has no CPU count, unlike other nodes"
        hint = "set capacity.cpus for all nodes or for none"
        yield Problem(f"nodes[{lacking}].capacity", message, hint, "CAPACITY_UNEVEN")


@rule("placement.strategy", "nodes[].capacity", "vms[].avoid[]", "vms[].pinned_to", "nodes[].name")
def vms_fit_a_node(spec: ClusterSpec) -> Iterator[Problem]:
    """Require two nodes with enough capacity for each VM, so that the VM can fail over."""
    if not spec.placement.counts or not all(node.capacity for node in spec.nodes):
        return
    for index, vm in enumerate(spec.vms):
        banned = pinning.banned(spec, vm)
        capacities = [
            node.capacity for node in spec.nodes if node.capacity and node.name not in banned
        ]
        able = [
            capacity for capacity in capacities
            if capacity.memory >= vm.memory and (not capacity.cpus or capacity.cpus >= vm.vcpus)
        ]  # fmt: skip
        need = f"{size(vm.memory)} and {vm.vcpus} vcpu"
        hint = "reduce the VM's size, or raise nodes[].capacity"
        if (host := spec.only_host(vm)) and capacities and not able:
            message = f"'{vm.name}' needs {need}, and does not fit on its only node '{host}'"
            yield Problem(f"vms[{index}]", message, hint, "VM_TOO_LARGE")
        elif len(able) < 2 <= len(capacities):
            message = (
                f"'{vm.name}' needs {need} and fits on {len(able)} of its nodes, but failover "
                "requires two"
            )
            yield Problem(f"vms[{index}]", message, hint, "VM_TOO_LARGE")


def _companies(spec: ClusterSpec) -> Iterator[tuple[str, Company]]:
    for i, company in enumerate(spec.placement.together):
        yield f"placement.together[{i}]", company
    for i, company in enumerate(spec.placement.apart):
        yield f"placement.apart[{i}]", company
