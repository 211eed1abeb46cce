"""Checks that this host can put the network interfaces of VMs into their VLANs.

Source: "Setting VLAN tag" in https://libvirt.org/formatdomain.html.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.core.memo import cached_query
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.model.vms.networks import BRIDGE
from kvmha.stack.vms.domain.desired import build
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.libvirt.client import Libvirt

NET = Path("/sys/class/net")
_TAGS_SINCE = 11  # the first libvirt that tags on a Linux bridge
_TAGGED = "devices/interface[vlan/tag/@id][not(virtualport/@type='openvswitch')]"
_MAY_TAG = (BRIDGE, "hostdev", "network")  # "network": one that the pillar does not describe


def problems(runner: Runner, spec: ClusterSpec, vms: Iterable[Vm], minion: str) -> Iterator[str]:
    """Yield a message for each interface of ``vms`` whose VLAN tag would not work on this host.

    libvirt's version is checked only if libvirt is installed.
    """
    roots = ((vm, build(spec, vm)) for vm in vms if _may_have_tags(vm))
    return _problems(runner, spec, roots, minion)


def require(
    runner: Runner, spec: ClusterSpec, vm: Vm, minion: str, root: Element | None = None
) -> None:
    """Raise Refused if a VLAN tag of ``vm`` would not work on this host.

    Checks the domain XML ``root``, by default the one built from the pillar.
    """
    root = build(spec, vm) if root is None else root
    if found := list(_problems(runner, spec, [(vm, root)], minion)):
        raise Refused("\n".join(found))


def _may_have_tags(vm: Vm) -> bool:
    """Return True if the pillar may give ``vm`` a VLAN tag. Cheaper than building its XML."""
    devices = vm.domain.devices if vm.domain else None
    cards = devices.interfaces if devices else ()
    raw = (text for part in (vm.domain, devices, *cards) if part for text in part.raw)
    has_key = any(card.vlan for card in vm.interfaces) or any(card.vlan for card in cards)
    return has_key or any("<vlan" in text for text in raw)


def _problems(
    runner: Runner, spec: ClusterSpec, roots: Iterable[tuple[Vm, Element]], minion: str
) -> Iterator[str]:
    node = spec.name_of_minion(minion)
    cards = [(vm, it) for vm, root in roots if node not in vm.avoid for it in root.xpath(_TAGGED)]
    version = _libvirt_version(runner) if cards else ""
    for vm, card in cards:
        tags = card.xpath("vlan/tag/@id")
        cannot, device = f"{vm.name} cannot use VLAN {', '.join(tags)}", f"eth0.{tags[0]}"
        kind, bridge, mode = _connection(spec, card)
        if kind not in _MAY_TAG and mode != "passthrough":
            yield (
                f"{cannot}: a connection of type {kind} cannot tag frames (hint: remove vlan, and "
                f"connect to a VLAN device such as {device})"
            )
        elif bridge and version and int(version.partition(".")[0]) < _TAGS_SINCE:
            yield (
                f"{cannot} on {bridge}: a Linux bridge needs libvirt {_TAGS_SINCE}.0, and this is "
                f"{version} (hint: remove vlan, and connect to a bridge on a VLAN device such as "
                f"{device}; for an Open vSwitch bridge, set openvswitch: true)"
            )
        elif bridge and (NET / bridge / "bridge").is_dir() and not _filters(bridge):
            yield (
                f"{cannot} on {bridge}: the bridge does not filter VLANs, so it would ignore the "
                "tag (hint: enable VLAN filtering in the host's network configuration, and allow "
                "the VLAN on the bridge's uplink)"
            )


def _connection(spec: ClusterSpec, card: Element) -> tuple[str, str, str]:
    """Return type, bridge and mode of an interface, or of its network if that is in the pillar."""
    for network in spec.libvirt.networks:
        if network.name == card.xpath("string(source/@network)"):
            return network.type, network.bridge if network.type == BRIDGE else "", network.mode
    bridge, mode = (card.xpath(f"string(source/@{name})") for name in ("bridge", "mode"))
    return card.get("type", BRIDGE), bridge, mode


def _filters(bridge: str) -> bool:
    return (files.read(NET / bridge / "bridge/vlan_filtering") or "").strip() == "1"


@cached_query
def _libvirt_version(runner: Runner) -> str:
    printed = Libvirt(runner).version() if Libvirt.is_installed() else ""
    return number[0] if (number := re.search(r"\d+(\.\d+)+", printed)) else ""
