"""PCI addresses for the devices of a domain.

libvirt assigns missing addresses at each start of a transient domain, so adding or removing one
device would move the others. Source: https://libvirt.org/pci-addresses.html.

kvmha assigns them itself, because asking libvirt would mean defining a domain during a plan.
"""

from __future__ import annotations

import copy
import functools

from kvmha.core.errors import Refused
from kvmha.core.xml_text import select
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.defaults import normalized
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.hardware import Q35, family_of
from kvmha.stack.vms.domain.merge import owned

Address = tuple[int, int, int]  # bus, slot, function

# On q35 each of these gets a root port. The order is libvirt's own, so that a domain without
# addresses keeps those that it had.
_EXPRESS = (
    "filesystem",
    "interface[not(model/@type='usb-net')]",
    "controller[@type='scsi' or (@type='usb' and contains(@model, 'xhci'))]",
    "controller[@type='sata' and not(@index='0' and contains(../../os/type/@machine, 'q35'))]",
    "controller[@type='virtio-serial']",
    "disk[target/@bus='virtio']",
    "hostdev[@type='pci']",
    "memballoon[starts-with(@model, 'virtio')]",
    "rng",
    "vsock",
)
# These are on the root bus of every machine.
_VIDEO = ("video[not(model/@type='none' or model/@type='ramfb')]",)
_ONBOARD = (
    "watchdog[@model='i6300esb']",
    "sound[starts-with(@model, 'ich') or @model='ac97' or @model='es1370']",
)
_PORTS = "controller[@model='pcie-root-port'][@index]"
_BUSES = "controller[@type='pci']/@index"
_SPARE_PORTS = 6  # a running guest takes a device only at a root port that it started with
_LAST_SLOT = 30  # the first and last slots belong to the chipset


def pin(root: Element, before: Element | None = None) -> None:
    """Give each PCI device of ``root`` an address: the one that it has in ``before``, if any."""
    devices, is_q35 = root.find("devices"), family_of(root) == Q35
    if before is not None and family_of(before) != family_of(root):
        _unpin(root)
        before = None
    _add_implied_controllers(devices, is_q35=is_q35)
    _release_claimed(root)
    if before is not None:
        _restore(root, before)
    for device in _unaddressed(devices, _VIDEO):
        _set_address(device, (0, _free_slot(devices), 0))
    express = _unaddressed(devices, _EXPRESS)
    if is_q35:
        _plug_into_ports(devices, express)
    for device in [*([] if is_q35 else express), *_unaddressed(devices, _ONBOARD)]:
        _set_address(device, (0, _free_slot(devices), 0))


def fits(running: Element, device: Element) -> bool:
    """Return True unless the address of ``device`` is taken in ``running``, or its bus absent."""
    address, devices = _address(device), running.find("devices")
    if address is None:
        return True
    buses = {0, *map(_number, select(devices, _BUSES))}
    return address[0] in buses and address not in _used(devices)


def _unpin(root: Element) -> None:
    """Remove the addresses and buses of another chipset, except those that the pillar names."""
    recorded = owned(root)
    for name, device in domain.devices_by_name(root).items():
        if device.tag == "controller" and name not in recorded:
            device.getparent().remove(device)
        elif _address(device) and f"{name}.address@slot" not in recorded:
            device.remove(device.find("address"))


def _add_implied_controllers(devices: Element, *, is_q35: bool) -> None:
    """Add the controllers that libvirt would add, since they need addresses too."""
    if is_q35 and not select(devices, "controller[@type='usb']"):
        domain.add(devices, "controller", type="usb", index="0", model="qemu-xhci")
    has_sata = select(devices, "disk/target[@bus='sata']")
    if has_sata and not is_q35 and not select(devices, "controller[@type='sata']"):
        domain.add(devices, "controller", type="sata", index="0")
    has_ports = select(devices, "channel/target[@type='virtio'] | console/target[@type='virtio']")
    if has_ports and not select(devices, "controller[@type='virtio-serial']"):
        domain.add(devices, "controller", type="virtio-serial", index="0")


