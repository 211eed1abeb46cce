"""Rules for libvirt's networks and pools, and for the network cards that are plugged into them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from ipaddress import IPv4Interface, IPv6Interface, ip_address, ip_interface
from typing import Any

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known, repeated, repeated_in
from kvmha.model.rules import rule
from kvmha.model.storage.iscsi import portal
from kvmha.model.vms.networks import BRIDGE, DIRECT, ISOLATED, NAT, ROUTE, Network
from kvmha.model.vms.pools import DIR, ISCSI, LOGICAL, Pool

_NETWORKS, _POOLS = "libvirt.networks", "libvirt.pools"
_OWN = ("bridge", "dev", "address", "dhcp_start", "dhcp_end")
# Of each type: the keys that it must have, and all that it may have.
_NETWORK_KEYS: dict[str, tuple[tuple[str, ...], tuple[str, ...]]] = {
    BRIDGE: (("bridge",), ("bridge",)),
    DIRECT: (("dev",), ("dev", "mode")),
    ISOLATED: ((), tuple(key for key in _OWN if key != "dev")),
    NAT: (("address",), _OWN),
    ROUTE: (("address",), _OWN),
}
_POOL_KEYS: dict[str, tuple[tuple[str, ...], tuple[str, ...]]] = {
    DIR: (("path",), ("path", "volumes")),
    LOGICAL: (("group",), ("group", "volumes")),
    ISCSI: (("iqn", "portal"), ("iqn", "portal")),
}


@rule()
def libvirt_names_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require unique names for networks, for pools, and for the volumes of each pool."""
    code, networks, pools = "LIBVIRT_NAME_DUPLICATE", spec.libvirt.networks, spec.libvirt.pools
    yield from repeated_in(_NETWORKS, networks, hint="give every network its own name", code=code)
    yield from repeated_in(_POOLS, pools, hint="give every pool its own name", code=code)
    for i, pool in enumerate(pools):
        place, hint = f"{_POOLS}[{i}].volumes", "give every volume its own name"
        yield from repeated_in(place, pool.volumes, hint=hint, code=code)


@rule(_NETWORKS)
def networks_are_complete(spec: ClusterSpec) -> Iterator[Problem]:
    """Require the keys that a network's type needs, and refuse those of other types.

    Source: https://libvirt.org/formatnetwork.html; libvirt refuses NAT without an address.
    """
    for i, network in enumerate(spec.libvirt.networks):
        if network.present:
            yield from _fits(network, f"{_NETWORKS}[{i}]", _NETWORK_KEYS, "NETWORK_INCOMPLETE")


@rule(_POOLS)
def pools_are_complete(spec: ClusterSpec) -> Iterator[Problem]:
    """Require the keys that a pool's type needs, and refuse those of other types.

    The target defines the volumes of an iSCSI pool. Source: https://libvirt.org/storage.html.
    """
    for i, pool in enumerate(spec.libvirt.pools):
        if pool.present:
            yield from _fits(pool, f"{_POOLS}[{i}]", _POOL_KEYS, "POOL_INCOMPLETE")


