"""Disks keep their targets and network cards their MAC addresses, wherever they are in a list.

The stored domain XML is the only record. A disk is known there by its path, and a card by what it
is connected to.
"""

from __future__ import annotations

import hashlib
import posixpath
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import islice

from kvmha.core.errors import Refused
from kvmha.core.memo import derived
from kvmha.core.xml_text import select
from kvmha.model.cluster import ClusterSpec
from kvmha.model.domain.devices import Devices
from kvmha.model.vms import Interface, Vm
from kvmha.model.vms.disks import Disk
from kvmha.stack.disks import disk_sources
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.merge import owned

_MOST_CARDS = 64  # more than a PCI bus holds
_NO_DEVICES = Devices()
_PATH = "source/@file | source/@dev"


def derived_mac(cluster: str, vm: str, index: int) -> str:
    """Return MAC address number ``index`` of a VM, in the range of QEMU (52:54:00)."""
    digest = hashlib.sha256(f"{cluster}/{vm}/{index}".encode()).digest()
    return f"52:54:00:{digest[:3].hex(':')}"


def identified(spec: ClusterSpec, vm: Vm, stored: Element | None) -> Vm:
    """Return ``vm`` with a target for each disk and a MAC for each card: those in ``stored``.

    Raises Refused if ``domain`` names a disk by its position in the list, and the disk has another
    target.
    """
    targets = [target for _, target in disk_sources.targets(vm)]
    macs = [
        card.mac.lower() or derived_mac(spec.cluster.first_name, vm.first_name, index)
        for index, card in enumerate(vm.interfaces)
    ]
    if stored is not None:
        kept = _kept_targets(spec, vm, stored, targets)
        _refuse_shifted(vm, targets, kept)
        targets, macs = kept, _kept_macs(spec, vm, stored, macs)
    disks = zip(vm.disks, targets, strict=True)
    cards = zip(vm.interfaces, macs, strict=True)
    return replace(
        vm,
        disks=tuple(replace(disk, target=target) for disk, target in disks),
        interfaces=tuple(replace(card, mac=mac) for card, mac in cards),
    )


def _assign(given: list[str], *passes: Callable[[int], Iterator[str] | list[str]]) -> list[str]:
    """Fill the gaps in ``given``. Each pass offers names for a position; none is used twice."""
    names = list(given)
    for offers in passes:
        for index, name in enumerate(names):
            if not name:
                names[index] = next((offer for offer in offers(index) if offer not in names), "")
    return names


def _kept_targets(spec: ClusterSpec, vm: Vm, stored: Element, by_position: list[str]) -> list[str]:
    paths = {
        disk.find("target").get("dev"): overlays.base_of("".join(select(disk, _PATH)))
        for disk in select(stored, "devices/disk[target/@dev]")
    }
    recorded = owned(stored)
    media = set(select(stored, "devices/disk[@device='cdrom' or @device='floppy']/target/@dev"))
    foreign = media | {target for target in paths if recorded and f"disk[{target}]" not in recorded}
    added = {entry.target.get("dev") for entry in _devices(vm).disks if entry.source}

    def having(same: Callable[[Disk, str], bool]) -> Callable[[int], list[str]]:
        return lambda index: [
            target
            for target, path in paths.items()
            if target[:2] == by_position[index][:2] and same(vm.disks[index], path)
        ]

    def same_path(disk: Disk, path: str) -> bool:
        wanted = disk_sources.path_of(spec, vm, disk)
        return disk_sources.key(spec, path) == disk_sources.key(spec, wanted)

    def moved(disk: Disk, path: str) -> bool:
        return bool(disk.file) and path.endswith(f"/{vm.name}/{posixpath.basename(disk.file)}")

    def unused(index: int) -> Iterator[str]:
        """A disk that takes the place of another gets its target: the VM may boot from it."""
        if by_position[index] in paths.keys() - foreign:
            yield by_position[index]
        names = disk_sources.target_names(vm.disks[index])
        yield from (name for name in names if name not in foreign | added)

    return _assign([disk.target for disk in vm.disks], having(same_path), having(moved), unused)


def _refuse_shifted(vm: Vm, by_position: list[str], kept: list[str]) -> None:
    named = {entry.target.get("dev") for entry in _devices(vm).disks if not entry.source}
    for disk, assumed, target in zip(vm.disks, by_position, kept, strict=True):
        if assumed in named - set(kept):
            raise Refused(
                f"{vm.name} has no disk {assumed}, which domain.devices.disks names; "
                f"{disk.place} stays {target}",
                hint=f"remove that entry, or change its target to {target}",
            )


def _kept_macs(spec: ClusterSpec, vm: Vm, stored: Element, by_position: list[str]) -> list[str]:
    def own() -> Iterator[str]:
        return (derived_mac(spec.cluster.first_name, vm.first_name, n) for n in range(_MOST_CARDS))

    cards = {
        card.find("mac").get("address").lower(): card
        for card in select(stored, "devices/interface[mac/@address]")
    }
    named = _named_macs(spec)
    recorded = owned(stored)
    # Derived addresses first: any other was in the pillar, and its entry may have left.
    ours = list(islice((mac for mac in own() if mac in cards), len(cards)))
    once_named = [
        mac
        for mac in cards
        if f"interface[{mac}]" in recorded and mac not in named and mac not in ours
    ]

    def having(
        macs: list[str], same: Callable[[Interface, Element], bool]
    ) -> Callable[[int], list[str]]:
        return lambda index: sorted(
            (mac for mac in macs if same(vm.interfaces[index], cards[mac])),
            key=lambda mac: mac != by_position[index],
        )

    return _assign(
        [card.mac.lower() for card in vm.interfaces],
        having(ours, _same_card),
        having(once_named, _same_card),
        having(ours, _same_network),
        having(ours, _same_but_vlan),
        having(once_named, _same_but_vlan),
        having(ours, _same_source),
        having(ours, lambda _card, _element: True),  # connected to something else now
        lambda index: [mac for mac in (by_position[index], *own()) if mac not in cards],
    )


@derived
def _named_macs(spec: ClusterSpec) -> set[str]:
    named = [card.mac for vm in spec.vms for card in _devices(vm).interfaces]
    named += [card.mac for vm in spec.vms for card in vm.interfaces]
    return {mac.lower() for mac in named if mac}


def _same_source(card: Interface, element: Element) -> bool:
    source = select(element, "string(source/@network)") or select(element, "string(source/@bridge)")
    return bool(source == (card.network or card.bridge))


def _same_network(card: Interface, element: Element) -> bool:
    tag = select(element, "string(vlan/tag/@id)")
    return _same_source(card, element) and tag == str(card.vlan or "")


def _same_card(card: Interface, element: Element) -> bool:
    return _same_network(card, element) and _same_but_vlan(card, element)


def _same_but_vlan(card: Interface, element: Element) -> bool:
    return _same_source(card, element) and select(element, "string(model/@type)") == card.model


def _devices(vm: Vm) -> Devices:
    return (vm.domain and vm.domain.devices) or _NO_DEVICES
