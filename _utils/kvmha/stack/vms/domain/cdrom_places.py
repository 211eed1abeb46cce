"""The filesystems on which a VM's CD image may be stored."""

from __future__ import annotations

from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm


def mounts(spec: ClusterSpec, vm: Vm) -> list[str]:
    """Return the mount points that may hold a CD image of ``vm``: those of its folder and disks.

    Pacemaker could unmount any other filesystem while the VM runs.
    """
    return [it.mount for it in (spec.filesystem_of(vm), *spec.filesystems_of_disks(vm)) if it]


def is_within(path: str, folders: list[str]) -> bool:
    """Return True if ``path`` is below one of ``folders``."""
    return ".." not in path.split("/") and any(path.startswith(f"{it}/") for it in folders)
