"""Calculates the time limits for migrating VMs, stopping them, and evacuating a host.

Without a ``migration-limit``, all migrations of a host would share one link, and time out together.
So kvmha sets one, and a migration's timeout counts that limit, not the number of VMs.
"""

from __future__ import annotations

from datetime import timedelta

from kvmha.core.values import MILLISECOND, MINUTE, SECOND, ZERO, rounded_down, span
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm

DEFAULT_LIMIT = 2
ABORT = timedelta(seconds=30)  # the agent aborts a migration this long before its timeout
# In minutes, from Pacemaker's default of shutdown-escalation. One more VM rarely needs the next.
SHUTDOWN_STEPS = tuple(20 << step for step in range(10))
_GIGABIT = 100  # MiB per second
_PASSES = 3  # the memory that a busy guest changes is sent again
_FEW = 16  # VMs whose starts and stops ``deadlines.resources`` covers


def to_target(spec: ClusterSpec, vm: Vm) -> timedelta:
    """Return the ``migrate_to`` timeout of ``vm``, allowing for parallel migrations.

    The link is assumed to carry 1 Gbit/s, or the bandwidth limit of one migration if that is more.
    """
    own = str(vm.params.get("migration_speed", ""))
    most = (int(own) if own.isdecimal() else 0) or spec.libvirt.migration.bandwidth or _GIGABIT
    rate = min(most << 20, (max(most, _GIGABIT) << 20) // at_once(spec) or 1)
    minutes = -(-_PASSES * vm.memory // (rate * 60))
    return (vm.migrate_to_timeout or max(vm.stop_timeout, span(minutes, MINUTE))) + ABORT


def to_empty(spec: ClusterSpec) -> timedelta:
    """Return the time for all VMs to move, and then to stop one tier after the other."""
    stops = (
        max(vm.stop_timeout + vm.forced_stop_timeout for vm in spec.vms if vm.tier == tier)
        for tier in {vm.tier for vm in spec.vms}
    )
    return sum(stops, _to_move_all(spec))


def to_settle(spec: ClusterSpec) -> int:
    """Return the seconds for the cluster to finish a change that may move all VMs."""
    return (_to_move_all(spec) + spec.deadlines.resources) // SECOND


def shutdown_minutes(spec: ClusterSpec) -> int:
    """Return the minutes that Pacemaker gets to empty a host that shuts down."""
    needed = (to_empty(spec) + spec.deadlines.resources) / MINUTE if _to_move_all(spec) else 0
    return next((step for step in SHUTDOWN_STEPS if step >= needed), SHUTDOWN_STEPS[-1])


def _to_move_all(spec: ClusterSpec) -> timedelta:
    """Return the time for all VMs to leave one host; at worst, the slowest begins last."""
    *others, slowest = sorted(to_target(spec, vm) for vm in spec.vms if vm.migrate) or [ZERO]
    return (
        rounded_down(sum(others, ZERO) // at_once(spec), MILLISECOND)
        + slowest
        + _to_start_serially(spec)
    )


def _to_start_serially(spec: ClusterSpec) -> timedelta:
    """Return the time to start or restart many VMs: a busy host runs one action at a time."""
    times = sorted(
        vm.start_timeout + (ZERO if vm.migrate else vm.stop_timeout + vm.forced_stop_timeout)
        for vm in spec.vms
    )
    return sum(times[_FEW:], ZERO)


def at_once(spec: ClusterSpec) -> int:
    """Return the maximum number of parallel migrations.

    If the CIB sets ``migration-limit`` to unlimited, this is the number of VMs, rounded up to a
    power of two. Because of the rounding, adding a VM rarely changes the result.
    """
    limit = spec.cib.property("migration-limit")
    if limit is None:
        return spec.libvirt.migration.limit or DEFAULT_LIMIT
    number = int(limit) if str(limit).isdecimal() else 0
    return number or 1 << (len(spec.vms) - 1).bit_length()


def to_stop(vm: Vm) -> timedelta:
    """Return the time for the guest's shutdown, and for the forced stop after it."""
    return vm.stop_timeout + vm.forced_stop_timeout
