"""The disks in a domain XML, and libvirt's document for a backup.

Source: https://libvirt.org/formatbackup.html.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from lxml.builder import E

from kvmha.core import xml_text
from kvmha.core.immutable import immutable
from kvmha.stack.vms.domain.format import Element


@immutable
class Disk:
    """A disk that the guest can write. ``path`` is empty if it is neither a file nor a device."""

    target: str
    format: str
    path: str
    is_block: bool
    is_encrypted: bool = False


def disks(root: Element) -> list[Disk]:
    """Return the disks of a domain that a backup contains."""
    return [
        Disk(
            str(disk.xpath("string(target/@dev)")),
            str(disk.xpath("string(driver/@type)")) or "raw",
            str(disk.xpath("string(source/@file | source/@dev)")),
            disk.get("type") == "block",
            bool(disk.xpath(".//encryption")),
        )
        for disk in root.xpath("devices/disk[source][not(readonly)][not(@device != 'disk')]")
    ]


def passed_through(root: Element) -> list[str]:
    """Return the targets of the LUNs that the guest drives itself: QEMU cannot back them up."""
    return [str(target) for target in root.xpath("devices/disk[@device='lun']/target/@dev")]


def backup(
    targets: Sequence[str], socket: str, scratch: str, bitmap: str, incremental: Collection[str]
) -> str:
    """Return a backup that is read from ``socket``; the ``incremental`` disks export ``bitmap``."""
    elements = []
    for target in targets:
        mode = {"backupmode": "full"}
        if target in incremental:
            mode = {"backupmode": "incremental", "incremental": bitmap}
        file = E.scratch(file=f"{scratch}/{target}.qcow2")
        elements.append(E.disk(file, name=target, backup="yes", type="file", **mode))
    server = E.server(transport="unix", socket=socket)
    return xml_text.text_of(E.domainbackup(server, E.disks(*elements), mode="pull"))
