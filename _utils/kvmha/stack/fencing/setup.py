"""Reads which SBD disks this node and its cluster actually use, regardless of the pillar."""

from __future__ import annotations

import os
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.in_parallel import at_once
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync import started_with
from kvmha.stack.fencing import desired_sbd, sbd
from kvmha.stack.fencing.desired_disk_change import Disks, SbdSetup
from kvmha.stack.fencing.desired_sbd import DISKS, disks_in
from kvmha.stack.host import format_sysconfig as sysconfig
from kvmha.stack.host import host
from kvmha.stack.pacemaker.cib import watchdog_wait
from kvmha.stack.pacemaker.cib.document import SBD_BRIDGE, view
from kvmha.stack.resources.fencing import DISK_PARAMS, SBD_ID
from kvmha.stack.resources.overlay import flatten


def watched() -> Disks | None:
    """Return the SBD disks that the cluster services started with; None if they are stopped."""
    variables = started_with.variables()
    return disks_in(variables.get(DISKS, "")) if variables else None


def written(config: str) -> Disks:
    """Return the disks in sbd's settings file ``config``."""
    return disks_in(sysconfig.parse(files.read(config) or "").get(DISKS, ""))


def devices(disks: Disks) -> set[str]:
    """Resolve the symlinks in the paths ``disks``, and return the device paths."""
    return {os.path.realpath(disk) for disk in disks}


def resources_in(root: Any) -> list[Any]:
    """Return the SBD resources of a CIB, or of its configuration."""
    return [it for it in root.iter("primitive") if it.get("type") in DISK_PARAMS]


def named_by(resource: Any) -> Disks:
    """Return the disks that an SBD resource names."""
    param = DISK_PARAMS[resource.get("type")]
    value = resource.xpath("string(*/nvpair[@name=$it]/@value)", it=param)
    return disks_in(value.replace(",", ";"))


def bridge_in(root: Any) -> Disks:
    """Return the SBD disks that are used for fencing while the list of SBD disks is changed.

    They are read from the cluster property ``kvmha-sbd-bridge`` in the CIB ``root``.
    """
    return disks_in(root.xpath("string(*/crm_config/*/nvpair[@name=$it]/@value)", it=SBD_BRIDGE))


def observe(spec: ClusterSpec, config: str, cib: str | None = None) -> SbdSetup | None:
    """Return this node's current SBD setup; None unless the cluster uses SBD that kvmha manages.

    If the pillar's ``as_found`` lists sbd, kvmha leaves SBD's settings alone. The setup is then
    returned only if deploying would give the fencing resource other disks than sbd uses. ``config``
    is sbd's settings file. ``cib`` defaults to the node's saved copy. Runs no command.
    """
    try:
        root = view(text := cib or host.cib())
    except KvmhaError:  # a new node, or one that will get its CIB from the others
        return None
    resources = resources_in(root)
    if not (resources or watchdog_wait.seconds(text)):
        return None
    agent, foreign = "", {}
    for resource in resources:
        param = DISK_PARAMS[resource.get("type")]
        if resource.get("id") == SBD_ID and _is_managed(spec, param):
            agent = resource.get("type")
        else:
            foreign[resource.get("id")] = named_by(resource)
    setup = SbdSetup(written(config), watched(), agent, bridge_in(root), foreign)
    if "sbd" in spec.as_found:
        return setup if _would_mismatch(spec, setup) else None
    return setup if {*setup.in_force} == {*spec.fencing.disks} else _with_disks(spec, setup)


def _would_mismatch(spec: ClusterSpec, setup: SbdSetup) -> bool:
    """Return True if deploying would give the fencing resource other disks than sbd uses."""
    if not spec.fencing.sbd or "fencing" in spec.as_found or SBD_ID in setup.foreign:
        return False
    follows_sbd = setup.agent == "external/sbd" and spec.fencing.disks
    return not follows_sbd and devices(setup.in_force) != devices(spec.fencing.disks)


def _is_managed(spec: ClusterSpec, param: str) -> bool:
    """Return False if the administrator defines the SBD resource or its list of disks."""
    return "fencing" not in spec.as_found and not any(
        not spec.fencing.disks or any(param in nvset.values for nvset in resource.params)
        for resource in flatten(spec.cib.resources)
        if resource.id == SBD_ID
    )


def _with_disks(spec: ClusterSpec, setup: SbdSetup) -> SbdSetup:
    """Return ``setup`` with its fields ``unfit`` and ``aliases`` filled in.

    ``unfit`` maps each unusable disk to the reason. ``aliases`` maps a path that SBD has used so
    far to the pillar's path for the same disk. Two paths are aliases only if they resolve to the
    same device. Equal SBD headers prove nothing, since a copy of a disk has the same header.
    """
    wanted = spec.fencing.disks
    names = {os.path.realpath(disk): disk for disk in wanted}
    old = sorted({*setup.in_force, *setup.written} - {*wanted})
    aliases = {disk: names[real] for disk in old if (real := os.path.realpath(disk)) in names}
    checks = {disk: partial(_fault, spec, disk) for disk in (*old, *wanted)}
    faults, errors = at_once(checks, spec.deadlines.check.total_seconds())
    faults |= {disk: f"{disk}: {error}" for disk, error in errors.items()}
    return replace(setup, aliases=aliases, unfit={it: faults[it] for it in checks if faults[it]})


def _fault(spec: ClusterSpec, disk: str) -> str:
    """Return why ``disk`` is unusable for SBD; empty if it is usable.

    A disk that the pillar lists only has to be readable. Any other disk must also have an SBD
    header with the desired timeouts.
    """
    try:
        header, _ = sbd.read_header(disk)
    except KvmhaError as error:
        return error.message
    if disk in spec.fencing.disks or (header and header.timeouts == desired_sbd.header(spec)):
        return ""
    return f"{disk} has other timeouts" if header else f"{disk} has no SBD header"
