"""Parsing the descriptor and the manifest of an OVF package, versions 1 and 2.

Names are compared without namespace and case. Source: DMTF's DSP0243.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError
from kvmha.operations.vm.importing.format_text import decode
from kvmha.operations.vm.importing.format_vmx import with_settings
from kvmha.operations.vm.importing.machine import (
    BUSES,
    WINDOWS,
    Card,
    Machine,
    SourceDisk,
    mac_address,
    number,
    outside,
    uuid_in,
)

Item = dict[str, str]
# Values of ResourceType, from CIM_ResourceAllocationSettingData.
_CPU, _MEMORY, _CARD, _DISKS = "3", "4", "10", ("17", "31")
_CONTROLLERS = {"5": "ide", "6": "scsi", "20": "sata"}
_LEFT_OUT = {
    "14": "floppy drive",
    "15": "CD drive",
    "16": "CD drive",
    "21": "serial port",
    "22": "parallel port",
    "23": "USB controller",
    "35": "sound card",
}
_FOREIGN_DEVICE = re.compile("passthr|nvdimm|vgpu|sriov", re.IGNORECASE)
_PREFIXES = {"": 0, "k": 1, "kilo": 1, "m": 2, "mega": 2, "g": 3, "giga": 3, "t": 4, "tera": 4}
_CHECKSUMS = (  # as openssl and as sha256sum write them
    re.compile(r"(?i)(sha(2?-)?[0-9]+|md5)\s*\((?P<file>.+)\)\s*=\s*(?P<sum>[0-9a-f]+)(\s.*)?"),
    re.compile(r"(?i)(?P<sum>[0-9a-f]+)\s[ *]?(?P<file>.+)"),
)
_ALGORITHMS = {32: "md5", 40: "sha1", 56: "sha224", 64: "sha256", 96: "sha384", 128: "sha512"}
_BLANK = " \t\n\0\x1a"
_EXPORT = "export the VM again"


def parse(data: bytes, name: str) -> Machine:
    """Return the VM in the descriptor ``name``; raise KvmhaError unless it has exactly one."""
    root = _root(data, name)
    systems = _all(root, "virtualsystem")
    if len(systems) != 1:
        hint = "export one VM at a time, as OVF 1.0 or later"
        raise KvmhaError(f"{name} describes {len(systems)} VMs, expected 1", hint=hint)
    (system,) = systems
    hardware = _all(system, "virtualhardwaresection")[:1]
    items = _items(root, hardware[0]) if hardware else []
    config = {
        _get(element, "key").lower(): _get(element, "value").lower()
        for element in _all(system, "extraconfig") + _all(system, "config")
    }
    vbox = [part for machine in _all(system, "machine") for part in _children(machine, "hardware")]
    firmware = [_get(element, "type") for part in vbox for element in _all(part, "firmware")]
    is_uefi = any(
        kind.lower().startswith("efi") for kind in [config.get("firmware", ""), *firmware]
    )
    secure = ("bootoptions.efisecurebootenabled", "uefi.secureboot.enabled")
    memory, cpu = (next(iter(_of_type(items, kind)), {}) for kind in (_MEMORY, _CPU))
    obstacles: list[str] = []
    if (count := cpu.get("virtualquantity", "")) and not number(count):
        obstacles.append(f"{name}: the number of CPUs is {count!r} (hint: write a whole number)")
    disks = tuple(_disks(root, items, obstacles))
    obstacles += _file_obstacles(root, name, {disk.file for disk in disks})
    machine = Machine(
        name=next((_text(element) for element in _children(system, "name")), _get(system, "id")),
        guest=_guest(system),
        memory=_bytes(memory.get("virtualquantity", ""), memory.get("allocationunits") or "MB"),
        vcpus=number(count) or 1,
        is_uefi=is_uefi,
        has_secure_boot=is_uefi and any(config.get(key) == "true" for key in secure),
        has_tpm=any(item.get("resourcesubtype") == "vmware.vtpm" for item in items)
        or any(_all(part, "trustedplatformmodule") for part in vbox),
        disks=disks,
        cards=tuple(_cards(items, vbox)),
        left_out=tuple(dict.fromkeys(_left_out(system, items))),
        obstacles=tuple(obstacles),
    )
    stated = _as_settings(system, items) | {
        "cpuid.corespersocket": cpu.get("corespersocket", ""),
        "uuid.bios": config.get("uuid", ""),
    }
    machine = with_settings(machine, config | {key: text for key, text in stated.items() if text})
    return _of_virtualbox(machine, vbox[0]) if vbox else machine


def _as_settings(system: Any, items: list[Item]) -> dict[str, str]:
    """Return the boot order and the hardware version as VMX settings."""
    sections = _all(system, "bootordersection")
    disks = {item.get("instanceid"): _place(items, item) for item in _of_type(items, *_DISKS)}
    kinds = " ".join(map(_text, _all(system, "virtualsystemtype")))
    return {
        "bios.hddorder": " ".join(disks.get(_get(it, "instanceid"), "") for it in sections).strip(),
        "bios.bootorder": "ethernet0" if sections and _get(sections[0], "type") == "net" else "",
        "virtualhw.version": str(max(map(number, re.findall(r"vmx-(\d+)", kinds)), default="")),
    }


def _of_virtualbox(machine: Machine, hardware: Any) -> Machine:
    """Return ``machine`` with VirtualBox's CPU layout, UUID and boot disk.

    VirtualBox has one socket, boots from IDE before SATA before the rest, and has SMBIOS 2.5.
    """
    flags = [_get(element, "enabled") for element in _all(hardware, "smbiosuuidlittleendian")]
    text = _get(hardware, "uuid") or _get(hardware.getparent(), "uuid")
    places = list(enumerate(disk.place for disk in machine.disks))
    first = (n for bus in ("ide", "sata") for n, place in places if place.startswith(bus))
    uuid = uuid_in(text, swapped=("true" in flags) != (machine.system == WINDOWS))
    return replace(machine, cores=machine.vcpus, uuid=uuid, boot=next(first, 0))


def checksums(data: bytes, name: str) -> list[tuple[str, str]]:
    """Return each file in the manifest ``name`` with its checksum, such as ``sha256:9f86...``."""
    found = []
    for row, text in enumerate(decode(data).split("\n"), 1):
        if not (line := text.strip(_BLANK)) or line.startswith("#"):
            continue
        match = next(filter(None, (form.fullmatch(line[:4096]) for form in _CHECKSUMS)), None)
        if not match or len(match["sum"]) not in _ALGORITHMS:
            hint = "copy it again; or unpack the package, remove that line, and name the .ovf file"
            raise KvmhaError(f"{name}, line {row}: expected SHA256(FILE)= CHECKSUM", hint=hint)
        file = re.split(r"[/\\]", match["file"].strip())[-1]  # without the vendor's directory
        found.append((file, f"{_ALGORITHMS[len(match['sum'])]}:{match['sum'].lower()}"))
    return found


def _root(data: bytes, name: str) -> Any:
    root = xml_text.parse(decode(data).strip(_BLANK), name, hint=_EXPORT)
    if root.getroottree().docinfo.doctype:
        raise KvmhaError(f"{name} has a DOCTYPE, which can name files outside it", hint="remove it")
    return root


def _local(name: object) -> str:
    return name.rpartition("}")[2].lower() if isinstance(name, str) else ""


def _all(element: Any, tag: str) -> list[Any]:
    return [inner for inner in element.iter() if _local(inner.tag) == tag]


def _children(element: Any, *tags: str) -> list[Any]:
    return [child for child in element if _local(child.tag) in tags]


def _get(element: Any, name: str) -> str:
    return next((str(value) for key, value in element.items() if _local(key) == name), "")


def _text(element: Any) -> str:
    return str(element.text or "").strip()


def _items(root: Any, hardware: Any) -> list[Item]:
    """Return the devices of the default configuration; later items refine earlier ones."""
    offered = [
        option
        for section in _all(root, "deploymentoptionsection")
        for option in _children(section, "configuration")
    ]
    defaults = [option for option in offered if _get(option, "default") in ("true", "1")]
    chosen = next((_get(option, "id") for option in defaults + offered), "")
    items: dict[tuple[str, str], Item] = {}
    for index, element in enumerate(_children(hardware, "item", "storageitem", "ethernetportitem")):
        only = _get(element, "configuration").split()
        if _get(element, "bound") in ("", "normal") and (not only or chosen in only):
            item = {_local(child.tag): _text(child) for child in element}
            key = item.get("instanceid") or f"#{index}", item.get("resourcetype", "")
            if key in items and not only:  # some exporters repeat an id
                key = f"#{index}", ""
            items[key] = items.get(key, {}) | item
    return list(items.values())


def _of_type(items: list[Item], *kinds: str) -> list[Item]:
    return [item for item in items if item.get("resourcetype") in kinds]


def _bytes(quantity: str, units: str) -> int:
    """Return a size whose ``units`` are like ``byte * 2^20`` or ``MegaBytes``; 0 for others."""
    units = re.sub(r"\s", "", units).lower()
    if re.fullmatch(r"bytes?(\*[0-9]{1,10}(\^[0-9]{1,2})?){0,4}", units):
        powers = re.findall(r"([0-9]+)(?:\^([0-9]+))?", units)
        size = number(quantity) * math.prod(int(base) ** int(power or 1) for base, power in powers)
    else:
        power = _PREFIXES.get(re.sub(r"(bytes?|i?b)$", "", units))
        size = 0 if power is None else number(quantity) * 1024**power
    return size if size < 1 << 62 else 0


def _guest(system: Any) -> str:
    for section in _all(system, "operatingsystemsection"):
        names = [_get(section, "ostype"), *map(_text, _children(section, "ostype"))]
        names += map(_text, _children(section, "description"))
        return next(filter(None, names), "")
    return ""


def _files(root: Any) -> list[Any]:
    return [file for section in _children(root, "references") for file in _all(section, "file")]


def _file_obstacles(root: Any, name: str, disks: set[str]) -> Iterator[str]:
    for file in _files(root):
        if (href := _get(file, "href")) not in disks:
            continue
        yield from outside(name, href)
        is_packed = _get(file, "compression").lower() not in ("", "identity", "none")
        if is_packed or number(_get(file, "chunksize")):
            hint = f"{_EXPORT} without these options, or repack it: ovftool SOURCE TARGET"
            yield f"{href} is compressed or split (hint: {hint})"


def _disks(root: Any, items: list[Item], obstacles: list[str]) -> Iterator[SourceDisk]:
    """Yield the disks by bus and address; add to ``obstacles`` for those that cannot be read."""
    files = {_get(file, "id"): _get(file, "href") for file in _files(root)}
    lengths = {_get(file, "href"): number(_get(file, "size")) for file in _files(root)}
    disks = {_get(disk, "diskid"): disk for disk in _all(root, "disk")}
    properties = {f"${{{_get(e, 'key')}}}": _get(e, "value") for e in _all(root, "property")}
    for item in sorted(_of_type(items, *_DISKS), key=lambda disk: _address(items, disk)):
        place, resource = _place(items, item), item.get("hostresource", "")
        kind, _, key = resource.rpartition("/")
        disk, file, size = disks.get(key), "", 0
        if kind.endswith("file"):
            file = files.get(key, "")
        elif disk is not None:
            file = files.get(_get(disk, "fileref"), "") if _get(disk, "fileref") else ""
            capacity = properties.get(_get(disk, "capacity"), _get(disk, "capacity"))
            if file or not _get(disk, "fileref"):
                size = _bytes(capacity, _get(disk, "capacityallocationunits"))
        elif not resource:
            size = _bytes(item.get("virtualquantity", ""), item.get("allocationunits", ""))
        if disk is not None and _get(disk, "parentref"):
            obstacles.append(f"disk {place} has a parent disk (hint: {_EXPORT} without deltas)")
        if file or size:
            yield SourceDisk(place, file, size, lengths.get(file, 0))
        else:
            obstacles.append(f"disk {place} has neither a file nor a size (hint: {_EXPORT})")


def _place(items: list[Item], disk: Item) -> str:
    bus, controller, unit = _address(items, disk)
    return f"{BUSES[bus]}{controller}:{unit}"


def _address(items: list[Item], disk: Item) -> tuple[int, int, int]:
    """Return the bus, as an index of BUSES, the controller and the unit of ``disk``."""
    controllers = _of_type(items, *_CONTROLLERS)
    parent = next((c for c in controllers if c.get("instanceid") == disk.get("parent")), {})
    bus = _CONTROLLERS.get(parent.get("resourcetype", ""), BUSES[0])
    bus = "nvme" if "nvme" in parent.get("resourcesubtype", "").lower() else bus
    unit = number(disk.get("addressonparent", ""))
    return BUSES.index(bus), number(parent.get("address", "")), unit


def _cards(items: list[Item], vbox: list[Any]) -> Iterator[Card]:
    """Yield the VM's NICs.

    VirtualBox stores MAC addresses and link states in a section of its own, ``vbox``.
    """
    adapters = [
        adapter
        for part in vbox
        for adapter in _all(part, "adapter")
        if _get(adapter, "enabled") == "true"
    ]
    own = iter([(_get(adapter, "macaddress"), _get(adapter, "cable")) for adapter in adapters])
    for item in _of_type(items, _CARD):
        mac, cable = next(own, ("", ""))
        is_connected = (cable or item.get("automaticallocation", "")).lower() not in ("false", "0")
        network = item.get("connection") or "none"
        yield Card(network, mac_address(item.get("address") or mac), is_connected)


def _left_out(system: Any, items: list[Item]) -> Iterator[str]:
    for item in items:
        kind, subtype = item.get("resourcetype", ""), item.get("resourcesubtype", "")
        if kind in _LEFT_OUT or _FOREIGN_DEVICE.search(subtype):
            yield _LEFT_OUT.get(kind, subtype)
    if any(_children(section, "property") for section in _all(system, "productsection")):
        yield "vApp properties"
    if _all(system, "bootdevicesection"):
        yield "the boot order"
