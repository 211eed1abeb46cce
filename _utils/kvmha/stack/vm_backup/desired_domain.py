"""Reduces a backup's domain XML to virtual hardware, and adapts it for a new domain. See ADR 54.

The reduced ("sanitized") XML has no references to a host.
"""

from __future__ import annotations

import copy
import math
import re
import uuid
from collections.abc import Mapping, Sequence
from dataclasses import astuple
from typing import Any

import yaml
from lxml import etree

from kvmha.core.errors import KvmhaError
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.vm_backup.format_records import SavedDisk
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import generation
from kvmha.stack.vms.domain import hardware as domain_hardware
from kvmha.stack.vms.domain.defaults import size_of
from kvmha.stack.vms.domain.desired import domain_uuid
from kvmha.stack.vms.domain.desired_cdrom import BOOT_ORDER, DRIVE
from kvmha.stack.vms.domain.desired_hardware import AGENT, add_agent_channel
from kvmha.stack.vms.domain.format import NAMESPACE, OWNED, Element
from kvmha.stack.vms.domain.identity import derived_mac
from kvmha.stack.vms.domain.overlays import base_of
from kvmha.stack.vms.domain.pillar_entry import PathFacts, snippet

_SAFE_VALUE = re.compile(r"[\w.:+ -]*|/dev/urandom", re.ASCII)
_FIRMWARE = re.compile(
    r"/usr/share/(OVMF|AAVMF|ovmf|qemu|edk2/\w+)/\w[\w.-]*\.(fd|bin|qcow2)", re.ASCII
)
_FILE = re.compile(r"(?!.*_VARS\.)\w[\w.-]*\.(raw|qcow2|img)", re.ASCII)
# The elements to keep, each with the children to keep; * keeps all descendants.
_KEPT = {
    ".": "memory currentMemory vcpu iothreads genid on_poweroff on_reboot on_crash",
    "features | clock | pm | os/firmware": "*",
    "os": "type boot bootmenu loader nvram",
    "cpu": "model vendor topology feature cache maxphysaddr",
    "devices": "",
    "devices/disk": "driver target address boot serial wwn vendor product blockio geometry",
    "devices/interface[source/@network or source/@bridge]": (
        "mac source model driver address boot mtu link virtualport filterref"
    ),
    "devices/interface/vlan": "tag",
    "devices/tpm[count(backend) = 1][backend/@type='emulator']": "backend",
    "devices/rng[count(backend) = 1][backend='/dev/urandom']": "backend address",
    "devices/input[@type='tablet' or @type='mouse' or @type='keyboard']": "address",
    "devices/video": "model address",
    "devices/controller | devices/memballoon | devices/watchdog | devices/panic": "*",
}
# Elements that are created again, here or from the pillar, and so not reported as left out.
_RECREATED = (
    "name | uuid | metadata | resource | seclabel | os/nvram/* | devices/emulator | devices/serial"
    " | devices/console | devices/graphics | devices/audio[@type='none'] | devices/*/alias"
    f" | devices/channel[target/@name='{AGENT}'] | devices/disk/source | devices/disk/backingStore"
    f" | devices/interface/target | {DRIVE} | //comment()"
)


def hardware(saved: Element, name: str, disks: Sequence[SavedDisk]) -> tuple[Element, list[str]]:
    """Return a sanitized copy of the domain ``saved``, and the names of the removed elements.

    The copy is called ``name``, and has no UUID and only ``disks``, without their sources. Raises
    KvmhaError if an essential part, such as the memory size, is missing.
    """
    root = copy.deepcopy(saved)
    if missing := [disk.target for disk in disks if disk_of(root, disk.target) is None]:
        from kvmha.upgrades.vm_backups import add_missing_disks  # noqa: PLC0415 - ADR 80

        add_missing_disks(root, dict.fromkeys(missing))
    if root.xpath("os/boot/@dev") == BOOT_ORDER:  # the pillar adds it again, with the CD drive
        etree.strip_elements(root.find("os"), "boot")
    anew, kept = set(root.xpath(_RECREATED)), _kept(root, disks)
    for store in root.xpath("os/nvram"):
        store.text = None
        store.attrib.pop("type", None)
    left_out = _prune(root, kept, anew)
    generation.renew(root, saved)
    etree.cleanup_namespaces(root)
    root.attrib.clear()
    root.set("type", "qemu" if saved.get("type") == "qemu" else "kvm")
    _require_parts(root, disks)
    root.insert(0, domain.add(root, "name", name))
    for loader in root.xpath("os/loader[text()]"):
        loader.set("readonly", "yes")
    for card in root.iterfind("devices/interface"):
        kind = "network" if card.xpath("source/@network") else "bridge"
        source = str(card.xpath(f"string(source/@{kind})"))
        etree.strip_elements(card, "source")
        card.set("type", kind)
        domain.add(card, "source", **{kind: source})
    devices = root.find("devices")
    if saved.xpath("devices/channel/target[@name=$name]", name=AGENT):
        add_agent_channel(devices)
    if saved.xpath("devices/graphics"):
        domain.add(domain.add(devices, "graphics", type="vnc"), "listen", type="socket")
    created = domain_hardware.recorded(saved)
    if created and all(map(_SAFE_VALUE.fullmatch, astuple(created))):
        domain_hardware.record(root, created)
    return root, list(dict.fromkeys(left_out))


