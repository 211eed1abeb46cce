"""Network cards of a domain."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core.immutable import immutable
from kvmha.model.domain.parts import (
    address,
    alias,
    attributes,
    attributes_of_each,
    boot,
    consent,
    driver,
    more,
    raw,
    xml_value,
)
from kvmha.model.schema.fields import Scalar, part


@immutable
class VirtualPort:
    """``...interfaces[].virtualport``: switch port settings."""

    type: str | None = xml_value(
        "Port type: openvswitch, 802.1Qbg, 802.1Qbh or midonet.", "@type", "openvswitch"
    )
    parameters: Mapping[str, Scalar] = attributes(
        "Parameters.", "parameters", {"interfaceid": "09b11c53-8b5c-4eeb-8f00-d84eaa0aaa4f"}
    )


@immutable
class Vlan:
    """``...interfaces[].vlan``: the VLANs of the interface."""

    trunk: str | None = consent("Use the interface as a VLAN trunk.", "@trunk")
    tags: tuple[Mapping[str, Scalar], ...] = attributes_of_each("VLAN tags.", "tag", {"id": 42})


@immutable
class FilterRef:
    """``...interfaces[].filterref``: the libvirt network filter of the interface."""

    filter: str | None = xml_value("Name of the filter.", "@filter", "clean-traffic")
    parameters: tuple[Mapping[str, Scalar], ...] = attributes_of_each(
        "Parameters.", "parameter", {"name": "IP", "value": "192.168.56.201"}
    )


@immutable
class DomainInterface:
    """``vms[].domain.devices.interfaces[]``: a network interface, identified by ``mac``. Without
    ``mac``, the entry is merged into the first matching interface.
    """

    type: str | None = xml_value(
        "Interface type: bridge, network, direct (macvtap), ethernet, user, hostdev, vdpa or "
        "vhostuser.",
        "@type",
        "direct",
    )
    mac: str | None = xml_value("MAC address.", "mac@address", "52:54:00:12:34:56")
    source: Mapping[str, Scalar] = attributes(
        "Bridge, network or device to connect to.", "source", {"dev": "eth1", "mode": "bridge"}
    )
    virtualport: VirtualPort | None = part("Switch port settings.", VirtualPort, "virtualport")
    vlan: Vlan | None = part("VLANs.", Vlan, "vlan")
    target: Mapping[str, Scalar] = attributes(
        "Interface name on the host.", "target", {"dev": "web1-0"}
    )
    model: str | None = xml_value("Model.", "model@type", "virtio")
    driver: Mapping[str, Scalar] = driver({"name": "vhost", "queues": 4})
    filterref: FilterRef | None = part("Network filter.", FilterRef, "filterref")
    mtu: str | None = xml_value("MTU in bytes.", "mtu@size", 9000)
    link: str | None = xml_value("Link state: up or down.", "link@state", "up")
    isolated: str | None = consent("Block traffic to other isolated ports.", "port@isolated")
    inbound: Mapping[str, Scalar] = attributes(
        "Inbound bandwidth limit, in KiB per second.",
        "bandwidth/inbound",
        {"average": 1000, "peak": 5000},
    )
    outbound: Mapping[str, Scalar] = attributes(
        "Outbound bandwidth limit, in KiB per second.", "bandwidth/outbound", {"average": 1000}
    )
    rom: Mapping[str, Scalar] = attributes("Option ROM.", "rom", {"bar": "off"})
    boot: Mapping[str, Scalar] = boot()
    alias: str | None = alias()
    address: Mapping[str, Scalar] = address()
    more: Mapping[str, Scalar] = more({"trustGuestRxFilters": "yes"})
    raw: tuple[str, ...] = raw()
