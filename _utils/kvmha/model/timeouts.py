"""The timeouts that kvmha derives from corosync's token timeout and SBD's watchdog timeout.

Source of the formulas: what ``crm cluster health sbd`` of crmsh enforces, and sbd(8).
"""

from __future__ import annotations

from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.core.typed_values import duration_of
from kvmha.core.values import MILLISECOND, SECOND, ZERO, duration, rounded_down, span, whole_seconds
from kvmha.model.cluster import ClusterSpec

_COEFFICIENT = timedelta(milliseconds=650)  # corosync.conf(5), token_coefficient
FAST_TOKEN = timedelta(seconds=4)  # the token timeout with fencing.fast_failover
_STONITH_LEAST = timedelta(seconds=60)
_START_LEAST = timedelta(seconds=90)
_DELAY_MAX = timedelta(seconds=30)
_PRIORITY_DELAY = timedelta(seconds=60)
_STORAGE_LOSS_LEAST = timedelta(seconds=30)
_FAST_IO_FAIL = timedelta(seconds=5)  # multipath.conf(5), fast_io_fail_tmo
SYNC_TIMEOUT = timedelta(seconds=30)  # corosync-qdevice(8), sync_timeout
_SYNC_LEAST = timedelta(seconds=10)
SYNC_MARGIN = timedelta(seconds=5)  # crmsh keeps the watchdog timeout this far above sync_timeout
# With this quorum.device.timeout, a qnetd of any version drops a dead node within 20 s, so before
# the default token, its consensus and the shortest sync_timeout have passed (qnetd-dpd-timer.c).
SHORT_DEVICE_TIMEOUT = timedelta(seconds=5)


@immutable
class Timeouts:
    """All timeouts of the cluster. A timeout that does not apply to this cluster is zero.

    ``membership`` is corosync's token timeout plus its consensus timeout, without the addition from
    ``token_coefficient``. ``watchdog_fencing`` is Pacemaker's ``stonith-watchdog-timeout``.
    ``sync_timeout`` is the qdevice option of that name. ``storage_loss`` is how long a disk may be
    unreachable from one host before that host gives up its VMs.
    """

    token: timedelta
    consensus: timedelta
    membership: timedelta
    watchdog: timedelta
    msgwait: timedelta
    watchdog_fencing: timedelta
    stonith_timeout: timedelta
    delay_max: timedelta
    priority_delay: timedelta
    delay_start: timedelta
    start_limit: timedelta
    sync_timeout: timedelta
    storage_loss: timedelta


def derive(spec: ClusterSpec) -> Timeouts:
    """Calculate the cluster's timeouts from ``spec``.

    ``token`` and ``consensus`` are the effective values. With a nodelist, corosync adds
    ``token_coefficient`` (650 ms by default) to the token for every node beyond two. Consensus
    defaults to 1.2 times the result. With ``fencing.fast_failover``, the token is ``FAST_TOKEN``
    and consensus makes up the same sum, so no other timeout changes (ADR 111).

    ``stonith_timeout`` and ``delay_start`` are calculated from the configured token instead, to
    match crmsh exactly. crmsh reports an error if one of them is below its own result, and a
    warning if it is above.

    ``delay_max`` is the random delay that keeps two nodes from fencing each other with SBD disks.
    ``start_limit`` is systemd's TimeoutStartSec for sbd. All timeouts except corosync's are whole
    seconds, as the programs that use them require.
    """
    count, sbd = len(spec.nodes), spec.fencing.sbd
    written = spec.corosync.token
    membership = written + (spec.corosync.consensus or least_consensus(written))
    coefficient = spec.corosync.totem.token_coefficient
    token = written + max(count - 2, 0) * (_COEFFICIENT if coefficient is None else coefficient)
    consensus = spec.corosync.consensus or least_consensus(token)
    if spec.fencing.fast_failover:
        token, consensus = FAST_TOKEN, token + consensus - FAST_TOKEN
    has_priority = are_two(spec) and not spec.fencing.fast_failover
    watchdog = sbd.watchdog_timeout if sbd else ZERO
    twice = 2 * watchdog  # msgwait with disks, stonith-watchdog-timeout without
    random = _configured_or(sbd.delay_max if sbd else ZERO, _DELAY_MAX if are_two(spec) else ZERO)
    delay_max = random if spec.fencing.disks else ZERO
    alone = _watchdog_fencing(spec, _round_up_to_seconds(twice)) if spec.fencing.diskless else ZERO
    delay_start = _round_up_to_seconds(membership + delay_max + twice) if sbd else ZERO
    return Timeouts(
        token=token,
        consensus=consensus,
        membership=membership,
        watchdog=watchdog,
        msgwait=twice if spec.fencing.disks else ZERO,
        watchdog_fencing=alone,
        stonith_timeout=_round_up_to_seconds(
            max(_with_reserve(max(alone, twice)), _STONITH_LEAST) + membership
        ),
        delay_max=delay_max,
        priority_delay=_configured_or(
            spec.fencing.priority_delay, _PRIORITY_DELAY if has_priority else ZERO
        ),
        delay_start=delay_start,
        start_limit=max(_with_reserve(delay_start), _START_LEAST) if sbd else ZERO,
        sync_timeout=_sync_timeout(spec),
        storage_loss=_storage_loss(spec),
    )