def _kept(root: Element, disks: Sequence[SavedDisk]) -> set[Element]:
    kept = set()
    for path, children in _KEPT.items():
        for element in root.xpath(path):
            below = element.iterdescendants("*") if children == "*" else element
            tags = children.split()
            kept |= {element, *(item for item in below if item.tag in tags or children == "*")}
    others = set(root.iterfind("devices/disk")) - {disk_of(root, disk.target) for disk in disks}
    return kept - others


def _prune(element: Element, kept: set[Element], anew: set[Element]) -> list[str]:
    """Remove descendants that are not ``kept``, and unsafe values; return the removed names."""
    left_out = []
    for child in list(element):
        child.tail, text = None, (child.text or "").strip()
        allowed = _FIRMWARE if child.tag == "loader" and text else _SAFE_VALUE
        if child not in kept or not allowed.fullmatch(text):
            left_out += [] if child in anew else [_name_of(child)]
            element.remove(child)
            continue
        child.text = text or None
        for key, value in child.items():
            if not (_FIRMWARE if key == "template" else _SAFE_VALUE).fullmatch(value) or "{" in key:
                left_out.append(f"{_name_of(child)}@{etree.QName(key).localname}")
                del child.attrib[key]
        left_out += _prune(child, kept, anew)
    return left_out


def _name_of(element: Element) -> str:
    if not isinstance(element.tag, str):
        return "an instruction"
    tags = [item.tag.rpartition("}")[2] for item in (element, *element.iterancestors())]
    name = ".".join(tag for tag in reversed(tags[:-1]) if tag != "devices")
    target = element.xpath("string(self::disk/target/@dev)")
    return f"{name}[{target}]" if target and _SAFE_VALUE.fullmatch(target) else name


def _require_parts(root: Element, disks: Sequence[SavedDisk]) -> None:
    memory = root.find("memory")
    parts = {
        "memory size": memory is not None and size_of(memory),
        "number of CPUs": root.findtext("vcpu", "1").isdigit(),
        "machine": root.xpath("self::*[os/type][count(devices) = 1]"),
        "source of an interface": not root.xpath(
            "devices/interface[not(source/@bridge or source/@network)]"
        ),
        **{f"disk {disk.target}": disk_of(root, disk.target) is not None for disk in disks},
    }
    if lacking := [part for part, is_there in parts.items() if not is_there]:
        raise KvmhaError(f"it has no {', no '.join(lacking)}")


def disk_of(root: Element, target: str) -> Element | None:
    """Return the domain's disk element with the target device ``target``, or None."""
    return next(iter(root.xpath("devices/disk[target[1]/@dev=$target]", target=target)), None)


def attach(root: Element, target: str, path: str, image_format: str) -> Element:
    """Make the image ``path`` the source of a sanitized domain's disk ``target``; return it."""
    disk: Element = disk_of(root, target)
    disk.attrib.clear()
    disk.attrib.update({"type": "file", "device": "disk"})
    if disk.find("driver") is None:
        domain.add(disk, "driver")
    disk.find("driver").attrib.update({"name": "qemu", "type": image_format})
    domain.add(disk, "source", file=path)
    return disk


def set_uuid(root: Element, text: str) -> None:
    """Give a domain this UUID."""
    if root.find("uuid") is None:
        root.find("name").addnext(domain.add(root, "uuid"))
    root.find("uuid").text = text


def uuid_of(root: Element) -> str:
    """Return the domain's UUID in libvirt's format; empty if it is missing or invalid."""
    try:
        return str(uuid.UUID(root.findtext("uuid", "").strip()))
    except ValueError:
        return ""


