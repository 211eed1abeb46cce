"""A drill's timeouts and the allowed downtime of VMs, derived from the cluster's timeouts."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence

from kvmha.core.immutable import immutable
from kvmha.core.values import ZERO
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.model.drills import (
    ABORT_MIGRATION,
    ARRAY_FAULTS,
    ARRAY_HANG,
    ARRAY_RETURN,
    NETWORK_LOSS,
    Drill,
    DrillStep,
)
from kvmha.model.vms import Vm
from kvmha.observing.facts import timeline
from kvmha.observing.facts.timeline import Sample
from kvmha.operations.drills.actions import CUTS, LOST, NOTHING, STORAGE_LOSS, Action
from kvmha.operations.drills.record import Absence
from kvmha.stack.corosync.desired_network_wait import WAIT, obstacle

_BUSY = 30  # seconds that a busy host may need in addition to all timeouts
# Faults that lose no node, and that a resource's monitor detects.
_MONITORED = ("kill_guest", "restart", "fill", "migrate", ABORT_MIGRATION)
_PROTECTED = 60.0  # seconds from a failed migration until Pacemaker manages the VM again
# Seconds in which a monitor of storage or of fencing finds out (op monitor interval and timeout).
_MONITOR = 120.0
_STORAGE_LOSS = 30.0  # stands in for the storage timeout while storage failover is disabled
_RESTART = 90.0  # seconds from the storage timeout until the VMs run elsewhere
RECOVERY = 300.0  # seconds from the return of the network until all VMs are started
_OUTAGE = 60.0
_IPADDR_START = 20.0  # start timeout that ocf:heartbeat:IPaddr2 advertises


@immutable
class Timing:
    """The intervals and timeouts of a drill, in seconds.

    ``interval`` is the time between snapshots. ``settle`` is the time until a membership change
    shows, and ``monitor`` until a monitor detects a failure. ``join``, ``step``, ``heal`` and
    ``stop`` are the timeouts for nodes to join, for a step, for healing, and for stopping all
    resources.

    ``steady`` is the number of snapshots in a row that must match a predicted outcome.
    ``storage_loss`` is the storage timeout; ``storage_failover`` is the time from the loss of a
    disk until its VMs must run elsewhere. ``network_wait`` is how long corosync waits after a cut
    that leaves no majority.
    """

    interval: float
    steady: int
    settle: float
    monitor: float
    join: float
    step: float
    heal: float
    stop: float
    storage_loss: float
    storage_failover: float
    network_wait: float = 0.0

    def patience(self, action: Action | None, healed: Sequence[Action] = ()) -> float:
        """Return the seconds that a step needs to show its effect.

        The step either injects ``action``, or removes the faults in ``healed``. The loss of a
        member, or a killed or moved VM, shows quickly. The loss of a disk or daemon shows only when
        a Pacemaker monitor runs. After a storage array comes back, the wait is long enough to show
        that the last host to notice its return is not fenced.
        """
        if action is None:
            if any(fault.fault == NETWORK_LOSS for fault in healed):
                return RECOVERY
            if any(fault.fault == ARRAY_HANG for fault in healed):
                return max(self.monitor, self.storage_failover)
            return self.settle if healed and not any(fault.moves for fault in healed) else 0.0
        durations = {
            ARRAY_HANG: 4 * self.storage_loss,
            ARRAY_RETURN: self.storage_loss + _BUSY,
            ABORT_MIGRATION: _PROTECTED,
            NETWORK_LOSS: _OUTAGE,
        }
        if action.fault in durations:
            return action.wait or durations[action.fault]
        soon = action.effect in (CUTS, LOST) or (action.moves and action.effect == NOTHING)
        return self.settle if soon else self.monitor

    def deadline(self, action: Action) -> float:
        """Return the seconds from the loss of a disk until its VMs must run elsewhere."""
        return action.wait or self.storage_failover

    def limit(self, step: DrillStep, action: Action | None, healed: Sequence[Action] = ()) -> float:
        """Return the seconds that the cluster has to reach a predicted state after ``step``."""
        if action and action.fault == NETWORK_LOSS and not action.cuts:
            # Whatever is observed, the network must be back before the hosts stop waiting.
            return max(self.patience(action) + _BUSY, self.network_wait - 3 * _BUSY)
        delay = self.network_wait if action and action.effect == CUTS else 0.0
        return delay + self._undelayed_limit(step, action, healed)

    def _undelayed_limit(
        self, step: DrillStep, action: Action | None, healed: Sequence[Action]
    ) -> float:
        patience, wait = self.patience(action, healed), (step.wait or ZERO).total_seconds()
        if action is None:
            return patience + (wait or (self.heal if step.heal else self.step))
        if action.fault in (*STORAGE_LOSS, NETWORK_LOSS):
            return self.deadline(action) + max(self.step, patience)
        if action.fault == ABORT_MIGRATION:  # the migration has to begin first
            return self.monitor + patience + self.join
        if wait and action.fault not in ARRAY_FAULTS:
            return wait
        if not action.moves:
            return patience + self.join
        is_noticed_soon = action.effect in (CUTS, LOST)
        return self.step if is_noticed_soon else max(self.step, self.monitor + self.join)


def timing_of(spec: ClusterSpec, *, fencing: bool) -> Timing:
    """Return the drill timeouts for the cluster ``spec``, with or without fencing."""
    derived = timeouts.derive(spec)
    detection = (derived.token + derived.consensus).total_seconds()
    start = max((vm.start_timeout for vm in spec.vms), default=ZERO).total_seconds()
    stops = (vm.stop_timeout + vm.forced_stop_timeout for vm in spec.vms)
    stop = max(stops, default=ZERO).total_seconds()
    delays = (derived.delay_max + derived.priority_delay).total_seconds()
    fence = derived.stonith_timeout.total_seconds() + delays
    back = spec.deadlines.failover.total_seconds()
    step = 3 * detection + _BUSY + (fence + start + back if fencing else 0.0)
    storage_loss = derived.storage_loss.total_seconds() or _STORAGE_LOSS
    # What fencing takes even if nothing fails; a power switch responds within _BUSY.
    fixed = ((derived.msgwait or derived.watchdog_fencing) + derived.delay_max).total_seconds()
    return Timing(
        interval=3.0,
        steady=3,
        settle=detection,
        monitor=detection + _MONITOR,
        join=3 * detection + _BUSY,
        step=step,
        heal=3 * detection + _BUSY + start + spec.deadlines.membership.total_seconds() + back,
        stop=2 * stop + 4 * _BUSY,
        storage_loss=storage_loss,
        storage_failover=storage_loss + max(_RESTART, detection + fixed + _BUSY),
        network_wait=0.0 if obstacle(spec) else WAIT.total_seconds(),
    )


def worst_of(spec: ClusterSpec, drill: Drill) -> dict[str, dict[str, float]]:
    """Return VM or address -> phase -> seconds of the worst downtime that the timeouts allow.

    When a node is lost, corosync detects the loss (token) and agrees on a new membership
    (consensus). Then the node is fenced, and the VM starts. Fencing takes the configured delays
    plus one timeout: msgwait for SBD with disks, the watchdog wait for diskless SBD, or
    stonith-timeout for any other device.

    When only a guest is lost, its next monitor fails, and Pacemaker stops and starts the VM.
    """
    guest_alone = all(step.fault in ("", *_MONITORED) for step in drill.steps)
    node = _node_parts(spec)
    if waits := [step.wait or ZERO for step in drill.steps if step.fault == NETWORK_LOSS]:
        node = {"outage": max(waits).total_seconds() or _OUTAGE, "recovery": RECOVERY}
    worst = {}
    for vm in spec.vms:
        start = {"start": vm.start_timeout.total_seconds()}
        worst[vm.name] = (_guest_parts(vm) if guest_alone else node) | start
    for tier in spec.tiers:
        if tier.vip:
            address = tier.vip.address.partition("/")[0]
            members = [worst[vm.name] for vm in spec.members_of(tier.name)]
            slowest = max(members, key=lambda parts: sum(parts.values()), default={})
            worst[address] = slowest | {"address": _IPADDR_START}
    return worst


def absences(
    samples: Sequence[Sample], worst: Mapping[str, Mapping[str, float]], names: Collection[str]
) -> Iterator[Absence]:
    """Yield the longest downtime of each VM or address in ``names`` that was ever seen running."""
    for name in names:
        first = next((sample.time for sample in samples if name in sample.where), None)
        if first is None:
            continue
        last = samples[-1].time
        gaps = timeline.missing(samples, [name], first)
        longest = max(
            ((last if gap.end is None else gap.end) - gap.begin for gap in gaps), default=0.0
        )
        parts = worst.get(name, {})
        yield Absence(name, round(longest, 1), round(sum(parts.values()), 1), dict(parts))


def _node_parts(spec: ClusterSpec) -> dict[str, float]:
    derived = timeouts.derive(spec)
    fence = derived.msgwait or derived.watchdog_fencing or derived.stonith_timeout
    if spec.fencing.devices and spec.fencing.sbd:
        fence += derived.stonith_timeout  # another device may fail first
    delays = derived.delay_max + derived.priority_delay
    parts = {"token": derived.token, "consensus": derived.consensus, "fencing": fence}
    if delays:
        parts["delays"] = delays
    return {name: value.total_seconds() for name, value in parts.items()}


def _guest_parts(vm: Vm) -> dict[str, float]:
    parts = {
        "interval": vm.monitor_interval,
        "monitor": vm.monitor_timeout,
        "stop": vm.stop_timeout + vm.forced_stop_timeout,
    }
    return {name: value.total_seconds() for name, value in parts.items()}
