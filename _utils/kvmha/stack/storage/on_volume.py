"""Filesystems on the pillar's own volumes, which are not always there to be looked at."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.model.storage.lvm import LogicalVolume
from kvmha.model.storage_part import HasStorage
from kvmha.model.volumes import lookup
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.storage import desired, storage
from kvmha.stack.storage.lvm import lvm

Spec = TypeVar("Spec", bound=HasStorage)
Maker = Callable[[Runner, Spec, str], Plan]


def plan(runner: Runner, spec: Spec, name: str, maker: Maker[Spec]) -> Plan:
    """Return what ``maker`` plans for filesystem ``name``, its volume active for that long.

    Of a volume that is yet to be made nothing is looked at: it will be blank.
    """
    filesystem = storage.filesystem(spec, name)
    volume = _hidden(spec, filesystem)
    if volume is not None and not _is_made(runner, volume):
        change = Change(Action.CREATE, desired.address(filesystem), None, desired.text(filesystem))
        return Plan((change,), notes=(f"{filesystem.device} is created first",))
    return apply(runner, spec, name, maker)


def apply(runner: Runner, spec: Spec, name: str, maker: Maker[Spec]) -> Plan:
    """Return what ``maker`` does for filesystem ``name``, its volume active for that long.

    A volume that is not active here is left alone once Pacemaker mounts what is on it: it got
    there after the filesystem was made. Raises CommandFailed when another node has it.
    """
    filesystem = storage.filesystem(spec, name)
    volume = _hidden(spec, filesystem)
    if volume is None:
        return maker(runner, spec, name)
    if _is_managed(runner, filesystem):
        return Plan(notes=(f"{filesystem.device} is not active on this node and was not checked",))
    with lvm.active(runner, spec, [volume.name]):
        return maker(runner, spec, name)


def _hidden(spec: HasStorage, filesystem: Filesystem) -> LogicalVolume | None:
    """Return the pillar's volume under ``filesystem`` when it is not active on this node."""
    if not isinstance(spec, ClusterSpec) or Path(filesystem.device).exists():
        return None
    return lookup(spec, filesystem.device.removeprefix("/dev/"))


def _is_made(runner: Runner, volume: LogicalVolume) -> bool:
    return lvm.foresee(runner).volume(volume.name) is not None


def _is_managed(runner: Runner, filesystem: Filesystem) -> bool:
    """Tell whether Pacemaker mounts ``filesystem``."""
    listed = pacemaker.status(runner)["resources"]
    return any(resource["id"].partition(":")[0] == f"fs-{filesystem.name}" for resource in listed)