def place(root: Element, saved: Element, folder: str, disks: Sequence[SavedDisk]) -> None:
    """Point the disks of the sanitized domain ``root`` to files in ``folder``.

    The files keep their names from ``saved`` if those are safe and unique. Disks and interfaces are
    marked as managed by the pillar, so that they keep their targets and MACs.
    """
    had = domain.disk_files(saved)
    names = [base_of(had.get(disk.target, "")).rpartition("/")[2] for disk in disks]
    if len(set(names)) < len(names) or not all(map(_FILE.fullmatch, names)):
        names = [f"{disk.target}.{disk.format}" for disk in disks]
    for disk, name in zip(disks, names, strict=True):
        attach(root, disk.target, f"{folder}/{name}", disk.format)
    devices = domain.devices_by_name(root).items()
    owned = [name for name, device in devices if device.tag in ("disk", "interface")]
    if root.find("metadata") is None:
        domain.add(root, "metadata")
    mark = etree.SubElement(root.find("metadata"), OWNED, nsmap={"kvmha": NAMESPACE})
    mark.text = " ".join(owned)


def identify(spec: ClusterSpec, root: Element, saved: Element, *, is_clone: bool) -> None:
    """Give the domain ``root`` the UUID and MACs of ``saved``, or new ones if it is a clone."""
    cluster, name = spec.cluster.first_name, root.findtext("name")
    set_uuid(root, (not is_clone and uuid_of(saved)) or domain_uuid(cluster, name))
    for index, card in enumerate(root.iterfind("devices/interface")):
        if is_clone or not card.xpath("mac/@address"):
            etree.strip_elements(card, "mac")
            card.insert(0, domain.add(card, "mac", address=derived_mac(cluster, name, index)))


def with_identity(text: str, vm: Vm, source: Element) -> str:
    """Return the domain XML ``text`` of a newly created VM with the UUID and MACs of ``source``.

    If ``text`` already has that UUID, or has no UUID at all, it is returned unchanged. MACs that
    the pillar sets are kept.
    """
    root = domain.parse(text)
    if uuid_of(root) in ("", uuid_of(source)):
        return text
    set_uuid(root, uuid_of(source))
    named = {card.mac.lower() for card in vm.interfaces}
    now, then = (item.xpath("devices/interface/mac/@address") for item in (root, source))
    macs = {old: new for old, new in zip(now, then, strict=False) if not {old, new} & named}
    return re.sub(r"\w\w(:\w\w){5}", lambda mac: macs.get(mac[0], mac[0]), domain.render(root))


def with_new_generation(text: str) -> str:
    """Return the domain XML ``text`` with a new generation ID, if it has one."""
    generation.renew(root := domain.parse(text))
    return domain.render(root) if root.xpath("genid") else text


def entry_note(item: Mapping[str, Any]) -> str:
    """Format a VM's pillar entry as a one-line note, for the user to copy into ``vms``."""
    line = yaml.safe_dump(dict(item), default_flow_style=True, sort_keys=False, width=math.inf)
    return f"for the pillar, under vms: {line.strip()}"


def entry(
    spec: ClusterSpec, root: Element, saved: Element, disks: Sequence[SavedDisk], *, is_clone: bool
) -> dict[str, Any]:
    """Return the entry for the pillar's ``vms`` that describes ``root``. Call ``place`` first."""
    paths = domain.disk_files(root)
    sizes = {paths[disk.target]: PathFacts(size=disk.size) for disk in disks}
    item = snippet(spec, root.findtext("name"), root, "", sizes)
    item.pop("prefer", None)
    if cards := root.findall("devices/interface"):
        item["interfaces"] = [_interface(card, has_mac=not is_clone) for card in cards]
    if any(path.endswith("/serial.log") for path in saved.xpath("devices/serial/*/@*")):
        item["heartbeat"] = "serial"
    return item


def _interface(card: Element, *, has_mac: bool) -> dict[str, Any]:
    kind, vlan = card.get("type"), card.xpath("string(vlan/tag/@id)")
    item = {
        kind: str(card.xpath(f"string(source/@{kind})")),
        "mac": has_mac and str(card.xpath("string(mac/@address)")),
        "model": str(card.xpath("string(model/@type)")),
        "vlan": vlan.isdigit() and int(vlan),
        "openvswitch": kind == "bridge" and bool(card.xpath("virtualport[@type='openvswitch']")),
    }
    return {key: value for key, value in item.items() if value}
