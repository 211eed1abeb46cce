"""The overlays that snapshots put on disk files: ``disk0.raw.kvmha-2.qcow2`` on ``disk0.raw``.

The pillar names the base, and the domain XML the top overlay. An overlay lies beside its base, so
its name tells which disk it belongs to. See ADR 52.
"""

from __future__ import annotations

import copy
import re

from lxml import etree

from kvmha.core.xml_text import select
from kvmha.stack.vms.domain.format import Element

FORMAT = "qcow2"
_OVERLAY = re.compile(r"(.+)\.kvmha-([1-9][0-9]*)\.qcow2")


def base_of(path: str) -> str:
    """Return the disk file that the overlay ``path`` belongs to; any other path as it is."""
    return match[1] if (match := _OVERLAY.fullmatch(path)) else path


def layer_of(path: str) -> int:
    """Return the number of the overlay ``path``; 0 for any other path."""
    return int(match[2]) if (match := _OVERLAY.fullmatch(path)) else 0


def at_layer(path: str, layer: int) -> str:
    """Return the overlay number ``layer`` of the disk that has the file ``path``; 0 is its base."""
    return f"{base_of(path)}.kvmha-{layer}.{FORMAT}" if layer else base_of(path)


def disks(root: Element) -> dict[str, Element]:
    """Return the disks of a domain that are files and that the guest can write, by their base."""
    writable = select(root, "devices/disk[source/@file][not(readonly or @device='cdrom')]")
    return {base_of(file_of(disk)): disk for disk in writable}


def file_of(disk: Element) -> str:
    """Return the file that the guest writes."""
    return str(disk.find("source").get("file"))


def format_of(disk: Element) -> str:
    """Return the format of that file."""
    return str(select(disk, "string(driver/@type)")) or "raw"


def target_of(disk: Element) -> str:
    """Return the name of ``disk`` in its domain."""
    return str(select(disk, "string(target/@dev)"))


def in_use(root: Element) -> set[tuple[str, str]]:
    """Return the overlays that a domain names, each with the format that it gives them."""
    named = select(root, "devices/disk[source/@file]")
    return {(file_of(disk), format_of(disk)) for disk in named if layer_of(file_of(disk))}


def point(disk: Element, path: str, format: str) -> None:
    """Make ``disk`` name the file ``path``. libvirt finds the files below it by itself."""
    if disk.find("driver") is None:
        disk.insert(0, etree.Element("driver", name="qemu"))
    disk.find("driver").set("type", format)
    disk.find("source").set("file", path)
    etree.strip_elements(disk, "backingStore")


def following(desired: Element, observed: Element) -> Element:
    """Return ``desired`` with each disk at the layer that it has in ``observed``."""
    if not (in_use(observed) or in_use(desired)):
        return desired
    result, current = copy.deepcopy(desired), disks(observed)
    for base, disk in disks(result).items():
        if base in current and file_of(current[base]) != file_of(disk):
            disk.find("source").set("file", file_of(current[base]))
            for driver in select(disk, "driver[@type]"):
                driver.set("type", format_of(current[base]))
            etree.strip_elements(disk, "backingStore")
    return result
