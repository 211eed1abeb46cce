"""How long a VM is down after its host loses power, by the timeouts of the pillar."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from kvmha.core.address import NODE, PRIMITIVE, Address
from kvmha.core.plan import Change
from kvmha.core.typed_values import duration_of
from kvmha.core.values import whole_seconds
from kvmha.fencing.schema import SBD, FencingDevice
from kvmha.pacemaker.cib import watchdog_wait
from kvmha.resources.fencing import delays_of
from kvmha.spec import timeouts
from kvmha.spec.cluster import ClusterSpec

# Assumed, since no timeout decides them: a device switches a host off, and QEMU starts.
_SWITCH, _START = 3000, 4000
_KEYS = {  # that the time depends on, by kind
    "corosync.conf": ("totem.token", "totem.consensus", "totem.token_coefficient"),
    NODE: ("",),
    "sbd": ("header",),
    "sysconfig": ("SBD_WATCHDOG_TIMEOUT",),
}


@dataclass(frozen=True)
class FailoverTime:
    """The ``seconds`` until a VM has started elsewhere, and their parts, for the slowest node.

    ``devices`` are tried first. ``delays`` is the most that fencing is held back on purpose.
    ``fallback`` replaces ``seconds`` if ``devices`` time out; it is None without a second level.
    """

    seconds: int
    detection: int
    delays: int
    fencing: int
    start: int
    devices: str
    fallback: int | None

    def text(self) -> str:
        """Return it as one line."""
        delays = f"delays {self.delays}, " if self.delays else ""
        text = (
            f"Expected failover after a power loss: {'up to' if self.delays else 'about'}"
            f" {self.seconds} s (detection {self.detection}, {delays}fencing by {self.devices}"
            f" {self.fencing}, start {self.start}), plus the guest's boot"
        )
        return f"{text}; up to {self.fallback} s if {self.devices} fails" if self.fallback else text


def expected(spec: ClusterSpec) -> FailoverTime | None:
    """Return the failover time of ``spec``; None if the pillar has no fence device."""
    times = filter(None, (_of_node(spec, node.name) for node in spec.nodes))
    return max(times, key=lambda time: time.seconds, default=None)


def levels_of(spec: ClusterSpec, node: str) -> list[tuple[str, ...]]:
    """Return the devices of each fencing level of ``node``, in the order of their use."""
    own = (level for level in spec.fencing.levels if node in level.nodes or not level.nodes)
    return [level.devices for level in sorted(own, key=lambda level: level.level)]


def is_affected(changes: Iterable[Change]) -> bool:
    """Return True if one of ``changes`` sets something that the time depends on."""
    return any(_decides(change.at) for change in changes)


def _decides(at: Address) -> bool:
    if at.kind == PRIMITIVE and at.name.startswith("fencing-"):
        return at.key in ("", "param/pcmk_delay_base", "param/pcmk_delay_max")
    if at.kind == "cib:property":
        return at.name in (*watchdog_wait.NAMES, "priority-fencing-delay")
    return at.kind == "cib:fencing-level" or at.key in _KEYS.get(at.kind, ())


def _delay(spec: ClusterSpec, device: FencingDevice) -> int:
    """Return the longest delay of ``device``: ``pcmk_delay_max`` includes the base."""
    return max((duration_of(delay) or 0 for delay in delays_of(spec, device).values()), default=0)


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
    levels = levels_of(spec, node)
    # Without levels, Pacemaker may choose any device.
    first, *others = levels or [(max(costs, key=lambda name: sum(costs[name])),)]

    def total(devices: Sequence[str], part: int) -> int:
        return whole_seconds(sum(costs[name][part] for name in devices if name in costs))

    detection, start = whole_seconds(times.token + times.consensus), whole_seconds(_START)
    delays = total(first, 0) + whole_seconds(times.priority_delay)
    rest = detection + delays + start
    second = total(others[0], 0) + total(others[0], 1) if others else None
    return FailoverTime(
        seconds=rest + total(first, 1),
        detection=detection,
        delays=delays,
        fencing=total(first, 1),
        start=start,
        devices=" and ".join(first),
        fallback=second and rest + whole_seconds(times.stonith_timeout) + second,
    )
