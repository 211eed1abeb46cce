"""How long a VM is down after its host loses power, by the timeouts of the pillar."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from datetime import timedelta

from kvmha.core.address import NODE, PRIMITIVE, Address
from kvmha.core.immutable import immutable
from kvmha.core.plan import Change
from kvmha.core.typed_values import duration_of
from kvmha.core.values import SECOND, ZERO, whole_seconds
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import RESERVATION, SBD, FencingDevice
from kvmha.stack.corosync.desired_network_wait import short_consensus
from kvmha.stack.fencing import desired_fast_failover, validate_fast_failover
from kvmha.stack.pacemaker.cib import watchdog_wait
from kvmha.stack.resources.fencing import delays_of
from kvmha.stack.resources.fencing_order import boards, levels_of

# Assumed, since no timeout decides them: a device switches a host off, and QEMU starts.
_SWITCH, _START = 3 * SECOND, 4 * SECOND
_RESERVING = SECOND  # the LUNs, in a fast failover
_LONGEST_WATCHDOG = 120 * SECOND
_PRICE = "a host that freezes wholly for four seconds is fenced"
_KEYS = {  # the settings that affect the failover time, by kind of address
    "corosync.conf": ("totem.token", "totem.consensus", "totem.token_coefficient"),
    NODE: ("",),
    "sbd": ("header",),
    "sysconfig": ("SBD_WATCHDOG_TIMEOUT",),
}


@immutable
class FailoverTime:
    """The expected time until a VM has failed over from the slowest node, and its parts.

    All times are in seconds, and ``seconds`` is the total. ``devices`` names the fence devices that
    are expected to succeed. ``delays`` is the longest configured delay of the fencing. ``fallback``
    is the total if those devices time out; it is None without a further fencing level.

    ``boards`` names the BMCs that are tried first. They have lost power with the node, so they
    fail, which takes up to ``timeout``. ``with_power`` is the total if the BMCs keep their power.
    ``needs_power`` is True if only BMCs can fence the node. All times then assume that the BMCs
    have power.

    ``is_fast`` is True for a fast failover. ``fallback`` is then the total by SBD, and ``remedy``
    names a setting that would shorten it. ``o2cb`` is the rest of that stack's own timeout.
    """

    seconds: int
    detection: int
    delays: int
    fencing: int
    start: int
    devices: str
    fallback: int | None
    boards: str = ""
    timeout: int = 0
    with_power: int | None = None
    needs_power: bool = False
    is_fast: bool = False
    remedy: str = ""
    o2cb: int = 0

    def text(self) -> str:
        """Return the expected failover time and its parts as one line."""
        title = "Expected failover after a power loss:"
        if self.is_fast:
            token = whole_seconds(timeouts.FAST_TOKEN)
            consensus = self.detection - token
            hint = f" (hint: {self.remedy})" if self.remedy else ""
            return (
                f"{title} about {self.seconds} s (token {token}, consensus {consensus},"
                f" fencing by {self.devices} {self.fencing}, start {self.start}), plus the guest's"
                f" boot; up to {self.fallback} s by {SBD} if the host is not wholly dead. In"
                f" return, {_PRICE}{hint}"
            )
        about = "up to" if self.delays else "about"
        delays = f"delays {self.delays}, " if self.delays else ""
        timeout = f"timeout of {self.boards} {self.timeout}, " if self.boards else ""
        o2cb = f"o2cb's timeout {self.o2cb}, " if self.o2cb else ""
        time = (
            f"{'up to' if self.boards else about} {self.seconds} s (detection {self.detection},"
            f" {delays}{timeout}fencing by {self.devices} {self.fencing}, {o2cb}start"
            f" {self.start}), plus the guest's boot"
        )
        if self.needs_power:
            return f"{title} none while {self.devices} has no power; after a crash: {time}"
        cases = [f"{title} {time}"]
        if self.boards:
            cases.append(f"{about} {self.with_power} s with power for {self.boards}")
        if self.fallback:
            cases.append(f"up to {self.fallback} s if {self.devices} fails")
        return "; ".join(cases)


def expected(spec: ClusterSpec) -> FailoverTime | None:
    """Return the failover time of ``spec``; None if the pillar has no fence device."""
    times = filter(None, (_of_node(spec, node.name) for node in spec.nodes))
    slowest = max(times, key=lambda time: (time.needs_power, time.seconds), default=None)
    is_fast = desired_fast_failover.is_expected(spec)
    return _fast(spec, slowest) if slowest and is_fast else slowest


def offer(spec: ClusterSpec) -> str:
    """Return the time and the price of ``fencing.fast_failover``, if it is off and permitted."""
    if spec.fencing.fast_failover or validate_fast_failover.objection(spec):
        return ""
    time = expected(replace(spec, fencing=replace(spec.fencing, fast_failover=True)))
    return f"about {time.seconds} s after a power loss, but {_PRICE}" if time else ""


def _fast(spec: ClusterSpec, by_sbd: FailoverTime) -> FailoverTime:
    times = timeouts.derive(spec)
    detection = whole_seconds(times.token + short_consensus(times))
    fencing = whole_seconds(_RESERVING)
    return FailoverTime(
        seconds=detection + fencing + by_sbd.start,
        detection=detection,
        delays=0,
        fencing=fencing,
        start=by_sbd.start,
        devices=RESERVATION,
        fallback=by_sbd.seconds,
        is_fast=True,
        remedy=_remedy(spec),
    )


def _remedy(spec: ClusterSpec) -> str:
    """Return the watchdog timeout that allows the shortest consensus timeout, if that is longer."""
    sbd = spec.fencing.sbd
    assert sbd  # a fast failover has SBD disks
    for more in range(_LONGEST_WATCHDOG // SECOND):
        watchdog = sbd.watchdog_timeout + more * SECOND
        fencing = replace(spec.fencing, sbd=replace(sbd, watchdog_timeout=watchdog))
        if whole_seconds(short_consensus(timeouts.derive(replace(spec, fencing=fencing)))) <= 1:
            setting = f"fencing.sbd.watchdog_timeout: {whole_seconds(watchdog)}s"
            price = f"a fencing by {SBD} {2 * more} s longer"
            return f"{setting} would make consensus 1, and {price}" if more else ""
    return ""


def is_affected(changes: Iterable[Change]) -> bool:
    """Return True if any of ``changes`` affects the expected failover time."""
    return any(_affects_failover(change.at) for change in changes)


def _affects_failover(at: Address) -> bool:
    if at.kind == PRIMITIVE and at.name.startswith("fencing-"):
        return at.key in ("", "param/pcmk_delay_base", "param/pcmk_delay_max")
    if at.kind == "cib:property":
        return at.name in (*watchdog_wait.NAMES, "priority-fencing-delay")
    return at.kind == "cib:fencing-level" or at.key in _KEYS.get(at.kind, ())


def _delay(spec: ClusterSpec, device: FencingDevice) -> timedelta:
    """Return the longest delay of ``device``: ``pcmk_delay_max`` includes the base."""
    delays = delays_of(spec, device).values()
    return max((duration_of(delay) or ZERO for delay in delays), default=ZERO)


def _of_node(spec: ClusterSpec, node: str) -> FailoverTime | None:
    times, fencing = timeouts.derive(spec), spec.fencing
    costs = {  # device -> its delay, and its own time
        device.name: (_delay(spec, device), _SWITCH)
        for device in fencing.devices
        if node in device.targets
    }
    if fencing.sbd:
        costs[SBD] = (times.delay_max, times.msgwait or times.watchdog_fencing)
    if not costs:
        return None
    dead = set(boards(spec))
    # Without levels, Pacemaker may try the devices in any order. This is the slowest.
    slowest = sorted(costs, key=lambda name: (name not in dead, -sum(costs[name], ZERO)))
    declared = levels_of(spec, node)
    levels = declared or [(name,) for name in slowest]
    working = [index for index, level in enumerate(levels) if dead.isdisjoint(level)]
    used, *spare = working or range(len(levels))

    def total(some_levels: Sequence[Sequence[str]], part: int) -> int:
        names = (name for level in some_levels for name in level if name in costs)
        return whole_seconds(sum((costs[name][part] for name in names), ZERO))

    detection, start = whole_seconds(times.token + times.consensus), whole_seconds(_START)
    timeout = whole_seconds(times.stonith_timeout)
    o2cb = spec.storage.ocfs2.dead_seconds if spec.storage.ocfs2_stack == "o2cb" else 0

    def delays(index: int) -> int:
        return total(levels[: index + 1], 0) + whole_seconds(times.priority_delay)

    def fenced(index: int) -> int:
        """Return the time if the level at ``index`` succeeds, after all earlier ones timed out."""
        return detection + delays(index) + index * timeout + total([levels[index]], 1)

    def seconds(index: int) -> int:
        return max(fenced(index), o2cb) + start

    return FailoverTime(
        seconds=seconds(used),
        detection=detection,
        delays=delays(used),
        fencing=total([levels[used]], 1),
        start=start,
        devices=" and ".join(levels[used]),
        fallback=seconds(spare[0]) if spare and declared else None,
        boards=" and ".join(name for level in levels[:used] for name in level if name in dead),
        timeout=used * timeout,
        with_power=seconds(0) if used else None,
        needs_power=not working,
        o2cb=max(o2cb - fenced(used), 0),
    )
