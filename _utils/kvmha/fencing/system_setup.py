"""The SBD disks that this node and its cluster use, whatever the pillar says."""

from __future__ import annotations

import os
from dataclasses import replace
from functools import partial

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.in_parallel import at_once
from kvmha.corosync import system_started_with as started_with
from kvmha.fencing import desired_sbd
from kvmha.fencing import system_sbd as sbd
from kvmha.fencing.desired_sbd import DISKS, disks_in
from kvmha.fencing.disk_change import Disks, SbdSetup
from kvmha.host import format_sysconfig as sysconfig
from kvmha.host import system as host
from kvmha.pacemaker.cib import watchdog_wait
from kvmha.pacemaker.cib.document import SBD_BRIDGE, view
from kvmha.resources.fencing import DISK_PARAMS, SBD_ID
from kvmha.resources.overlay import flatten
from kvmha.spec.cluster import ClusterSpec


def watched() -> Disks | None:
    """Return the disks with which the cluster services were started; None if they do not run."""
    variables = started_with.variables()
    return disks_in(variables.get(DISKS, "")) if variables else None


def written(config: str) -> Disks:
    """Return the disks in sbd's settings file ``config``."""
    return disks_in(sysconfig.parse(files.read(config) or "").get(DISKS, ""))


def observe(spec: ClusterSpec, config: str, cib: str | None = None) -> SbdSetup | None:
    """Return this node's setup; None unless its cluster fences with an SBD that kvmha manages.

    ``cib`` defaults to the node's saved copy. Starts no program.
    """
    try:
        root = view(text := cib or host.cib())
    except KvmhaError:  # a new node, or one that will get its CIB from the others
        return None
    resources = [it for it in root.iter("primitive") if it.get("type") in DISK_PARAMS]
    if "sbd" in spec.as_found or not (resources or watchdog_wait.seconds(text)):
        return None
    agent, foreign = "", {}
    for resource in resources:
        param = DISK_PARAMS[resource.get("type")]
        if resource.get("id") == SBD_ID and _is_managed(spec, param):
            agent = resource.get("type")
        else:
            value = resource.xpath("string(*/nvpair[@name=$it]/@value)", it=param)
            foreign[resource.get("id")] = disks_in(value.replace(",", ";"))
    bridge = root.xpath("string(*/crm_config/*/nvpair[@name=$it]/@value)", it=SBD_BRIDGE)
    setup = SbdSetup(written(config), watched(), agent, disks_in(bridge), foreign)
    return setup if {*setup.in_force} == {*spec.fencing.disks} else _with_disks(spec, setup)


def _is_managed(spec: ClusterSpec, param: str) -> bool:
    """Return False if the resource, or its list of disks, is the administrator's own."""
    return "fencing" not in spec.as_found and not any(
        not spec.fencing.disks or any(param in nvset.values for nvset in resource.params)
        for resource in flatten(spec.cib.resources)
        if resource.id == SBD_ID
    )


def _with_disks(spec: ClusterSpec, setup: SbdSetup) -> SbdSetup:
    """A copy of a disk has the same header, so only a link to the same device is an alias."""
    wanted = spec.fencing.disks
    names = {os.path.realpath(disk): disk for disk in wanted}
    old = sorted({*setup.in_force, *setup.written} - {*wanted})
    aliases = {disk: names[real] for disk in old if (real := os.path.realpath(disk)) in names}
    checks = {disk: partial(_fault, spec, disk) for disk in (*old, *wanted)}
    faults, errors = at_once(checks, spec.deadlines.check / 1000)
    faults |= {disk: f"{disk}: {error}" for disk, error in errors.items()}
    return replace(setup, aliases=aliases, unfit={it: faults[it] for it in checks if faults[it]})


def _fault(spec: ClusterSpec, disk: str) -> str:
    """Return why ``disk`` cannot carry a message. The pillar's disks will get their headers."""
    try:
        header, _ = sbd.read_header(disk)
    except KvmhaError as error:
        return error.message
    if disk in spec.fencing.disks or (header and header.timeouts == desired_sbd.header(spec)):
        return ""
    return f"{disk} has other timeouts" if header else f"{disk} has no SBD header"
