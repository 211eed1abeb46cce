"""What firewalld lets through between the nodes: one policy, which holds in every zone.

Zones hold interfaces, and which one is in which is the host's own business. A policy from ANY
zone to HOST comes before them (firewalld.policies(5)); firewalld has them since 0.9.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable, Iterator

from lxml import etree

from kvmha.core.plan import Change, Plan
from kvmha.model.cluster import ClusterSpec

POLICY = "kvmha"
FILE = f"/etc/firewalld/policies/{POLICY}.xml"
_COROSYNC, _DLM, _LIBVIRT_TCP = 5405, "21064", "16509"
_MOVES = (49152, 49215)  # qemu.conf: migration_port_min and migration_port_max
_RULE = re.compile(r'source address="([^"]+)" port port="([^"]+)" protocol="([^"]+)" accept')


def ports(spec: ClusterSpec) -> list[str]:
    """Return what the nodes say to each other, as firewalld writes it: ``5405/udp``.

    corosync's links, DLM's locks, the classic stack of OCFS2, and VMs that move live.
    """
    open_ports = [*dict.fromkeys(_corosync(spec))]
    if spec.storage.uses_dlm:
        # DLM speaks SCTP where there are several links.
        open_ports += [f"{_DLM}/tcp", *([f"{_DLM}/sctp"] if len(spec.nodes[0].links) > 1 else [])]
    if spec.storage.ocfs2_stack == "o2cb":
        open_ports.append(f"{spec.storage.ocfs2.port}/tcp")
    if spec.moves:
        migration = spec.libvirt.migration
        first, last = migration.port_min or _MOVES[0], migration.port_max or _MOVES[1]
        open_ports += [
            f"{'22' if migration.transport == 'ssh' else _LIBVIRT_TCP}/tcp",
            f"{first}-{last}/tcp",
        ]
    return open_ports


def _corosync(spec: ClusterSpec) -> Iterator[str]:
    """knet listens on a port for each link. Rings share one, and udp sends from that below."""
    corosync = spec.corosync
    by_link = {
        interface.linknumber or interface.ringnumber or 0: interface
        for interface in corosync.interfaces
    }
    for link in range(len(spec.nodes[0].links)):
        chosen = by_link[link].mcastport if link in by_link else None
        port = chosen or (_COROSYNC + link if corosync.knet else _COROSYNC)
        if corosync.knet:
            yield f"{port}/{(by_link[link].knet_transport if link in by_link else None) or 'udp'}"
        else:
            yield f"{port - 1}-{port}/udp" if corosync.transport == "udp" else f"{port}/udp"


def desired_services(spec: ClusterSpec) -> dict[str, list[str]]:
    """Return port -> the addresses that may speak to it: those of all nodes, on every link."""
    addresses = [str(ipaddress.ip_address(link)) for node in spec.nodes for link in node.links]
    return dict.fromkeys(ports(spec), addresses)


def policy(spec: ClusterSpec) -> str:
    """Return the file of the policy, the same on every node."""
    root = etree.Element("policy", priority="-1", target="CONTINUE")
    etree.SubElement(root, "short").text = POLICY
    about = f"What the nodes of the cluster {spec.cluster.name} say to each other"
    etree.SubElement(root, "description").text = about
    etree.SubElement(root, "ingress-zone", name="ANY")
    etree.SubElement(root, "egress-zone", name="HOST")
    for port, addresses in desired_services(spec).items():
        number, _, protocol = port.partition("/")
        for address in addresses:
            rule = etree.SubElement(root, "rule", family="ipv6" if ":" in address else "ipv4")
            etree.SubElement(rule, "source", address=address)
            etree.SubElement(rule, "port", port=number, protocol=protocol)
            etree.SubElement(rule, "accept")
    text: bytes = etree.tostring(root, xml_declaration=True, encoding="utf-8", pretty_print=True)
    return text.decode()


def in_force(rules: Iterable[str]) -> dict[str, list[str]]:
    """Return the same as ``desired_services``, from the rich rules that firewalld lists."""
    addresses: dict[str, list[str]] = {}
    for address, number, protocol in _RULE.findall("\n".join(rules)):
        addresses.setdefault(f"{number}/{protocol}", []).append(address)
    return addresses


def plan(spec: ClusterSpec, text: str | None, rules: Iterable[str]) -> Plan:
    """Return what opens the firewall; ``text`` is FILE, ``rules`` are those in force.

    The file is told by itself only where what is in force is right: then it was lost, or
    changed, and would be missed after the next reload.
    """
    old, new = in_force(rules), desired_services(spec)
    changes = [
        Change.between(f"firewalld:{port}", _listed(old.get(port)), _listed(new.get(port)))
        for port in dict.fromkeys((*old, *new))
        if sorted(old.get(port, [])) != sorted(new.get(port, []))
    ]
    if not changes and text != policy(spec):
        changes = [
            Change.between(f"file:{FILE}", None if text is None else "modified policy", POLICY)
        ]
    return Plan(tuple(changes), repr((text, old)))


def _listed(addresses: list[str] | None) -> str | None:
    return f"open for {', '.join(addresses)}" if addresses else None
