"""Creates GFS2 filesystems on the shared disks, adds journals, and reports their status."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.stack.disks import blockdev, disk_io
from kvmha.stack.host import host
from kvmha.stack.storage import format_gfs2, storage
from kvmha.stack.storage.format_gfs2 import Volume
from kvmha.stack.storage.gfs2 import desired

_INSTALL = "install gfs2-utils"


def plan(runner: Runner, spec: ClusterSpec, name: str) -> Plan:
    """Plan to create the GFS2 filesystem ``name``, or to add missing journals. Changes nothing."""
    filesystem = storage.to_make(spec, name, ("gfs2",))
    return desired.plan(spec, filesystem, _observe(runner, filesystem))


def apply(runner: Runner, spec: ClusterSpec, name: str, expect: str | None = None) -> Plan:
    """Create the GFS2 filesystem ``name``, or add missing journals. Run this on one node only.

    Raises StalePlan if the plan's digest is not ``expect``.
    """
    filesystem = storage.to_make(spec, name, ("gfs2",))
    observed = _observe(runner, filesystem)
    todo = desired.plan(spec, filesystem, observed)
    todo.refuse_stale(expect)
    journals = [change for change in todo.changes if change.address.endswith(":journals")]
    if journals and observed.volume:
        runner.run(desired.jadd(filesystem, observed.volume), timeout=600, hint=_INSTALL)
    if len(journals) < len(todo.changes):
        _make(runner, spec, filesystem, todo)
    return todo


def _make(runner: Runner, spec: ClusterSpec, filesystem: Filesystem, planned: Plan) -> None:
    """Take the disk exclusively, check that the plan is unchanged, and create the filesystem."""
    with blockdev.held(filesystem.device) as disk:
        observed = _observe(runner, replace(filesystem, device=disk.path))
        todo = desired.plan(spec, filesystem, observed)
        todo.refuse_stale(planned.digest)
        making = Plan(
            tuple(change for change in todo.changes if not change.address.endswith(":journals"))
        )
        storage.carry_out(
            runner,
            making,
            desired.desired_filesystem(spec, filesystem),
            disk,
            _command(spec, filesystem, observed, making),
            observed=observed.disk,
            is_there=lambda: desired.ours(spec, filesystem, inspect(disk.path)),
        )


def inspect(device: str) -> Volume | None:
    """Return the GFS2 volume on ``device``, None where there is none. Reads only."""
    try:
        return format_gfs2.read(lambda offset, length: disk_io.read(device, offset, length))
    except ValueError as error:
        raise KvmhaError(
            f"{device}: {error}", hint="salt-run kvmha.check_filesystem checks and repairs it"
        ) from None


def status(spec: ClusterSpec) -> dict[str, dict[str, Any]]:
    """Return the status of each GFS2 filesystem, as seen from this node.

    Name -> {device, formatted, table, journals, mounted (here), error}.
    """

    def describe(filesystem: Filesystem, volume: Volume) -> dict[str, Any]:
        formatted = desired.ours(spec, filesystem, volume)
        return {"formatted": formatted, "table": volume.table, "journals": volume.journals}

    return storage.status(spec, "gfs2", inspect, describe)


def _observe(runner: Runner, filesystem: Filesystem) -> desired.Observed:
    disk = storage.observe(runner, filesystem.device)
    mounted = host.type_at(filesystem.mount) == "gfs2"
    carries = any(signature.type == "gfs2" for signature in disk.signatures)
    return desired.Observed(disk, inspect(filesystem.device) if carries else None, mounted)


def _command(
    spec: ClusterSpec, filesystem: Filesystem, observed: desired.Observed, making: Plan
) -> list[str]:
    if all(change.action is Action.DELETE for change in making.changes):
        return []
    return desired.mkfs(spec, filesystem, observed.disk.size)