def least_consensus(token: timedelta) -> timedelta:
    """Return 1.2 times ``token``, cut to whole milliseconds: corosync's default and minimum."""
    return rounded_down(token * 12 // 10, MILLISECOND)


def are_two(spec: ClusterSpec) -> bool:
    """Return True for two nodes without a qdevice, which could fence each other at once.

    A qdevice prevents that: it gives its vote to one node, and the other does not fence.
    """
    return len(spec.nodes) == 2 and not spec.corosync.quorum.device.model


def sbd_delay_parameter(spec: ClusterSpec) -> str:
    """Return the parameter of the SBD resource that holds ``delay_max``.

    Two nodes with a fast failover have no priority delay, so a fixed delay picks the winner.
    """
    return "pcmk_delay_base" if spec.fencing.fast_failover and are_two(spec) else "pcmk_delay_max"


def disk_loss_resets(spec: ClusterSpec) -> bool:
    """Return True if SBD resets a node that loses its SBD disks, even if the cluster has quorum.

    This happens if the qdevice's ``sync_timeout`` is longer than the watchdog timeout. The qdevice
    might then decide on quorum too late, so SBD does not rely on quorum. sbd 1.5.2 logs "quorum
    using qdevice is distrusted".
    """
    times = derive(spec)
    return bool(spec.fencing.disks) and times.sync_timeout > times.watchdog


def _watchdog_fencing(spec: ClusterSpec, derived: timedelta) -> timedelta:
    """Return ``stonith-watchdog-timeout``: the pillar's value, but at least ``derived``."""
    names = ("stonith-watchdog-timeout", "fencing-watchdog-timeout")
    times = (duration_of(spec.cib.property(name)) for name in names)
    return max(next((time for time in times if time is not None), ZERO), derived)


def fits_sync_timeout(spec: ClusterSpec) -> bool:
    """Return True if kvmha chooses the qdevice's ``sync_timeout``, to fit the watchdog timeout.

    kvmha adjusts ``sync_timeout`` rather than the watchdog timeout, because corosync and SBD accept
    a new ``sync_timeout`` without a restart.
    """
    device = spec.corosync.quorum.device
    is_open = device.sync_timeout is None and "corosync" not in spec.as_found
    return bool(device.model and spec.fencing.sbd) and is_open


def _sync_timeout(spec: ClusterSpec) -> timedelta:
    device, sbd = spec.corosync.quorum.device, spec.fencing.sbd
    if not (sbd and fits_sync_timeout(spec)):
        return (device.sync_timeout or SYNC_TIMEOUT) if device.model else ZERO
    # The heuristics run within it, by default in its first half.
    least = max(_SYNC_LEAST, 2 * (device.heuristics.sync_timeout or ZERO))
    return min(max(sbd.watchdog_timeout - SYNC_MARGIN, least), SYNC_TIMEOUT)


def _storage_loss(spec: ClusterSpec) -> timedelta:
    failover = spec.storage.failover
    derived = max(2 * path_failover(spec), _STORAGE_LOSS_LEAST)
    return _configured_or(failover.timeout, derived) if failover.enabled else ZERO


def path_failover(spec: ClusterSpec) -> timedelta:
    """Return how long I/O may wait on a dead path before multipath switches to another.

    First the loss must be detected: iSCSI uses pings, and Fibre Channel is notified by the switch.
    The requests are then held for ``fast_io_fail_tmo`` (multipath.conf(5)). With iSCSI, the
    target's ``replacement_timeout`` counts instead if it is longer.
    """
    seconds = str(spec.storage.multipath.defaults.get("fast_io_fail_tmo", ""))
    held = span(int(seconds), SECOND) if seconds.isdecimal() else _FAST_IO_FAIL
    iscsi = (
        target.noop_interval + target.noop_timeout + max(held, target.replacement_timeout or ZERO)
        for target in spec.storage.iscsi.targets
        if len(target.portals) > 1
    )
    return _round_up_to_seconds(max(iscsi, default=held))


def _configured_or(configured: timedelta | None, derived: timedelta) -> timedelta:
    return derived if configured is None else _round_up_to_seconds(configured)


def _with_reserve(time: timedelta) -> timedelta:
    """Return 1.2 times ``time``, rounded down to seconds like crmsh's ``int(1.2 * seconds)``."""
    return rounded_down(time * 12 // 10, SECOND)


def _round_up_to_seconds(time: timedelta) -> timedelta:
    return whole_seconds(time) * SECOND


# --- the formulas in words ---------------------------------------------------------------------


def node_notes(spec: ClusterSpec) -> tuple[str, ...]:
    """Return notes that show how a node's SBD timeouts are calculated; empty without SBD."""
    times, sbd = derive(spec), spec.fencing.sbd
    if not sbd:
        return ()
    watchdog, msgwait = f"2 * watchdog {duration(times.watchdog)}", duration(times.msgwait)
    start = f"token + consensus {duration(times.membership)} + "
    if times.delay_max:
        start += f"{sbd_delay_parameter(spec)} {duration(times.delay_max)} + "
    start += f"msgwait {msgwait}" if sbd.devices else watchdog
    lines = [
        f"SBD_DELAY_START {duration(times.delay_start)} = {start}",
        f"TimeoutStartSec {duration(times.start_limit)} = max(1.2 * SBD_DELAY_START, 90s)",
    ]
    if sbd.devices:
        lines.insert(0, f"msgwait {msgwait} = {watchdog}")
    elif times.sync_timeout:
        lines.append(
            f"SBD_WATCHDOG_TIMEOUT {duration(times.watchdog)} is longer than the qdevice's"
            f" sync_timeout {duration(times.sync_timeout)}"
        )
    return tuple(lines)


def cluster_notes(spec: ClusterSpec) -> tuple[str, ...]:
    """Return notes that show how the fencing timeouts in the CIB are calculated."""
    times = derive(spec)
    lines = [f"stonith-timeout {duration(times.stonith_timeout)} = {stonith_timeout_formula(spec)}"]
    if times.watchdog_fencing:
        lines.append(
            f"stonith-watchdog-timeout {duration(times.watchdog_fencing)} = 2 * watchdog"
            f" {duration(times.watchdog)}"
        )
    if times.delay_max:
        lines.append(f"{sbd_delay_parameter(spec)} {duration(times.delay_max)}: {_TWO}")
    if times.priority_delay:
        lines.append(f"priority-fencing-delay {duration(times.priority_delay)}: {_TWO}")
    return tuple(lines)


def stonith_timeout_formula(spec: ClusterSpec) -> str:
    """Return the formula for ``stonith-timeout`` as text, with this cluster's values."""
    times = derive(spec)
    longest = "60s"
    if spec.fencing.disks:
        longest = f"max(1.2 * msgwait {duration(times.msgwait)}, 60s)"
    elif spec.fencing.diskless:
        longest = f"max(1.2 * stonith-watchdog-timeout {duration(times.watchdog_fencing)}, 60s)"
    return f"{longest} + token + consensus {duration(times.membership)}"


_TWO = "two nodes must not fence each other at once"
