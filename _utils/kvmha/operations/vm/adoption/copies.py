"""The disks that an adoption copies to the cluster's storage."""

from __future__ import annotations

from collections.abc import Iterable
from copy import deepcopy

from kvmha.core.immutable import immutable
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element


@immutable
class Copy:
    """The disk ``target`` goes from ``old``, a file or ``/dev/GROUP/VOLUME``, to the file ``new``.

    The guest sees ``size`` bytes, of which the copy ``needs`` at most this many.
    """

    target: str
    old: str
    new: str
    size: int
    needs: int
    is_volume: bool = False

    @property
    def kept(self) -> str:
        """The name of the original afterwards, which no domain has."""
        return f"{self.old}.before-kvmha"


def in_use(root: Element, copies: Iterable[Copy]) -> list[Copy]:
    """Return those of ``copies`` whose new file is a disk of the domain ``root``."""
    paths = root.xpath("devices/disk/source/@file")
    return [it for it in copies if it.new in paths]


def switched(root: Element, copies: Iterable[Copy]) -> Element:
    """Return the domain ``root`` with ``copies`` in place of the originals."""
    result = deepcopy(root)
    for it in copies:
        for disk in result.xpath("devices/disk[source][target/@dev=$dev]", dev=it.target):
            disk.set("type", "file")
            disk.find("source").clear()
            overlays.point(disk, it.new, overlays.FORMAT)
    return result
