"""The disks of a VM at one instant, as images that QEMU's tools can read."""

from __future__ import annotations

from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.stack.vm_backup.take.format_libvirt import Disk
from kvmha.stack.vm_backup.transfer import nbd
from kvmha.stack.vm_backup.transfer.clusters import Clusters, Extents
from kvmha.stack.vm_backup.transfer.nbd import Options


@immutable
class Source:
    """``disk`` at one instant, as the read-only ``image``.

    ``changes`` covers all writes since the previous backup; None if they are not known. A disk that
    ``is_tracked`` has a bitmap for the next backup.
    """

    disk: Disk
    image: Options
    changes: Extents | None = None
    is_tracked: bool = False


@immutable
class Instant:
    """All disks of a VM at one instant; the tracked ones have ``bitmap``.

    The domain ``xml`` has exactly these disks. ``freeze_error`` is the reason of a failed freeze.
    """

    sources: tuple[Source, ...]
    bitmap: str
    is_quiesced: bool
    xml: str
    freeze_error: str = ""


def marked(runner: Runner, image: Options, bitmap: str) -> Extents:
    """Return the clusters that ``bitmap`` of ``image`` marks; raise KvmhaError if it has none."""
    with (
        nbd.served(runner, image, "--read-only", f"--bitmap={bitmap}") as export,
        nbd.connected(export, f"qemu:dirty-bitmap:{bitmap}") as disk,
    ):
        parts = disk.status((0, disk.size))
        return Clusters((offset, length) for offset, length, is_dirty in parts if is_dirty)
