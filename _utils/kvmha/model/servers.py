"""Whether a server that the cluster depends on is, by the pillar, a part of that cluster."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator

from kvmha.core.immutable import immutable
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.model.vms.monitor import place_of

HOST, VM, TIER = "node", "VM", "tier"


@immutable
class Member:
    """A host, a VM or a tier of the cluster."""

    kind: str
    name: str

    def __str__(self) -> str:
        return f"the {self.kind} {self.name}"


def canonical(address: str) -> str:
    """Return one spelling for all spellings of an IP address or a host name."""
    try:
        return str(ipaddress.ip_address(address.strip("[] ")))
    except ValueError:
        return address.strip().lower().rstrip(".")


def member_at(spec: ClusterSpec, address: str) -> Member | None:
    """Return the member that has ``address``, a name or an IP address. No name is resolved."""
    wanted = canonical(address)
    return next((member for member, own in _addresses(spec) if _match(wanted, own)), None)


def _addresses(spec: ClusterSpec) -> Iterator[tuple[Member, str]]:
    for node in spec.nodes:
        names = (node.name, node.minion, *node.links, "localhost", "127.0.0.1", "::1")
        yield from ((Member(HOST, node.name), canonical(name)) for name in names if name)
    for vm in spec.vms:
        if vm.present:
            yield from ((Member(VM, vm.name), canonical(name)) for name in _of_guest(vm))
    for tier in spec.tiers:
        if tier.vip:
            yield Member(TIER, tier.name), canonical(tier.vip.address.partition("/")[0])


def _of_guest(vm: Vm) -> Iterator[str]:
    yield vm.name
    if vm.monitor and vm.monitor.tcp:
        yield vm.monitor.tcp.host
    if vm.monitor and vm.monitor.http and (place := place_of(vm.monitor.http.url)):
        yield place[0]


def _match(one: str, other: str) -> bool:
    """Return True for equal addresses, and for a host name with and without its domain."""
    short, long = sorted((one, other), key=len)
    is_name = bool(short) and not short.isdecimal()
    return one == other or (is_name and long.partition(".")[0] == short)
