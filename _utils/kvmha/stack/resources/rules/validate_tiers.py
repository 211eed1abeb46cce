"""Rules for tiers: who is a member, what starts after what, which addresses they have."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known, repeated, repeated_in
from kvmha.model.rules import rule
from kvmha.model.tiers import Tier, Vip, circle

_INTERFACE_NAME = 15


@rule()
def tier_names_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require unique tier names: VMs refer to their tier by name."""
    hint = "give every tier its own name"
    yield from repeated_in("tiers", spec.tiers, hint=hint, code="TIER_NAME_DUPLICATE")


@rule("tiers", "tiers[].name", "vms[].tier")
def members_name_a_tier(spec: ClusterSpec) -> Iterator[Problem]:
    """Require each VM's ``tier`` to be listed in ``tiers``."""
    names = [tier.name for tier in spec.tiers]
    for index, vm in enumerate(spec.vms):
        if vm.tier and vm.tier not in names:
            message = f"there is no tier '{vm.tier}'"
            yield Problem(f"vms[{index}].tier", message, known(vm.tier, names), "TIER_UNKNOWN")


@rule("vms", "vms[].tier", "tiers[].name")
def tiers_have_members(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a member in each tier: dependent tiers and the virtual IP need one to start."""
    for index, tier in enumerate(spec.tiers):
        if not spec.members_of(tier.name):
            message = f"no VM is a member of '{tier.name}'"
            hint = f"set tier: {tier.name} on its VMs, or remove the tier"
            yield Problem(f"tiers[{index}]", message, hint, "TIER_EMPTY")


@rule("tiers[].name", "tiers[].after")
def tiers_follow_tiers(spec: ClusterSpec) -> Iterator[Problem]:
    """Require ``after`` to refer to a known tier."""
    names = [tier.name for tier in spec.tiers]
    for index, tier in enumerate(spec.tiers):
        if tier.after and tier.after not in names:
            message = f"there is no tier '{tier.after}'"
            yield Problem(
                f"tiers[{index}].after", message, known(tier.after, names), "TIER_UNKNOWN"
            )


@rule("tiers[].name", "tiers[].after")
def tiers_have_a_first(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse dependency cycles between tiers: none of those tiers would start."""
    reported: set[str] = set()
    for index, tier in enumerate(spec.tiers):
        path = circle(tier, spec.tiers)
        if path and tier.name not in reported:
            reported.update(path)
            message = f"forms a cycle: {' after '.join([*path, tier.name])}"
            yield Problem(
                f"tiers[{index}].after", message, "remove one of these dependencies", "TIER_CIRCLE"
            )


@rule("tiers[].vip")
def vips_have_a_network(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a virtual IP to be a host address with a prefix length, which selects the subnet.

    Source: ocf:heartbeat:IPaddr2, ``cidr_netmask``.
    """
    for place, _, vip in _vips(spec):
        if not _is_host_with_prefix(vip.address):
            message = "is not a host address with a prefix length"
            hint = "for example 192.168.56.200/24"
            yield Problem(f"{place}.address", message, hint, "VIP_ADDRESS")


@rule("nodes[].links[]", "tiers[].vip.address")
def vips_are_free(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a virtual IP that no node and no other tier uses, to avoid an address conflict."""
    taken = [
        (f"nodes[{i}].links[{j}]", node.name, address)
        for i, node in enumerate(spec.nodes)
        for j, address in enumerate(node.links)
    ]
    problems = repeated(
        [
            *((place, owner, _without_prefix(address)) for place, owner, address in taken),
            *(
                (f"{place}.address", tier.name, _without_prefix(vip.address))
                for place, tier, vip in _vips(spec)
            ),
        ],
        hint="choose an unused address",
        code="VIP_TAKEN",
    )
    yield from (problem for problem in problems if problem.place.startswith("tiers"))


@rule()
def vip_interfaces_fit(spec: ClusterSpec) -> Iterator[Problem]:
    """Keep the interface name of a virtual IP within 15 characters (linux/if.h, IFNAMSIZ)."""
    for place, _, vip in _vips(spec):
        if len(vip.nic) > _INTERFACE_NAME or any(char in vip.nic for char in " /"):
            message = "is not a valid interface name"
            hint = f"at most {_INTERFACE_NAME} characters, such as br0"
            yield Problem(f"{place}.nic", message, hint, "VIP_NIC")


def _vips(spec: ClusterSpec) -> Iterator[tuple[str, Tier, Vip]]:
    for index, tier in enumerate(spec.tiers):
        if tier.vip is not None:
            yield f"tiers[{index}].vip", tier, tier.vip


def _is_host_with_prefix(text: str) -> bool:
    try:
        interface = ipaddress.ip_interface(text)
    except ValueError:
        return False
    network = interface.network
    special = (network.network_address, network.broadcast_address)
    # A network of one or two addresses (/32, /31) has no special ones.
    return "/" in text and (network.num_addresses <= 2 or interface.ip not in special)


def _without_prefix(address: str) -> str:
    try:
        return str(ipaddress.ip_interface(address).ip)
    except ValueError:
        return address  # told elsewhere, or a name