@rule(_NETWORKS)
def network_addresses_fit(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a prefix length in ``address``, and a DHCP range inside that network."""
    hint = "for example address 192.168.100.1/24, dhcp_start ...100 and dhcp_end ...200"
    for i, network in enumerate(spec.libvirt.networks):
        for key, message in _address_faults(network):
            place = f"{_NETWORKS}[{i}].{key}"
            yield Problem(place, message, hint, "NETWORK_ADDRESS")


@rule("vms[].interfaces[].bridge", "vms[].interfaces[].network")
def cards_are_plugged_in_once(spec: ClusterSpec) -> Iterator[Problem]:
    """Require either ``bridge`` or ``network`` for each network interface."""
    for i, vm in enumerate(spec.vms):
        for j, card in enumerate(vm.interfaces):
            if bool(card.bridge) == bool(card.network):
                either, other = ("both a", "and a") if card.bridge else ("neither a", "nor a")
                message = f"specifies {either} bridge {other} network"
                place = f"vms[{i}].interfaces[{j}]"
                yield Problem(place, message, "set either bridge or network", "CARD_LINK")


@rule(_NETWORKS, "vms[].interfaces[].network")
def cards_name_networks(spec: ClusterSpec) -> Iterator[Problem]:
    """Require an interface's network to be in ``libvirt.networks``, so every node has it."""
    names = [network.name for network in spec.libvirt.networks if network.present]
    for i, vm in enumerate(spec.vms):
        for j, card in enumerate(vm.interfaces):
            if card.network and card.network not in names:
                place = f"vms[{i}].interfaces[{j}].network"
                message = f"there is no network '{card.network}' in libvirt.networks"
                yield Problem(place, message, known(card.network, names), "NETWORK_UNKNOWN")


@rule(_POOLS, "storage.filesystems[].mount", "storage.volume_groups[].name", "storage.iscsi")
def pools_leave_the_cluster_alone(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a pool on a filesystem, volume group or iSCSI target that the cluster manages.

    libvirt starts its pools when it starts, before the cluster's mounts and regardless of LVM
    locks. When it stops an iSCSI pool, it logs out of the target.
    """
    mounts = [filesystem.mount for filesystem in spec.storage.filesystems]
    groups = [group.name for group in spec.storage.volume_groups]
    targets = [target.iqn for target in spec.storage.iscsi.targets]
    for i, pool in enumerate(spec.libvirt.pools):
        inside = [mount for mount in mounts if f"{pool.path}/".startswith(f"{mount}/")]
        conflicts = {
            "path": f"the cluster mounts {inside[0]}" if inside else "",
            "group": "the cluster activates this volume group" if pool.group in groups else "",
            "iqn": "every node is already logged in to this target" if pool.iqn in targets else "",
        }
        for key, message in conflicts.items():
            if message and pool.present:
                hint = "use vms[].disks for cluster storage, and separate storage for the pool"
                yield Problem(f"{_POOLS}[{i}].{key}", message, hint, "POOL_ON_CLUSTER")


@rule(_POOLS)
def pools_stand_apart(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse two pools on the same directory, volume group or target, as libvirt does."""
    key = {DIR: "path", LOGICAL: "group", ISCSI: "iqn"}
    places = (
        (f"{_POOLS}[{i}].{key[pool.type]}", pool.name, (pool.type, getattr(pool, key[pool.type])))
        for i, pool in enumerate(spec.libvirt.pools)
        if pool.present and pool.type in key
    )
    named = ((place, owner, f"{kind} {value}") for place, owner, (kind, value) in places if value)
    yield from repeated(named, hint="merge the two pools", code="POOL_PLACE_DUPLICATE")


@rule(_POOLS)
def pool_sources_can_be_reached(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a valid portal for an iSCSI pool, and raw volumes in a logical pool."""
    for i, pool in enumerate(spec.libvirt.pools):
        if pool.type == ISCSI and pool.portal and not _is_portal(pool.portal):
            message = "is not a valid iSCSI portal"
            hint = "for example 192.168.56.1 or 192.168.56.1:3260"
            yield Problem(f"{_POOLS}[{i}].portal", message, hint, "PORTAL_INVALID")
        for j, volume in enumerate(pool.volumes):
            if pool.type == LOGICAL and volume.format != "raw":
                place = f"{_POOLS}[{i}].volumes[{j}].format"
                message = f"a logical volume must be raw, not {volume.format}"
                yield Problem(place, message, "remove format", "VOLUME_FORMAT")


def _fits(
    item: Network | Pool,
    place: str,
    keys: dict[str, tuple[tuple[str, ...], tuple[str, ...]]],
    code: str,
) -> Iterator[Problem]:
    if item.type not in keys:  # an invalid type is already reported
        return
    needed, allowed = keys[item.type]
    for key in needed:
        if not getattr(item, key):
            message = f"'{item.name}' has type {item.type}, which requires {key}"
            yield Problem(place, message, f"set {key}", code)
    for key in _all(keys):
        if getattr(item, key) and key not in allowed:
            message = f"'{item.name}' has type {item.type}, which does not support {key}"
            yield Problem(f"{place}.{key}", message, f"remove {key}", code)


def _all(keys: dict[str, tuple[tuple[str, ...], tuple[str, ...]]]) -> Iterable[str]:
    return dict.fromkeys(key for _, allowed in keys.values() for key in allowed)


def _address_faults(network: Network) -> Iterator[tuple[str, str]]:
    """Yield (pillar key, message) for each error in a network's address and DHCP range."""
    inside: IPv4Interface | IPv6Interface | None = None
    if network.address:
        try:
            inside = ip_interface(network.address)
        except ValueError:
            yield "address", "is not an IP address with a prefix length"
        if inside is not None and "/" not in network.address:
            yield "address", "has no prefix length"
    if bool(network.dhcp_start) != bool(network.dhcp_end):
        has = "dhcp_start" if network.dhcp_start else "dhcp_end"
        yield has, "dhcp_start and dhcp_end must be set together"
        return
    ends: list[Any] = []
    for key in ("dhcp_start", "dhcp_end"):
        text = getattr(network, key)
        try:
            ends += [ip_address(text)] if text else []
        except ValueError:
            yield key, "is not an IP address"
            continue
        if text and not network.address:
            yield key, "a DHCP range requires address to be set"
        elif text and inside is not None and ends[-1] not in inside.network:
            yield key, f"{text} is not in {inside.network}"
    if len(ends) == 2 and ends[0].version == ends[1].version and ends[0] > ends[1]:
        yield "dhcp_end", f"{ends[1]} is before {ends[0]}"


def _is_portal(text: str) -> bool:
    try:
        portal(text)
    except ValueError:
        return False
    return True
