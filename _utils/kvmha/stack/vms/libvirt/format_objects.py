"""libvirt's XML of networks, pools and volumes: the pillar's settings in it, read and written.

The settings are the keys of ``libvirt.networks`` and ``libvirt.pools``, as text. All else that an
object has (uuid, mac, host entries of DHCP, what libvirt adds) is neither read nor touched.
Sources: https://libvirt.org/formatnetwork.html, https://libvirt.org/formatstorage.html.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping
from typing import Any, TypeAlias

from lxml import etree

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError
from kvmha.stack.vms.domain.format import add

Element: TypeAlias = Any  # lxml brings no types
Settings: TypeAlias = Mapping[str, "str | None"]  # None: must not be there

_DIRECT = ("bridge", "vepa", "private", "passthrough")
_OWN_BRIDGE = ("isolated", "nat", "route", "open")
_ISCSI_PORT = "3260"


def parse(text: str) -> Element:
    """Return the root of a network, pool or volume; raise KvmhaError if it is none."""
    root = xml_text.parse(text, "libvirt's response", remove_blank_text=True)
    if root.tag not in ("network", "pool", "volume"):
        raise KvmhaError(f"expected a network, pool or volume, found <{root.tag}>")
    return root


def read(text: str) -> dict[str, str]:
    """Return the settings in an XML."""
    root = parse(text)
    return {"network": _network, "pool": _pool, "volume": _volume}[root.tag](root)


def build(kind: str, name: str, settings: Settings) -> str:
    """Return the XML of a new ``network`` or ``pool``."""
    root = etree.Element(kind)
    add(root, "name", name)
    return _written(root, settings)


def edited(text: str, settings: Settings) -> str:
    """Return an XML with ``settings``, and all else of it kept.

    A network that becomes one of another making (libvirt's own bridge, the host's, macvtap) keeps
    only its name and uuid, since libvirt refuses what belongs to the other; so does a pool.
    """
    root = parse(text)
    if _making(root, read(text)["type"]) != _making(root, str(settings["type"])):
        root = _only(root, ("name", "uuid"))
    return _written(root, settings)


def build_volume(name: str, settings: Settings) -> str:
    """Return the XML of a new volume: ``size`` in bytes, ``format``, and ``type`` of its pool.

    A file takes only the room that is written to; a logical volume all of it, since LVM would
    make one of another kind otherwise.
    """
    root = etree.Element("volume")
    add(root, "name", name)
    add(root, "capacity", str(settings["size"]), unit="bytes")
    if settings["type"] == "dir":
        add(root, "allocation", "0", unit="bytes")
        add(add(root, "target"), "format", type=str(settings["format"]))
    return xml_text.indented(root)


def mentions(root: Element) -> set[str]:
    """Return every value that a domain's XML has: among them the paths that it uses."""
    values = set()
    for element in root.iter(etree.Element):
        values.update(element.attrib.values())
        values.add((element.text or "").strip())
    return values


def networks_of(root: Element) -> set[str]:
    """Return the networks that the cards of a domain are plugged into."""
    sources = root.iterfind("devices/interface/source")
    return {source.get("network", "") for source in sources} - {""}


def volumes_of(root: Element) -> set[tuple[str, str]]:
    """Return pool and volume of each disk that a domain names by them."""
    sources = root.iterfind("devices/disk//source")
    return {
        (source.get("pool", ""), source.get("volume", ""))
        for source in sources
        if source.get("pool")
    }


def _network(root: Element) -> dict[str, str]:
    forward, bridge, ip = (root.find(tag) for tag in ("forward", "bridge", "ip"))
    mode = "" if forward is None else forward.get("mode", "nat")
    direct = mode in _DIRECT and bridge is None
    settings = {
        "type": "direct" if direct else mode or "isolated",
        "mode": mode if direct else "",
        "dev": "" if forward is None else _dev(forward),
        "bridge": "" if bridge is None else bridge.get("name", ""),
    }
    if ip is not None:
        settings["address"] = _address(ip)
        leases = ip.find("dhcp/range")
        if leases is not None:
            settings["dhcp"] = f"{leases.get('start')} - {leases.get('end')}"
    return {key: value for key, value in settings.items() if value}


