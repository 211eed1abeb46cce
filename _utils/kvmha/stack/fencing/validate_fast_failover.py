"""Rules for ``fencing.fast_failover``. See ADR 111."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from kvmha.core.errors import Problem
from kvmha.core.typed_values import duration_of
from kvmha.core.values import duration
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import sbd_devices, stored_on
from kvmha.model.rules import rule
from kvmha.model.timeouts import FAST_TOKEN
from kvmha.stack.disks.disk_sources import key, sources
from kvmha.stack.fencing import desired_fast_failover
from kvmha.stack.fencing.desired_fast_failover import PARTITION
from kvmha.stack.resources.fencing_order import UNFENCING
from kvmha.stack.resources.rules.objects import walked

_KEY = "fencing.fast_failover"


def objection(spec: ClusterSpec) -> str:
    """Return the first reason why the key would be refused or have no effect, or ""."""
    rules = (
        *(fast_failover_has_sbd_disks, fast_failover_spares_sbd_disks),
        *(fast_failover_has_no_o2cb, fast_failover_is_managed),
        *(fast_failover_comes_first, fast_failover_is_not_delayed),
    )
    changed = replace(spec, fencing=replace(spec.fencing, fast_failover=True))
    refusals = (f"{it.place}: {it.message}" for check in rules for it in check(changed))
    return next(refusals, desired_fast_failover.obstacle(spec)).removeprefix(f"{_KEY}: ")


def fits(spec: ClusterSpec) -> bool:
    """Return True if the key would work, as far as the pillar shows: on a SAN with multipath."""
    disks = desired_fast_failover.disks(spec)
    has_paths = all(desired_fast_failover.is_multipath(spec, it) for it in disks)
    return len(spec.nodes) > 1 and has_paths and not objection(spec)


def _conflict(place: str, message: str, remedy: str, code: str) -> Problem:
    return Problem(place, message, f"{remedy}, or remove {_KEY}", code)


@rule(_KEY, "fencing.sbd.devices[]")
def fast_failover_has_sbd_disks(spec: ClusterSpec) -> Iterator[Problem]:
    """Require SBD disks for a fast failover: they show whether a silent host is dead."""
    if spec.fencing.fast_failover and not spec.fencing.disks:
        message = "needs SBD disks, which show whether a silent host is dead"
        yield _conflict(_KEY, message, "set fencing.sbd.devices", "FAST_FAILOVER_WITHOUT_SBD")


@rule(_KEY)
def fast_failover_spares_sbd_disks(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a fast failover if SBD and data share a LUN: a reservation covers all its partitions.

    Other rules refuse the very same device, also without a fast failover.
    """
    if not spec.fencing.fast_failover:
        return
    data = [*stored_on(spec), *((source.place, source.path) for source in sources(spec))]
    for place, disk in sbd_devices(spec):
        lun = key(spec, PARTITION.sub("", disk))
        others = ((where, path) for where, path in data if key(spec, path) != key(spec, disk))
        if users := [where for where, path in others if key(spec, PARTITION.sub("", path)) == lun]:
            message = f"is on the same LUN as {users[0]}, so a reservation would block SBD"
            yield _conflict(place, message, "give SBD its own LUN", "FAST_FAILOVER_SHARES_LUN")


@rule(_KEY)
def fast_failover_has_no_o2cb(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a fast failover with o2cb, which decides by its own timeout that a host is dead."""
    if spec.fencing.fast_failover and spec.storage.ocfs2_stack == "o2cb":
        message = "o2cb recovers a dead host only after its own timeout, so no failover is fast"
        yield _conflict("storage.ocfs2.stack", message, "set it to pcmk", "FAST_FAILOVER_WITH_O2CB")


@rule(_KEY)
def fast_failover_is_managed(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a fast failover while ``as_found`` has corosync, fencing or services."""
    for index, part in enumerate(spec.as_found if spec.fencing.fast_failover else ()):
        if part in ("corosync", "fencing", "services"):
            message = f"a fast failover needs kvmha's own settings for {part}"
            remedy = f"remove {part} from as_found"
            yield _conflict(f"as_found[{index}]", message, remedy, "FAST_FAILOVER_AS_FOUND")


@rule(_KEY)
def fast_failover_comes_first(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a fast failover with settings that replace the default fencing levels."""
    if not spec.fencing.fast_failover:
        return
    code = "FAST_FAILOVER_OWN_FENCING"
    levels = {"fencing.levels": spec.fencing.levels, "cib.fencing_levels": spec.cib.fencing_levels}
    for place in filter(levels.get, levels):
        message = "a fast failover has its own levels: the reservation, SBD, then other devices"
        yield _conflict(place, message, "remove these levels", code)
    for placed in walked(spec.cib.resources, "cib.resources"):
        if (placed.resource.agent or "").startswith("stonith:"):
            message = "the levels of a fast failover would leave this fence device unused"
            yield _conflict(placed.place, message, "move it to fencing.devices", code)
    for index, device in enumerate(spec.fencing.devices):
        if device.agent in UNFENCING:
            message = f"{device.agent} and a fast failover would both reserve the disks"
            yield _conflict(f"fencing.devices[{index}].agent", message, "remove this device", code)


@rule(_KEY)
def fast_failover_is_not_delayed(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a fast failover with a priority delay, or with a token timeout below 4 s."""
    if not spec.fencing.fast_failover:
        return
    if spec.corosync.token < FAST_TOKEN:
        least = duration(FAST_TOKEN)
        message = f"a fast failover needs {least} to decide whether a silent host is dead"
        yield _conflict("corosync.token", message, f"set at least {least}", "FAST_FAILOVER_TOKEN")
    name = "priority-fencing-delay"
    delays = {
        "fencing.priority_delay": spec.fencing.priority_delay,
        f"cib.properties.{name}": duration_of(spec.cib.property(name)),
    }
    for place in filter(delays.get, delays):
        message = "would delay the reservation of a fast failover"
        yield _conflict(place, message, "remove this delay", "FAST_FAILOVER_DELAYED")
