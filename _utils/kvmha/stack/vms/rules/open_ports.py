"""Warnings about open ports that give anybody on the network access to a guest or a host."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator, Mapping
from itertools import pairwise

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.vms.domain.desired_xml import encode
from kvmha.stack.vms.domain.format import Element

_SERIAL = "devices/*[self::serial or self::console][@type='tcp']/source[@mode='bind']"
_ARGUMENTS = "*[local-name()='commandline']/*[local-name()='arg']/@value"
_EVERYWHERE = "all addresses"
_HINT = "listen on 127.0.0.1, and connect through SSH"


def open_ports(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of libvirt's TCP port, and of the open consoles in the pillar."""
    if spec.libvirt.migration.transport == "tcp" and spec.moves:
        message = "tcp has no password: whoever can use a node's address is root on the other nodes"
        hint = "remove the key to use SSH, unless the nodes have a network of their own"
        yield Problem("libvirt.migration.transport", message, hint, "MIGRATION_OPEN")
    for index, vm in enumerate(spec.vms):
        if vm.domain:
            place = f"vms[{index}].domain"
            yield from open_consoles(encode(vm.domain), place, spec.libvirt.qemu_conf)


def open_consoles(root: Element, place: str, qemu_conf: Mapping[str, object]) -> list[Problem]:
    """Warn of each console of the domain ``root`` that the network reaches without a password.

    ``root`` must have its ``passwd`` attributes, which ``virsh dumpxml`` shows only with
    ``--security-info``. ``qemu_conf`` has the host's defaults.
    """
    with_password = f'{_HINT}, or give its graphics a password: more: {{passwd: "secret:NAME"}}'
    consoles = [
        (f"{screen.get('type')} screen", address, with_password)
        for screen in root.xpath("devices/graphics[@type='vnc' or @type='spice']")
        if not _has_login(screen, qemu_conf)
        for address in _addresses(screen, qemu_conf)
    ]
    consoles += [("serial console", it.get("host", ""), _HINT) for it in root.xpath(_SERIAL)]
    consoles += [("vnc screen", address, _HINT) for address in _vnc_arguments(root)]
    return [
        Problem(
            place,
            f"sets no password for its {console} on {address or _EVERYWHERE}",
            hint,
            "CONSOLE_OPEN",
        )
        for console, address, hint in dict.fromkeys(consoles)
        if not _is_local(address)
    ]


def _has_login(screen: Element, qemu_conf: Mapping[str, object]) -> bool:
    kind = screen.get("type")
    verifies = qemu_conf.get("vnc_tls_x509_verify", qemu_conf.get("default_tls_x509_verify"))
    return bool(
        "passwd" in screen.attrib
        or qemu_conf.get(f"{kind}_password")
        or qemu_conf.get(f"{kind}_sasl")
        or (kind == "vnc" and qemu_conf.get("vnc_tls") and verifies)
    )


def _addresses(screen: Element, qemu_conf: Mapping[str, object]) -> list[str]:
    """Return the addresses on which ``screen`` listens: from its XML, or else from qemu.conf."""
    kind = screen.get("type")
    named = [str(address) for address in screen.xpath("@listen | listen/@address")]
    named = named or [f"network {name}" for name in screen.xpath("listen/@network")]
    has_no_port = screen.xpath("@socket | listen[@type='socket' or @type='none']")
    if named or has_no_port or qemu_conf.get(f"{kind}_auto_unix_socket"):
        return named
    return [str(qemu_conf.get(f"{kind}_listen", "127.0.0.1"))]


def _vnc_arguments(root: Element) -> Iterator[str]:
    """Yield the host of each ``-vnc HOST:DISPLAY`` that QEMU gets without an option for a login."""
    for option, value in pairwise(root.xpath(_ARGUMENTS)):
        display, *options = value.split(",")
        is_port = option in ("-vnc", "--vnc") and not display.startswith(("unix:", "none"))
        logins = (it for it in options if it.startswith(("password", "sasl", "tls-authz")))
        if is_port and all(it.endswith("=off") for it in logins):
            yield display.rpartition(":")[0].strip("[]")


def _is_local(address: str) -> bool:
    try:
        return ipaddress.ip_address(address).is_loopback
    except ValueError:
        return address == "localhost"
