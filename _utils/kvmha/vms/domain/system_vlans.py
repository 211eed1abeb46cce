"""Whether this host can put the network cards of VMs into their VLANs.

Source: "Setting VLAN tag" in https://libvirt.org/formatdomain.html.
"""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterable, Iterator
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.libvirt.schema_networks import BRIDGE
from kvmha.vms.schema import Vm

NET = Path("/sys/class/net")
_TAGS_SINCE = 11  # the first libvirt that tags on a Linux bridge


def problems(runner: Runner, spec: ClusterSpec, vms: Iterable[Vm], minion: str) -> Iterator[str]:
    """Yield why a card of ``vms`` would not be in its VLAN here; unknown without libvirt."""
    node = spec.name_of_minion(minion)
    tagged = [(vm, *card) for vm in vms if node not in vm.avoid for card in _tagged(spec, vm)]
    version = _libvirt_version(runner) if tagged else ""
    for vm, bridge, vlan in tagged:
        cannot = f"{vm.name} cannot use VLAN {vlan} on {bridge}"
        if version and int(version.partition(".")[0]) < _TAGS_SINCE:
            yield (
                f"{cannot}: a Linux bridge needs libvirt {_TAGS_SINCE}.0, and this is {version} "
                f"(hint: remove vlan, and connect to a bridge on a VLAN device such as "
                f"eth0.{vlan}; for an Open vSwitch bridge, set openvswitch: true)"
            )
        elif (NET / bridge / "bridge").is_dir() and not _filters(bridge):
            yield (
                f"{cannot}: the bridge does not filter VLANs, so it would ignore the tag (hint: "
                "enable VLAN filtering in the host's network configuration, and allow the VLAN on "
                "the bridge's uplink)"
            )


def require(runner: Runner, spec: ClusterSpec, vm: Vm, minion: str) -> None:
    """Raise Refused if ``vm`` has one of these ``problems``."""
    if found := list(problems(runner, spec, [vm], minion)):
        raise Refused("\n".join(found))


def _tagged(spec: ClusterSpec, vm: Vm) -> Iterator[tuple[str, int]]:
    """Yield bridge and VLAN of the cards of ``vm`` that are tagged by a Linux bridge."""
    bridges = {item.name: item.bridge for item in spec.libvirt.networks if item.type == BRIDGE}
    for card in vm.interfaces:
        bridge = card.bridge or bridges.get(card.network)
        if card.vlan and bridge and not card.openvswitch:
            yield bridge, card.vlan


def _filters(bridge: str) -> bool:
    return (files.read(NET / bridge / "bridge/vlan_filtering") or "").strip() == "1"


def _libvirt_version(runner: Runner) -> str:
    printed = runner.run(["virsh", "--version"]).stdout if shutil.which("virsh") else ""
    return number[0] if (number := re.search(r"\d+(\.\d+)+", printed)) else ""
