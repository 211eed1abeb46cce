"""Where the image of a CD may be."""

from __future__ import annotations

from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm


def mounts(spec: ClusterSpec, vm: Vm) -> list[str]:
    """Return where a CD of ``vm`` may be: Pacemaker would unmount other filesystems under it."""
    return [it.mount for it in (spec.filesystem_of(vm), *spec.filesystems_of_disks(vm)) if it]


def is_within(path: str, folders: list[str]) -> bool:
    """Return True if ``path`` is below one of ``folders``."""
    return ".." not in path.split("/") and any(path.startswith(f"{it}/") for it in folders)