def _pool(root: Element) -> dict[str, str]:
    kind = root.get("type", "")
    settings = {"type": kind, "path": root.findtext("target/path", "")}
    host, device = root.find("source/host"), root.find("source/device")
    if kind == "logical":
        settings["group"] = root.findtext("source/name") or root.findtext("name", "")
    elif kind == "iscsi" and host is not None and device is not None:
        settings["portal"] = f"{host.get('name')}:{host.get('port', _ISCSI_PORT)}"
        settings["iqn"] = device.get("path", "")
    return settings


def _volume(root: Element) -> dict[str, str]:
    form = root.find("target/format")
    return {
        "size": root.findtext("capacity", ""),
        "format": "" if form is None else form.get("type", ""),
        "path": root.findtext("target/path", ""),
    }


def _dev(forward: Element) -> str:
    first = forward.find("interface")
    return str(forward.get("dev") or ("" if first is None else first.get("dev", "")))


def _address(ip: Element) -> str:
    mask = ip.get("prefix") or ip.get("netmask")
    text = f"{ip.get('address')}/{mask}" if mask else str(ip.get("address"))
    try:
        return str(ipaddress.ip_interface(text))
    except ValueError:
        return text


def _making(root: Element, kind: str) -> str:
    """Return what objects of type ``kind`` have in common with others: nothing, or their making."""
    return "own bridge" if root.tag == "network" and kind in _OWN_BRIDGE else kind


def _only(root: Element, tags: tuple[str, ...]) -> Element:
    for child in list(root):
        if child.tag not in tags:
            root.remove(child)
    root.attrib.clear()
    return root


def _written(root: Element, settings: Settings) -> str:
    (_write_network if root.tag == "network" else _write_pool)(root, settings)
    return xml_text.indented(root)


def _write_network(root: Element, settings: Settings) -> None:
    kind, forward = settings["type"], root.find("forward")
    if kind == "isolated":
        if forward is not None:
            root.remove(forward)
    else:
        forward = _child(root, "forward")
        forward.set("mode", settings.get("mode") or kind)
        _write_dev(forward, settings)
    if settings.get("bridge"):
        _child(root, "bridge").set("name", settings["bridge"])
    if "address" in settings:
        _write_ip(root, settings)


def _write_dev(forward: Element, settings: Settings) -> None:
    dev = settings.get("dev")
    if dev == (_dev(forward) or None):
        return
    if dev is None:
        forward.attrib.pop("dev", None)
        for interface in forward.findall("interface"):
            forward.remove(interface)
    else:  # libvirt wants both, and the same in both
        forward.set("dev", dev)
        _child(forward, "interface").set("dev", dev)


def _write_ip(root: Element, settings: Settings) -> None:
    address, leases, ip = settings["address"], settings.get("dhcp"), root.find("ip")
    if address is None:
        if ip is not None:
            root.remove(ip)
        return
    ip = _child(root, "ip")
    if _address(ip) != address:
        where, _, prefix = address.partition("/")
        ip.attrib.clear()
        ip.attrib.update({"family": "ipv6"} if ":" in where else {})
        ip.attrib.update({"address": where, "prefix": prefix})
    dhcp_range = ip.find("dhcp/range")
    if leases is None:
        if dhcp_range is not None:
            dhcp_range.getparent().remove(dhcp_range)
        if (dhcp := ip.find("dhcp")) is not None and not len(dhcp):
            ip.remove(dhcp)
        return
    start, _, end = leases.partition(" - ")
    _child(_child(ip, "dhcp"), "range").attrib.update({"start": start, "end": end})


def _write_pool(root: Element, settings: Settings) -> None:
    root.set("type", settings["type"])
    if settings.get("group"):
        _child(_child(root, "source"), "name").text = settings["group"]
    if settings.get("portal"):
        host, _, port = str(settings["portal"]).rpartition(":")
        _child(_child(root, "source"), "host").attrib.update({"name": host, "port": port})
    if settings.get("iqn"):
        _child(_child(root, "source"), "device").set("path", settings["iqn"])
    _child(_child(root, "target"), "path").text = settings["path"]


def _child(parent: Element, tag: str) -> Element:
    """Return the first child of that name, made where there is none."""
    child = parent.find(tag)
    return add(parent, tag) if child is None else child