def _release_claimed(root: Element) -> None:
    """Take from each device an address that the pillar gives to another one."""
    recorded = owned(root)
    if ".address@slot" not in " ".join(recorded):
        return
    devices = domain.devices_by_name(root)
    named = {name for name in devices if f"{name}.address@slot" in recorded}
    claimed = {_address(devices[name]) for name in named} - {None}
    for name, device in devices.items():
        if name not in named and _address(device) in claimed:
            device.remove(device.find("address"))


def _restore(root: Element, before: Element) -> None:
    devices = root.find("devices")
    buses = set(select(devices, _BUSES))
    for port in select(before, f"devices/{_PORTS}"):
        if port.get("index") not in buses:
            buses.add(port.get("index"))
            devices.append(copy.deepcopy(port))
    lacking = _unaddressed(devices, (*_VIDEO, *_EXPRESS, *_ONBOARD))
    if not lacking:
        return
    earlier = domain.devices_by_name(before)
    for name, device in domain.devices_by_name(root).items():
        address = _address(earlier[name]) if name in earlier and device in lacking else None
        if address and address not in _used(devices):
            _set_address(device, address)


def _plug_into_ports(devices: Element, waiting: list[Element]) -> None:
    """Put each device behind the last one if possible: guests number devices in this order."""
    placed = select(devices, "*/address[@slot][1]")
    buses = {_number(address.get("bus", "0")) for address in placed}
    declared = {0, *map(_number, select(devices, _BUSES))}
    for index in range(1, max(buses | declared) + 1):
        if index not in declared:
            _add_port(devices, index)
    free = sorted({*map(_number, select(devices, f"{_PORTS}/@index"))} - buses)
    free.sort(key=lambda index: index < max(buses, default=0))
    if len(free) < len(waiting) or declared == {0}:
        first = max(buses | declared) + 1
        for index in range(first, first + len(waiting) - len(free) + _SPARE_PORTS):
            _add_port(devices, index)
            free.append(index)
    for device, index in zip(waiting, free, strict=False):
        _set_address(device, (index, 0, 0))


def _add_port(devices: Element, index: int) -> None:
    """Add a root port; eight of them share a slot."""
    used = _used(devices)
    shared = map(_number, select(devices, f"{_PORTS}/address[@multifunction='on']/@slot"))
    places = ((0, slot, function) for slot in shared for function in range(1, 8))
    address = next((place for place in places if place not in used), None)
    port = domain.add(devices, "controller", type="pci", index=str(index), model="pcie-root-port")
    if address:
        _set_address(port, address)
    else:
        _set_address(port, (0, _free_slot(devices), 0), multifunction="on")


def _free_slot(devices: Element) -> int:
    taken = {slot for bus, slot, _ in _used(devices) if bus == 0}
    first = 1 if family_of(devices.getparent()) == Q35 else 2
    free = [slot for slot in range(first, _LAST_SLOT + 1) if slot not in taken]
    if not free:
        name = devices.getparent().findtext("name")
        raise Refused(f"{name} has no free PCI slot", hint="set bus: scsi for some of its disks")
    return min(free, key=lambda slot: slot < max(taken, default=0))


def _unaddressed(devices: Element, kinds: tuple[str, ...]) -> list[Element]:
    tags = tuple(device.tag for device in select(devices, "*[not(address)]"))
    paths = [f"{kind}[not(address)]" for kind in kinds if kind.startswith(tags)]
    return [device for path in paths for device in select(devices, path)]


def _used(devices: Element) -> set[Address]:
    return {address for device in devices.iterfind("*") if (address := _address(device))}


def _address(device: Element) -> Address | None:
    for element in device.iterchildren("address"):
        if (slot := element.get("slot")) is not None:
            return (
                _number(element.get("bus", "0")),
                _number(slot),
                _number(element.get("function", "0")),
            )
    return None


@functools.lru_cache(maxsize=256)
def _number(text: str) -> int:
    """Return a decimal or hexadecimal number; libvirt reports what is neither."""
    return int(number) if (number := normalized(text)).isdecimal() and len(number) <= 20 else 0


def _set_address(device: Element, address: Address, **more: str) -> None:
    bus, slot, function = address
    place = {"bus": f"{bus:#04x}", "slot": f"{slot:#04x}", "function": f"{function:#x}"}
    domain.add(device, "address", type="pci", domain="0x0000", **place, **more)
