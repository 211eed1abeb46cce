"""The dirty bitmaps that backups create in the disks of a running VM. See ADR 53.

libvirt can address a bitmap only through a checkpoint, so each call defines one for it.
"""

from __future__ import annotations

from collections.abc import Collection

from lxml.builder import E

from kvmha.core import xml_text
from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.files import layers
from kvmha.stack.vms.libvirt import apparmor, virtlockd
from kvmha.stack.vms.libvirt.client import Libvirt

PREFIX = "kvmha-"


def checkpoint(bitmap: str, targets: Collection[str]) -> str:
    """Return the XML of a libvirt checkpoint for ``bitmap`` in the disks ``targets``."""
    elements = (E.disk(name=target, checkpoint="bitmap", bitmap=bitmap) for target in targets)
    root = E.domaincheckpoint(E.name(bitmap), E.creationTime("1"), E.disks(*elements))
    return xml_text.text_of(root)


class Bitmaps(Libvirt):
    """The dirty bitmaps of the domain ``name`` on this host. The caller holds the VM's lock."""

    def __init__(self, runner: Runner, uri: str, name: str) -> None:
        super().__init__(runner, uri)
        self._name = name

    def define_if_intact(self, bitmap: str, targets: Collection[str]) -> bool:
        """Define a checkpoint for ``bitmap``; return False if the bitmap is missing or damaged.

        An intact bitmap has tracked all writes to the disks ``targets``.
        """
        try:
            self._define(bitmap, targets, "--redefine-validate")
        except CommandFailed:
            return False
        return True

    def forget(self, bitmap: str) -> None:
        """Delete the checkpoint's metadata from libvirt, and keep ``bitmap`` in the disks."""
        self.run("checkpoint-delete", self._name, bitmap, "--metadata")

    def drop(self, bitmap: str, disk: Element) -> bool:
        """Remove ``bitmap`` from the backing chain of ``disk``; return True if it is gone.

        This handles only one disk, because libvirt, given several disks, removes the bitmap from
        none of them if one disk lacks it.
        """
        below = [str(path) for path in disk.xpath(".//backingStore/source/@file")]
        self._define(bitmap, [overlays.target_of(disk)])
        apparmor.allow_writes(disk.xpath("string(/domain/uuid)"), below)
        with virtlockd.released(self._name, below):
            try:
                self.run("checkpoint-delete", self._name, bitmap)
            except CommandFailed as error:
                self.forget(bitmap)
                return "not found in backing chain" in error.output
        return True

    def drop_damaged(self, target: str) -> None:
        """Remove kvmha's bitmaps that a crash has damaged from the disk ``target``.

        QEMU refuses to resize a file with a damaged bitmap.
        """
        root = domain.parse(self.run("dumpxml", self._name))
        for disk in overlays.disks(root).values():
            if (overlays.target_of(disk), overlays.format_of(disk)) != (target, overlays.FORMAT):
                continue
            chain = layers.chain(self._runner, overlays.file_of(disk))
            for bitmap in {it for layer in chain for it in layer.bitmaps if it.startswith(PREFIX)}:
                if self.define_if_intact(bitmap, [target]):
                    self.forget(bitmap)
                else:
                    self.drop(bitmap, disk)

    def _define(self, bitmap: str, targets: Collection[str], *options: str) -> None:
        xml = checkpoint(bitmap, targets)
        self.run("checkpoint-create", self._name, "/dev/stdin", "--redefine", *options, xml=xml)
