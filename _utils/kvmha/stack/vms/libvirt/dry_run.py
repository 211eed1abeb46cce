"""Checks whether libvirt accepts a domain XML, without any effect on the host. See ADR 91.

``domxml-to-native`` validates a domain as a start does. It then looks up the host's devices, and
creates a tap device for each interface. An added disk in a nonexistent pool makes it fail between
these two phases, so an error about that pool means that libvirt has accepted the rest.
"""

from __future__ import annotations

import copy
from collections.abc import Iterator, Mapping
from os.path import realpath

from lxml.builder import E

from kvmha.core.errors import KvmhaError
from kvmha.core.xml_text import text_of
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.libvirt.client import Libvirt

_NOWHERE = "6b766d68-6100-4000-8000-000000000000"  # valid for a pool, a network and a secret
# libvirt may look these up before it comes to our disk.
_LOOKED_UP = (
    "devices/disk//source/@pool | devices/disk//secret/@uuid | devices/disk//secret/@usage"
    " | devices/graphics/listen/@network"
)
# libvirt passes all models but virtio to QEMU unchecked. Other architectures have built-in cards.
_MODELS = "self::*[not(os/type/@arch != 'x86_64')]/devices/interface[@type!='hostdev']/model/@type"
_VIRTIO = {"virtio", "virtio-transitional", "virtio-non-transitional"}


def refusal(libvirt: Libvirt, root: Element) -> str:
    """Return why libvirt refuses the domain ``root``, whose disks and devices need not exist.

    The result is empty if libvirt accepts it, or is not running. Raises CommandFailed if it hangs.
    """
    return refusals(libvirt, {"": root}).get("", "")


def refusals(libvirt: Libvirt, roots: Mapping[str, Element]) -> dict[str, str]:
    """Return name -> reason for the domains that libvirt refuses, or whose NIC model QEMU lacks.

    A refused domain is checked a second time, together with a minimal domain. The error is reported
    only if it recurs, and the minimal domain does not get the same one. Otherwise the fault lies
    with the daemon, and not with the XML.
    """
    errors = libvirt.conversion_errors([_dry_run_xml(root) for root in roots.values()])
    doubts = {name: it for name, it in zip(roots, errors, strict=True) if it and _NOWHERE not in it}
    accepted = {name: roots[name] for name, it in zip(roots, errors, strict=True) if _NOWHERE in it}
    pairs = [_dry_run_xml(root) for name in doubts for root in (_empty(roots[name]), roots[name])]
    errors = libvirt.conversion_errors(pairs)
    return dict(_unknown_cards(libvirt, accepted)) | {
        name: again
        for name, of_empty, again in zip(doubts, errors[::2], errors[1::2], strict=True)
        if again == doubts[name] and again != of_empty
    }


def _unknown_cards(libvirt: Libvirt, roots: Mapping[str, Element]) -> Iterator[tuple[str, str]]:
    """Yield name and reason for each domain with a NIC model that QEMU does not know.

    Only libvirt's default QEMU is run, never a program from an XML.
    """
    models = {name: {*map(str.lower, it.xpath(_MODELS))} - _VIRTIO for name, it in roots.items()}
    if not any(models.values()):
        return
    try:
        qemu, devices = libvirt.qemu_devices("x86_64")
    except KvmhaError:
        return
    for name, root in roots.items():
        unknown = ", ".join(sorted(models[name] - devices)) if devices else ""
        if unknown and realpath(root.findtext("devices/emulator") or qemu) == realpath(qemu):
            yield name, f"the card model {unknown} is not in the list of {qemu} -device help"


def _dry_run_xml(root: Element) -> str:
    root = copy.deepcopy(root)
    for name in root.xpath(_LOOKED_UP):
        name.getparent().set(name.attrname, _NOWHERE)
    for card in root.xpath("devices/interface[@type='hostdev']"):  # libvirtd 9 would crash
        kept = card.xpath("mac | boot | address | alias")
        card.getparent().replace(card, E.interface(*kept, E.model(type="virtio"), type="ethernet"))
    if root.find("devices") is None:
        root.append(E.devices())
    source, target = E.source(pool=_NOWHERE, volume="none"), E.target(dev="vdzzz", bus="virtio")
    root.find("devices").append(E.disk(source, target, type="volume"))
    return text_of(root)


def _empty(root: Element) -> Element:
    """Return the smallest domain for the hypervisor of ``root``."""
    system = E.type("hvm", *({"arch": arch} for arch in root.xpath("os/type/@arch")))
    return E.domain(E.name("empty"), E.memory("65536"), E.os(system), type=root.get("type", "kvm"))
