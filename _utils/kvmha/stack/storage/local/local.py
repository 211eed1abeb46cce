"""XFS and ext4 on shared disks: for one node at a time."""

from __future__ import annotations

from dataclasses import replace

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.stack.disks import blockdev, disk_io
from kvmha.stack.disks.samples import PAGE
from kvmha.stack.host import host
from kvmha.stack.storage import desired as storage_desired
from kvmha.stack.storage import storage
from kvmha.stack.storage.local import desired as local_desired


def plan(runner: Runner, spec: ClusterSpec, name: str) -> Plan:
    """Return what is needed for filesystem ``name`` to be on its disk. Changes nothing."""
    filesystem = storage.to_make(spec, name, local_desired.KINDS)
    return local_desired.plan(
        spec, filesystem, _observe(runner, spec, filesystem, filesystem.device)
    )


def apply(runner: Runner, spec: ClusterSpec, name: str, expect: str | None = None) -> Plan:
    """Make filesystem ``name``. To be run on one node. Raises StalePlan."""
    filesystem = storage.to_make(spec, name, local_desired.KINDS)
    planned = plan(runner, spec, name)
    planned.refuse_stale(expect)
    if not planned:
        return planned
    desired = local_desired.desired_filesystem(spec, filesystem)
    with blockdev.held(filesystem.device) as disk:
        observed = _observe(runner, spec, filesystem, disk.path)
        todo = local_desired.plan(spec, filesystem, observed)
        todo.refuse_stale(planned.digest)
        storage.carry_out(
            runner,
            todo,
            desired,
            disk,
            local_desired.mkfs(filesystem, observed.size),
            observed=observed,
            is_there=lambda: _is_whole(runner, spec, desired),
        )
    return todo


def _observe(
    runner: Runner, spec: ClusterSpec, filesystem: Filesystem, device: str
) -> storage_desired.ObservedDisk:
    """Return what ``device``, which may be another name for that of ``filesystem``, carries.

    A filesystem is known as this cluster's by a note of ours, or by a resource of Pacemaker: kvmha
    left no such notes before it had ``consent.adopt``.
    """
    observed = storage.observe(runner, device)
    desired, cib = local_desired.desired_filesystem(spec, filesystem), host.cib()
    noted = observed.note.text in (desired.note, desired.owner.text)
    return replace(
        observed,
        unfinished=local_desired.is_unfinished(disk_io.read(device, 0, PAGE)),
        known=noted or f'"{filesystem.device}"' in cib or f'"fs-{filesystem.name}"' in cib,
    )


def _is_whole(
    runner: Runner, spec: ClusterSpec, desired: storage_desired.DesiredFilesystem
) -> bool:
    observed = _observe(runner, spec, desired.filesystem, desired.filesystem.device)
    return storage_desired.is_labelled(desired, observed) and not observed.unfinished
