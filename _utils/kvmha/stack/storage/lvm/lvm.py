"""Creates, extends and removes the cluster's volume groups and volumes with LVM commands."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import files, records
from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.core.plan import Action, Plan
from kvmha.core.runner import Result, Runner
from kvmha.core.values import MIB
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage.lvm import LVMLOCKD, LogicalVolume, VolumeGroup
from kvmha.model.storage_part import HasStorage
from kvmha.model.volumes import path, volumes
from kvmha.stack.disks import blockdev, disk_io
from kvmha.stack.disks import owners as disk_owners
from kvmha.stack.disks.format_written import RECORD, Written
from kvmha.stack.host.homes import with_current_filesystems
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources import apply
from kvmha.stack.resources.deactivation import deactivate
from kvmha.stack.resources.desired import without
from kvmha.stack.resources.lvm import identity, resources
from kvmha.stack.storage.growth.layers import physical_volumes
from kvmha.stack.storage.lvm import desired as lvm_desired
from kvmha.stack.storage.lvm import format_report
from kvmha.stack.storage.lvm.format_report import Report

UNREAD = Report()
_LONG = 600.0  # seconds: a command waits for DLM to recover from a node's death
# lvm2's messages for a lock that another host holds (lib/locking/lvmlockd.c).
_LOCKED = ("LV locked by other host", "VG locked by other host", "Failed to lock logical volume")


def group(spec: ClusterSpec, name: str) -> VolumeGroup:
    """Return the pillar's volume group ``name``; raise KvmhaError if it is unknown."""
    for vg in spec.storage.volume_groups:
        if vg.name == name:
            return vg
    known = ", ".join(vg.name for vg in spec.storage.volume_groups) or "none"
    raise KvmhaError(f"unknown volume group {name!r}", hint=f"storage.volume_groups has: {known}")


def volume(spec: ClusterSpec, name: str) -> LogicalVolume:
    """Return the pillar's volume ``vg/lv``, present or absent; raise KvmhaError if unknown."""
    for lv in volumes(spec):
        if lv.name == name:
            return lv
    known = ", ".join(lv.name for lv in volumes(spec)) or "none"
    raise KvmhaError(f"unknown volume {name!r}", hint=f"the pillar has: {known}")


def plan_group(runner: Runner, spec: ClusterSpec, name: str) -> Plan:
    """Plan to create the volume group ``name``, or to add missing disks to it."""
    desired = group(spec, name)
    disk_owners.refuse_doubled(spec, *desired.devices)
    report = foresee(runner)
    disks = _disks(runner, desired, report)
    if report is UNREAD and (of_lvm := lvm_desired.of_lvm(disks)):
        note = (
            f"{of_lvm} contains a volume group, which cannot be identified until lvm2 is installed"
        )
        return Plan(notes=(note,))
    return lvm_desired.plan_group(spec, desired, report.group(name), disks)


def apply_group(runner: Runner, spec: ClusterSpec, name: str, expect: str | None = None) -> Plan:
    """Create or extend the volume group ``name``. Run this on one node, for the whole cluster.

    The locking daemon has to run on this node. Other nodes learn of a new group when
    LVM-activate starts there: it starts the group's lockspace first. Raises StalePlan.
    """
    desired = group(spec, name)
    disk_owners.refuse_doubled(spec, *desired.devices)
    report, disks = _observe_group(runner, desired)
    plan = lvm_desired.plan_group(spec, desired, report.group(name), disks)
    plan.refuse_stale(expect)
    if not plan:
        return plan
    _require_locking(runner, spec)
    if report.group(name) is not None:
        start_locks(runner, spec, name)
    with ExitStack() as stack:
        add = lvm_desired.to_add(desired, disks)
        taken = {device: stack.enter_context(blockdev.held(device)) for device in add}
        report, disks = _observe_group(runner, desired, taken)
        lvm_desired.plan_group(spec, desired, report.group(name), disks).refuse_stale(plan.digest)
        for device in lvm_desired.to_empty(desired, disks):
            blockdev.wipe(runner, taken[device])
        paths = [disk.path for disk in taken.values()]
        exists = report.group(name) is not None
        _change(runner, lvm_desired.commands(spec, desired, exists=exists, add=paths))
    report, disks = _observe_group(runner, desired)
    remaining = lvm_desired.plan_group(spec, desired, report.group(name), disks)
    if remaining:
        raise KvmhaError(f"{name} was changed, but still differs: {remaining.text()}")
    return plan


