"""What this host knows of the health of its storage: unreachable disks, paths and free space."""

from __future__ import annotations

import os
from dataclasses import replace
from pathlib import Path

from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.model.storage import Filesystem
from kvmha.stack.disks import sysfs
from kvmha.stack.host import host
from kvmha.stack.storage import answers, format_health
from kvmha.stack.storage.format_health import Paths, Unreachable

UNREACHABLE = Path("/run/kvmha/storage/unreachable")  # written by the resource storage-watch
BLOCK = Path("/sys/block")


def unreachable() -> dict[str, Unreachable]:
    """Return the storage that this host cannot reach; nothing where no storage-watch runs."""
    return format_health.unreachable(files.read(UNREACHABLE) or "")


def wwids() -> dict[str, str]:
    """Return the WWID of each multipath map by its name."""
    return {
        sysfs.attribute(folder / "name"): uuid.removeprefix("mpath-")
        for folder in BLOCK.glob("dm-*/dm")
        if (uuid := sysfs.attribute(folder / "uuid")).startswith("mpath-")
    }


def paths(runner: Runner, seconds: float) -> dict[str, Paths]:
    """Return the paths of each multipath map by its WWID. Reads no disk.

    Runs two programs, and none on a host without such maps.
    """
    if not (maps := wwids()):
        return {}
    status, table = (
        runner.run(["dmsetup", query, "--target", "multipath"], timeout=seconds).stdout
        for query in ("status", "table")
    )
    failing = format_health.not_queueing(table)
    return {
        maps[item.name]: replace(item, queues=item.name not in failing)
        for item in format_health.paths(status)
        if item.name in maps
    }


def used(filesystem: Filesystem, seconds: float) -> float | None:
    """Return the used share of ``filesystem`` as df has it, 0 to 1; None if it is not mounted.

    Raises KvmhaError unless it responds within ``seconds``: statvfs would then block.
    """
    answers.require(filesystem, seconds)
    if filesystem.mount not in host.mounts():
        return None
    return used_share(filesystem.mount)


def used_share(mount: str) -> float:
    """Return the used share of the filesystem at ``mount``. It blocks while that is stalled."""
    space = os.statvfs(mount)
    taken = space.f_blocks - space.f_bfree
    return round(taken / (taken + space.f_bavail), 4) if taken else 0.0
