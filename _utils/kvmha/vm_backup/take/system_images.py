"""Copying a disk into a qcow2 file with QEMU's tools: all of it, or what a bitmap marks."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.vm_backup.take.format_libvirt import Disk
from kvmha.vm_backup.transfer import system_nbd as nbd
from kvmha.vm_backup.transfer.clusters import Clusters, Extents
from kvmha.vm_backup.transfer.system_nbd import Options, name_of, over_nbd

__all__ = ["Extents", "Options", "name_of", "over_nbd"]
_SECONDS = 7 * 86_400.0
_READ_BYTES, _READS = 8 * MIB, 512  # of one read, and of one qemu-io


@dataclass(frozen=True)
class Source:
    """``disk`` at one instant, as the read-only ``image``.

    ``changes`` covers all writes since the previous backup; None if they are not known. A disk that
    ``is_tracked`` has a bitmap for the next backup.
    """

    disk: Disk
    image: Options
    changes: Extents | None = None
    is_tracked: bool = False


@dataclass(frozen=True)
class Instant:
    """All disks of a VM at one instant; the tracked ones have ``bitmap``.

    The domain ``xml`` has exactly these disks. ``freeze_error`` is the reason of a failed freeze.
    """

    sources: tuple[Source, ...]
    bitmap: str
    is_quiesced: bool
    xml: str
    freeze_error: str = ""


def info(runner: Runner, image: Options) -> dict[str, Any]:
    """Return what ``qemu-img info`` says."""
    return dict(
        json.loads(runner.run(["qemu-img", "info", "--output=json", name_of(image)]).stdout)
    )


def marked(runner: Runner, image: Options, bitmap: str) -> Extents:
    """Return the clusters that ``bitmap`` of ``image`` marks; raise KvmhaError if it has none."""
    with (
        nbd.served(runner, image, "--read-only", f"--bitmap={bitmap}") as export,
        nbd.connected(export, f"qemu:dirty-bitmap:{bitmap}") as disk,
    ):
        parts = disk.status((0, disk.size))
        return Clusters((offset, length) for offset, length, is_dirty in parts if is_dirty)


def copy_all(runner: Runner, image: Options, path: Path, on_percent: Callable[[int], None]) -> None:
    """Write all data of ``image`` to ``path``."""

    def on_output(text: str) -> None:
        if percents := re.findall(r"\((\d+)\.\d+/100%\)", text):
            on_percent(int(percents[-1]))

    argv = ["qemu-img", "convert", "-p", "-O", "qcow2", name_of(image), str(path)]
    runner.follow(argv, on_output, timeout=_SECONDS)


def create(runner: Runner, path: Path, size: int) -> None:
    """Make ``path`` an empty image."""
    runner.run(["qemu-img", "create", "-q", "-f", "qcow2", str(path), str(size)])


def put_on(runner: Runner, path: Path, parent: str) -> None:
    """Give ``path`` its namesake in the backup ``parent`` as its backing file."""
    backing = ["-F", "qcow2", "-b", f"../{parent}/{path.name}"]
    runner.run(["qemu-img", "rebase", "-u", "-f", "qcow2", *backing, str(path)])


def copy_changes(
    runner: Runner, source: Source, path: Path, on_percent: Callable[[int], None]
) -> None:
    """Copy the changes of ``source`` into the empty image ``path``.

    The source stands in for its backing file, and qemu-io stores whatever it reads from there.
    """
    file = {"driver": "file", "filename": str(path)}
    image = name_of({"driver": "qcow2", "file": file, "backing": source.image})
    reads = [
        f"--cmd=read -q {offset} {min(_READ_BYTES, start + length - offset)}"
        for start, length in source.changes or ()
        for offset in range(start, start + length, _READ_BYTES)
    ]
    for done in range(0, len(reads), _READS):
        on_percent(100 * done // len(reads))
        argv = ["qemu-io", "--copy-on-read", *reads[done : done + _READS], "--cmd=flush", image]
        said: list[str] = []
        try:
            runner.follow(argv, said.append, timeout=_SECONDS)
        except CommandFailed as error:  # qemu-io prints its errors on standard output
            reason = "".join(said).partition("\n")[0] or error.output
            raise CommandFailed(argv[:1], error.returncode, reason) from None


def check(runner: Runner, path: Path) -> None:
    """Raise CommandFailed unless the metadata of ``path`` is whole, and its backing files open."""
    runner.run(["qemu-img", "check", "-q", "-f", "qcow2", str(path)], timeout=_SECONDS)