def resize_physical_volume(runner: Runner, spec: ClusterSpec, name: str, device: str) -> None:
    """Run pvresize on the enlarged ``device`` of group ``name``. All nodes must see its size."""
    start_locks(runner, spec, name)
    _change(runner, ["pvresize", os.path.realpath(device)])


def plan_volume(runner: Runner, spec: ClusterSpec, name: str, *, foreseen: bool = True) -> Plan:
    """Plan to create the logical volume ``vg/lv``, or to extend it to the pillar's size.

    A deployment first extends the volume group onto any disks that were enlarged. If ``foreseen``
    is True, the plan already counts that space as free.
    """
    desired = volume(spec, name)
    group = _group_of(runner, foresee(runner), desired, foreseen=foreseen)
    elsewhere = ""
    if lvm_desired.grows(desired, group) and lvm_desired.is_idle(desired, group):
        elsewhere = ", ".join(_active_on(runner, desired))
    is_missing = group is None or group.volume(desired.volume.name) is None
    has_existed = is_missing and _has_existed(runner, spec, desired)
    return lvm_desired.plan_volume(desired, group, elsewhere, has_existed=has_existed)


def _has_existed(runner: Runner, spec: ClusterSpec, desired: LogicalVolume) -> bool:
    """Return True if there is evidence that the volume ``desired`` has existed before.

    The evidence is its Pacemaker resource, or a record in a VM's folder that it was written to.
    """
    root = cib.parse(pacemaker.query(runner) or cib.EMPTY)
    if root.xpath("configuration/resources//primitive[@id=$id]", id=identity(desired)):
        return True
    cluster = with_current_filesystems(spec)
    users = (vm for vm in cluster.vms if any(disk.volume == desired.name for disk in vm.disks))
    paths = (Path(cluster.folder_of(vm), RECORD) for vm in users)
    # The VM's own plan reports a damaged record.
    written = (records.parse_cache(Written, files.read(it), it) for it in paths)
    return any(record and desired.name in record.disks for record in written)


def apply_volume(runner: Runner, spec: ClusterSpec, name: str, expect: str | None = None) -> Plan:
    """Create or extend the logical volume ``name``. Run this on one node, for the whole cluster.

    A new volume is wiped of old data, and is left active on this node in its configured mode, ready
    to be filled or formatted. An interrupted run leaves an LVM tag, so that the next run wipes the
    volume; that run raises Refused if the volume was used meanwhile. Raises StalePlan.
    """
    desired = volume(spec, name)
    plan = plan_volume(runner, spec, name, foreseen=False)
    plan.refuse_stale(expect)
    for change in plan.changes:
        start_locks(runner, spec, desired.group.name)
        if change.action is Action.UPDATE:
            _change(runner, lvm_desired.lvextend(desired))
            continue
        if change.action is Action.CREATE:
            _change(runner, lvm_desired.lvcreate(desired))
        with active(runner, spec, [desired.name]):
            if change.action is Action.RUN:
                refuse_written(runner, path(desired.name), desired.name)
            blockdev.empty(path(desired.name))
        _change(runner, lvm_desired.emptied(desired))
    return plan


def refuse_written(runner: Runner, device: str, name: str) -> None:
    """Raise Refused when the volume ``name``, which is tagged as new, has been used since."""
    content = blockdev.written_since(runner, device)
    if content:
        hint = (
            f"to keep the data, run lvchange --deltag {format_report.NEW} {name}; otherwise remove "
            "the volume"
        )
        raise Refused(
            f"refused: {name} is still marked for wiping, but contains {content}", hint=hint
        )


def plan_held(runner: Runner, spec: ClusterSpec) -> Plan:
    """Plan to extend or refresh the volumes that are active on this node to their desired size."""
    return Plan.joined(plan for _, plan in _held_plans(runner, spec, foreseen=True))


def apply_held(runner: Runner, spec: ClusterSpec, expect: str | None = None) -> Plan:
    """Extend this node's active exclusive volumes, and refresh shared ones. Raises StalePlan."""
    listed = _held_plans(runner, spec, foreseen=False)
    joined = Plan.joined(plan for _, plan in listed)
    joined.refuse_stale(expect)
    for desired, plan in listed:
        for change in plan.changes:
            command = lvm_desired.refresh if change.action is Action.RUN else lvm_desired.lvextend
            _change(runner, command(desired))
    return joined


def plan_removal(runner: Runner, spec: ClusterSpec, name: str) -> Plan:
    """Plan to remove the Pacemaker resource of the volume ``vg/lv``, and then the volume."""
    desired = volume(spec, name)
    resource = Plan()
    if pacemaker.query(runner) is not None:
        resource = apply.plan(runner, without(resources(desired)))
    plan = lvm_desired.plan_removal(
        spec, desired, read(runner).volume(desired.name), managed=bool(resource)
    )
    return Plan.joined((resource, plan))


def apply_removal(runner: Runner, spec: ClusterSpec, name: str, expect: str | None = None) -> Plan:
    """Stop and delete the volume's Pacemaker resource, then remove the volume.

    Raises StalePlan, and Refused if a resource needs the volume, or if a node still has it active
    and so holds its lock.
    """
    desired = volume(spec, name)
    if desired.present:
        raise Refused(
            f"refused: {name} has state: present in the pillar",
            hint="to remove the volume, set state: absent and give consent",
        )
    plan = plan_removal(runner, spec, name)
    plan.refuse_stale(expect)
    if any(change.address.startswith("cib:") for change in plan.changes):
        deactivate(runner, desired)
        apply.apply(runner, without(resources(desired)))
        # That took a while: check that the name still refers to the same volume.
        lvm_desired.plan_removal(spec, desired, read(runner).volume(desired.name), managed=True)
    if any(change.address.startswith("lv:") for change in plan.changes):
        start_locks(runner, spec, desired.group.name)
        _change(runner, ["lvremove", "--yes", name])
    return plan


def read(runner: Runner) -> Report:
    """Return all groups and volumes that this node sees, by one query without locks."""
    return format_report.parse(runner.run(format_report.COMMAND, hint="install lvm2").stdout)


def foresee(runner: Runner) -> Report:
    """Return LVM's groups and volumes, or UNREAD if lvm2 is not installed yet. For plans only."""
    done = runner.attempt(format_report.COMMAND, ok=(0,))
    return format_report.parse(done.stdout) if done else UNREAD


def start_locks(runner: Runner, spec: HasStorage, name: str) -> None:
    """Start the lvmlockd lockspace of the volume group ``name``, unless it is already started."""
    if spec.storage.lvm.backend == LVMLOCKD:
        _change(runner, ["vgchange", "--lockstart", name])


@contextmanager
def active(runner: Runner, spec: HasStorage, volumes: Iterable[str]) -> Iterator[None]:
    """Activate ``volumes`` (``group/volume``) exclusively on this node for the ``with`` block.

    Those that were active before stay so. Raises CommandFailed when another node has one.
    """
    ours: list[str] = []
    try:
        for volume in volumes:
            if not Path(f"/dev/{volume}").exists():
                # LVM-activate stops a group's locking on a node that has none of its volumes.
                start_locks(runner, spec, volume.partition("/")[0])
                runner.run(["lvchange", "--activate", "ey", volume])
                ours.append(volume)
        yield
    finally:
        for volume in ours:
            runner.run(["lvchange", "--activate", "n", volume])


def status(runner: Runner, spec: ClusterSpec) -> dict[str, Any]:
    """Return the status of the pillar's volume groups and volumes, as seen from this node.

    Keys: ``backend``, ``groups`` {name: {there, lock, devices, free, missing}} and ``volumes``
    {vg/lv: {there, access, size, active, open, locked, path}}; sizes are bytes, ``locked`` is
    ``ex``, ``sh`` or empty, by this node.
    """
    report = read(runner)
    locks = held(runner) if spec.storage.lvm.backend == LVMLOCKD else {}
    groups: dict[str, Any] = {}
    for desired in spec.storage.volume_groups:
        existing = report.group(desired.name)
        groups[desired.name] = {"there": existing is not None} | (
            {
                "lock": existing.lock,
                "devices": list(existing.devices),
                "free": existing.free,
                "missing": existing.missing,
            }
            if existing
            else {}
        )
    return {
        "backend": spec.storage.lvm.backend,
        "groups": groups,
        "volumes": {lv.name: _volume_status(lv, report, locks) for lv in volumes(spec)},
    }


def held(runner: Runner) -> dict[str, str]:
    """Return the lvmlockd locks that this node holds, as {volume UUID: ``ex`` or ``sh``}."""
    done = runner.run(["lvmlockctl", "--info"], ok=None)
    return format_report.locks(done.stdout) if done.returncode == 0 else {}


def _volume_status(
    desired: LogicalVolume, report: Report, locks: Mapping[str, str]
) -> dict[str, Any]:
    volume = report.volume(desired.name)
    access = {"access": "shared" if desired.shared else "exclusive"}
    if volume is None:
        return {"there": False, **access}
    return {
        "there": True,
        "size": volume.size,
        "active": volume.active,
        "open": volume.open,
        "locked": locks.get(volume.uuid, ""),
        "path": path(desired.name),
        **access,
    }


def _group_of(
    runner: Runner, report: Report, desired: LogicalVolume, *, foreseen: bool
) -> format_report.Group | None:
    """Return the volume group of the volume ``desired``, or None if the group does not exist.

    If ``foreseen`` is True and the group lacks room for the volume, the group's disks are measured.
    Any space by which they were enlarged then counts as free.
    """
    group = report.group(desired.group.name)
    if group is None or not foreseen:
        return group
    existing = group.volume(desired.volume.name)
    if desired.volume.size <= group.free + (existing.size if existing else 0):
        return group
    disks = physical_volumes(runner, desired.group, foreseen=True)
    return replace(group, free=group.free + sum(disk.gain for disk in disks))


def _held_plans(
    runner: Runner, spec: ClusterSpec, *, foreseen: bool
) -> list[tuple[LogicalVolume, Plan]]:
    group_of = partial(_group_of, runner, foresee(runner), foreseen=foreseen)
    lvs = [lv for lv in volumes(spec) if lv.present]
    return [(lv, lvm_desired.plan_held(lv, group_of(lv), disk_io.size)) for lv in lvs]


def _disks(
    runner: Runner,
    desired: VolumeGroup,
    report: Report,
    taken: Mapping[str, blockdev.Held] | None = None,
) -> dict[str, lvm_desired.ObservedDisk]:
    """Inspect the disks of the volume group ``desired``.

    ``taken`` has the disks that the caller holds open exclusively. These are inspected through
    their kernel device names instead of the pillar's paths.
    """
    owners = {os.path.realpath(name): (name, "") for name in report.idle}
    for vg in report.groups:
        owners.update({os.path.realpath(name): (name, vg.name) for name in vg.devices})
    paths = {device: disk.path for device, disk in (taken or {}).items()}
    return {device: _disk(runner, paths.get(device, device), owners) for device in desired.devices}


def _disk(
    runner: Runner, device: str, owners: Mapping[str, tuple[str, str]]
) -> lvm_desired.ObservedDisk:
    disk_io.require(device)
    known, owner = owners.get(os.path.realpath(device), ("", ""))
    stamp = partial(blockdev.stamp, device)
    if owner:
        return lvm_desired.ObservedDisk(known=known, group=owner, stamp=stamp)
    return lvm_desired.ObservedDisk(
        signatures=blockdev.probe(runner, device),
        in_use=blockdev.in_use(device),
        known=known,
        empty=not known or blockdev.is_blank(device, behind=MIB),
        stamp=stamp,
    )


def _observe_group(
    runner: Runner, desired: VolumeGroup, taken: Mapping[str, blockdev.Held] | None = None
) -> tuple[Report, dict[str, lvm_desired.ObservedDisk]]:
    report = read(runner)
    return report, _disks(runner, desired, report, taken)


def _active_on(runner: Runner, desired: LogicalVolume) -> list[str]:
    """Return the nodes on which the volume's Pacemaker resource is active."""
    listed = pacemaker.status(runner)["resources"]
    return [
        node
        for resource in listed
        if resource["id"] == identity(desired) and resource["active"]
        for node in resource["nodes"]
    ]


def _change(runner: Runner, command: list[str]) -> Result:
    try:
        return runner.run(command, timeout=_LONG)
    except CommandFailed as error:
        if any(message in error.output for message in _LOCKED):
            raise Refused(
                f"refused: the volume is active on another node: {error.output}",
                hint="find the node with crm_mon; then stop the resource, or run this on that node",
            ) from None
        if "duplicate PV" in error.output:
            hint = "LVM sees a disk under two names; hide one with storage.lvm.filter"
            raise KvmhaError(error.message, hint=hint) from None
        raise


def _require_locking(runner: Runner, spec: ClusterSpec) -> None:
    daemon = spec.storage.lvm.backend
    if runner.run(["pgrep", "-x", daemon], ok=(0, 1)).returncode:
        raise KvmhaError(
            f"cannot create a shared volume group: {daemon} is not running on this node",
            hint="run pacemaker.apply part=locking, then check with crm_mon -1 that the clone has "
            "started on this node",
        )
