"""The checks after a drill step: the predicted membership, and VMs on the expected hosts."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from kvmha.core.immutable import immutable
from kvmha.core.unknown import Unknown
from kvmha.model.cluster import ClusterSpec
from kvmha.model.drills import ABORT_MIGRATION, ARRAY_FAULTS, NETWORK_LOSS, Drill, DrillStep
from kvmha.observing.facts.aspects import Aspect, Host, Storage
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.facts.timeline import BOTH
from kvmha.operations.drills import guests, invariants, timing
from kvmha.operations.drills.actions import STORAGE_LOSS, Action
from kvmha.operations.drills.faults.kinds import block_disks
from kvmha.operations.drills.outcome import (
    boots_in,
    down_in,
    is_forming,
    matching,
    mismatch,
    outcome_text,
    place_problems,
    service_problems,
    storage_problems,
    unclean,
)
from kvmha.operations.drills.record import AS_PREDICTED, NOT_PREDICTED
from kvmha.stack.corosync import quorum
from kvmha.stack.corosync.quorum import Outcome

Verdict = tuple[str, tuple[str, ...]]

# The aspects that show that nothing runs; others fail once storage is gone, as they should.
_SHOW_ACTIVITY = (Aspect.HYPERVISOR, Aspect.QEMU, Aspect.HOST, Aspect.STORAGE)


@immutable
class Setting:
    """A drill and its cluster, with the derived invariant limits, quorum rules and timeouts."""

    spec: ClusterSpec
    drill: Drill
    terms: invariants.Terms
    rules: quorum.Rules
    timing: timing.Timing

    @classmethod
    def from_drill(cls, spec: ClusterSpec, drill: Drill) -> Setting:
        """Return the setting of ``drill`` on the cluster of ``spec``."""
        fencing = drill.fencing == "on"
        return cls(
            spec,
            drill,
            invariants.terms_of(spec, fencing=fencing),
            quorum.rules_of(spec, fencing=fencing),
            timing.timing_of(spec, fencing=fencing),
        )

    @property
    def names(self) -> list[str]:
        """The nodes' names."""
        return [node.name for node in self.spec.nodes]

    @property
    def fencing(self) -> bool:
        """True if fencing stays enabled during the drill; otherwise all resources are stopped."""
        return self.drill.fencing == "on"


class Expectations:
    """Compares successive snapshots with the predicted ``outcomes`` of one drill step.

    ``places`` maps each VM to its host before the step. ``healed`` holds the faults that the step
    removes, and ``earlier`` holds the snapshots of the previous step. ``failures`` collects the
    forbidden events that have happened; further waiting cannot undo them.
    """

    def __init__(
        self,
        setting: Setting,
        outcomes: tuple[Outcome, ...],
        action: Action | None,
        places: dict[str, str],
        healed: Sequence[Action] = (),
        *,
        earlier: Sequence[Snapshot] = (),
    ) -> None:
        self._earlier = earlier
        self.outcomes = outcomes
        self.observations = self.matched = self.forming = self.streak = 0
        self.down: set[str] = set()
        self.failures: list[str] = []
        self._setting, self._action, self._places, self._healed = setting, action, places, healed
        self._away: list[str] = []
        self._unserved: list[str] = []
        self._has_failed_over = False
        self._failovers: list[str] = []

    def missing(self, snapshots: Sequence[Snapshot], elapsed: float) -> str:
        """Return how the cluster still differs from the prediction; empty if it matches.

        ``snapshots`` begin with the one before the step, and ``elapsed`` is the seconds since then.
        A fault first gets time to take effect. Then several snapshots in a row must match.
        """
        limits, snapshot = self._setting.timing, snapshots[-1]
        self.down = down_in(snapshots, self._setting.names)
        self.failures = self.failures or [*self._disruptions(snapshots), *self._overdue(snapshots)]
        if self.failures:
            return "; ".join(self.failures)
        if elapsed < limits.patience(self._action, self._healed):
            return "the fault has not had time to take effect"
        self.observations += 1
        # A step without a fault fences no node, and nodes that were down may have returned.
        down = self.down if self._action else None
        matches = matching(self.outcomes, snapshot, down)
        self.matched += bool(matches)
        self.forming += is_forming(self.outcomes, snapshot)
        problems = [] if matches else [f"observed: {mismatch(snapshot, self.down)}"]
        if self._setting.fencing:
            self._unserved = [*self._vm_problems(snapshots), *self._storage_problems(snapshots)]
            problems += [*self._unserved, *service_problems(snapshot, self.down)]
        self._away = [] if problems else self._not_back(snapshot)
        problems += [f"{name} has not come back" for name in self._away]
        self.streak = 0 if problems else self.streak + 1
        required = limits.steady if self._action else 1
        if self.streak >= required:
            return ""
        return "; ".join(problems) or f"stable for {self.streak} of {required} checks"

    def verdict(self, missing: str, snapshot: Snapshot) -> Verdict:
        """Return the step's verdict and its reasons; ``missing`` is the last difference found.

        Fenced nodes are waited for, but the step passes if they stay off. After a partial cut (A
        sees B, B sees C, but A not C), the membership may never settle. The step then passes if
        only the membership is wrong, and either a predicted outcome was seen or corosync was
        re-forming for most of the time.
        """
        if self.failures:
            return NOT_PREDICTED, tuple(self.failures)
        if not missing or self._away:
            seen = (mismatch(snapshot, self.down), *self._failovers, self._spared(), missing)
            return AS_PREDICTED, tuple(filter(None, seen))
        cuts = len(self._action.cuts) if self._action else 0
        is_partial_cut = len(self.outcomes) > 1 and 0 < cuts < len(self._setting.names) - 1
        is_restless = self.matched or 2 * self.forming > self.observations
        if is_partial_cut and is_restless and not self._unserved:
            message = (
                f"the membership keeps re-forming: of {self.observations} checks, {self.matched} "
                f"showed a predicted outcome and {self.forming} a change from one to another"
            )
            return AS_PREDICTED, (message,)
        predicted = " or ".join(map(outcome_text, self.outcomes))
        return NOT_PREDICTED, (missing, f"predicted: {predicted}")

    @property
    def _fault(self) -> str:
        return self._action.fault if self._action else ""

    def _not_back(self, snapshot: Snapshot) -> list[str]:
        """Return the nodes that went down and have yet to reboot; none after ``power_off``."""
        if self._fault in ("", "power_off"):
            return []
        return [name for name in sorted(self.down) if not snapshot.node(name).answered]

    def _spared(self) -> str:
        """Return a note that a fault of the storage array disrupted nothing; "" for other faults.

        The caller must already know that ``_disruptions`` found none. The note is also empty if the
        drill runs without fencing.
        """
        if self._fault in ARRAY_FAULTS and self._setting.fencing:
            return "no node was fenced, and no VM was stopped or moved"
        return ""

    def _disruptions(self, snapshots: Sequence[Snapshot]) -> Iterator[str]:
        """Yield each disruption caused by a harmless fault, its healing or a live migration."""
        action, snapshot, vms = self._action, snapshots[-1], self._setting.spec.vms
        if action and action.fault == "migrate":
            vm = next(vm for vm in vms if vm.name == action.arguments["vm"])
            if self._setting.spec.migrates(vm):
                yield from guests.interruptions(snapshots, vm, migrates=True)
        faults = [action] if action else self._healed
        if not self._setting.fencing or not faults or any(fault.moves for fault in faults):
            return
        for name in filter(snapshots[0].is_member, self._setting.names):
            has_left = snapshot.partitions and not snapshot.is_member(name)
            if name in unclean(snapshot):
                yield f"{name} is being fenced"
            elif name in self.down and (has_left or name in snapshot.each(Host)):
                yield f"{name} was fenced or reset"
        aborted = [fault.arguments["vm"] for fault in faults if fault.fault == ABORT_MIGRATION]
        for vm in vms:
            if host := self._places.get(vm.name):
                yield from guests.interruptions(snapshots, vm, aborted=vm.name in aborted)
                for other in guests.moves(snapshots, vm.name, host):
                    yield f"{vm.name} moved from {host} to {other}"

    def _overdue(self, snapshots: Sequence[Snapshot]) -> list[str]:
        """Return the recovery problems that remain in a snapshot taken after their deadline."""
        action = self._action
        if self._setting.fencing and any(fault.fault == NETWORK_LOSS for fault in self._healed):
            return self._after_network_loss(snapshots)
        if action and action.fault == ABORT_MIGRATION:
            limit = self._setting.timing.patience(action)
            why = guests.unprotected(snapshots[-1], action.arguments["vm"], action.node)
            is_due = snapshots[-1].time - snapshots[1].time >= limit
            return [f"after {limit:.0f} s, {why}"] if why and is_due else []
        if not action or action.fault not in STORAGE_LOSS or not self._setting.fencing:
            return []
        problems = [*self._stranded(action, snapshots), *self._storage_problems(snapshots)]
        limit = self._setting.timing.deadline(action)
        seconds = snapshots[-1].time - snapshots[1].time
        if not problems and not self._has_failed_over:
            self._has_failed_over = True
            self._failovers = [
                f"{vm} ran on {', '.join(guests.running(snapshots[-1], vm))} after {seconds:.0f} s"
                for vm in affected(self._setting.spec, action, self._places)
            ]
        if self._has_failed_over or seconds < limit:
            return []
        problems = [f"after {limit:.0f} s, {problem}" for problem in problems]
        is_off = not self._setting.spec.storage.failover.enabled
        return [*problems, "storage.failover.enabled is false"] if is_off else problems

    def _after_network_loss(self, snapshots: Sequence[Snapshot]) -> list[str]:
        """Return the hosts that were reset twice, and the VMs that are overdue."""
        snapshot, seconds = snapshots[-1], snapshots[-1].time - snapshots[1].time
        boots = {it: boots_in([*self._earlier, *snapshots], it) for it in self._setting.names}
        twice = [f"{name} was reset {count} times" for name, count in boots.items() if count > 1]
        absent = list(
            filter(None, (guests.absence(snapshot, vm) for vm in self._setting.terms.vms))
        )
        if not any(part.quorate for part in snapshot.partitions):
            absent.append("no partition has quorum")
        if absent:
            self._failovers = []
        elif not self._failovers:
            self._failovers = [f"all VMs ran after {seconds:.0f} s"]
        overdue = absent if seconds >= timing.RECOVERY else []
        return [*twice, *(f"after {timing.RECOVERY:.0f} s, {why}" for why in overdue)]

    def _stranded(self, action: Action, snapshots: Sequence[Snapshot]) -> Iterator[str]:
        """Yield the VMs that have lost a disk by ``action``, and have not restarted elsewhere."""
        snapshot, node = snapshots[-1], action.node
        for vm in affected(self._setting.spec, action, self._places):
            if node not in self.down and node in guests.copies(snapshot, vm):
                yield f"{vm} is still on {node}"
            elif why := guests.absence(snapshot, vm):
                yield why
        yield from self._waited_for_host(action, snapshots)

    def _waited_for_host(self, action: Action, snapshots: Sequence[Snapshot]) -> list[str]:
        """Return a problem if no VM of a lost host failed over, though the other hosts had quorum.

        One VM that failed over is enough. VMs that start later may rightly start on their original
        host, if that host has rejoined by then.
        """
        node, vms = action.node, affected(self._setting.spec, action, self._places)
        can_take_over = any(
            part.quorate and node not in part.members
            for outcome in self.outcomes
            for part in outcome.partitions
        )
        if node not in self.down or not vms or not can_take_over or action.fault == "cut":
            return []
        if any(guests.moves(snapshots, vm, node) for vm in vms):
            return []
        return [f"no VM of {node} has run on another host"]

    def _expected_vms(self, snapshot: Snapshot) -> list[str]:
        """Return the VMs that must run: all except those pinned to a host hit by the drill."""
        hit = {node.name for node in snapshot.nodes if not node.is_quorate}
        if self._action:
            hit |= self.down | ({self._action.node} if self._fault in STORAGE_LOSS else set())
        pins = self._setting.spec.pins
        return [vm for vm in self._setting.terms.vms if pins.get(vm) not in hit]

    def _vm_problems(self, snapshots: Sequence[Snapshot]) -> list[str]:
        """Return a message for each VM that is not on its expected host, or not making progress."""
        action, snapshot, terms = self._action, snapshots[-1], self._setting.terms
        if self._fault in ARRAY_FAULTS:  # they wait for their disks, and so may libvirt
            return [f"{vm} has no process" for vm in terms.vms if not guests.copies(snapshot, vm)]
        if self._fault == NETWORK_LOSS:  # the VMs are checked when the network returns
            return []
        problems = place_problems(snapshot, self._expected_vms(snapshot))
        if action is None:
            recent = snapshots[-self.observations :]
            serial = terms.persistent if self._healed else ()
            silent = [vm for vm in serial if not guests.has_written(recent, vm)]
            return [*problems, *(f"{vm} writes nothing to its serial log" for vm in silent)]
        if action.fault in STORAGE_LOSS:
            return list(dict.fromkeys([*problems, *self._stranded(action, snapshots)]))
        vm = next((v for v in self._setting.spec.vms if v.name == action.arguments.get("vm")), None)
        if vm and action.fault == "migrate" and guests.copies(snapshot, vm.name) != (action.node,):
            hosts = ", ".join(guests.copies(snapshot, vm.name)) or "no node"
            problems.append(f"{vm.name} is on {hosts}, not on {action.node}")
        if vm and action.fault == ABORT_MIGRATION:
            problems += filter(None, [guests.unprotected(snapshot, vm.name, action.node)])
        if vm and action.fault == "kill_guest" and not guests.interruptions(snapshots, vm):
            problems.append(f"{vm.name} was not restarted")
        return [*problems, *self._waited_for_host(action, snapshots)]

    def _storage_problems(self, snapshots: Sequence[Snapshot]) -> list[str]:
        """Return a message for each filesystem that hangs on a node, or was unmounted there."""
        if self._fault in (*ARRAY_FAULTS, NETWORK_LOSS):
            return []
        sick = self._action.node if self._action and self._fault in STORAGE_LOSS else ""
        shared = {fs.mount for fs in self._setting.spec.storage.filesystems if fs.is_shared}
        unmounted = [
            f"{node.name}: {node.unknown(Aspect.HOST) or f'filesystem {mount} is not mounted'}"
            for node in snapshots[-1].nodes
            if node.is_quorate and node.name not in (sick, *self.down)
            for mount in sorted(shared)
            if snapshots[0].node(node.name).has_mounted(mount) and not node.has_mounted(mount)
        ]
        return [*storage_problems(snapshots[-1], sick), *unmounted]


def affected(spec: ClusterSpec, action: Action, places: Mapping[str, str]) -> list[str]:
    """Return the VMs that must leave the node that ``action`` hits.

    If the fault is the loss of a single disk, only the VMs that use that disk must leave.
    """
    vms = [vm for vm, host in places.items() if host == action.node and vm not in spec.pins]
    if action.fault != "vm_disk_loss":
        return vms
    lost = block_disks(spec, str(action.arguments["vm"]))[:1]
    return [vm for vm in vms if any(disks in lost for disks in block_disks(spec, vm))]


def not_joined(setting: Setting, snapshot: Snapshot) -> list[str]:
    """Return a message for each node that is not a full member of one quorate cluster."""
    problems = [f"{node.name} does not respond" for node in snapshot.nodes if not node.answered]
    everybody = tuple(sorted(setting.names))
    for node in (node for node in snapshot.nodes if node.answered):
        if isinstance(view := node.membership, Unknown):
            problems.append(f"{node.name}: {node.unknown(Aspect.MEMBERSHIP)}")
        elif tuple(sorted(view.members)) != everybody or not view.quorate:
            members = ", ".join(view.members) or "nobody"
            problems.append(
                f"{node.name} sees {members}{'' if view.quorate else ', without quorum'}"
            )
        if isinstance(node.crm, Unknown):
            problems.append(f"{node.name}: {node.unknown(Aspect.CRM)}")
        elif not node.crm.running:
            problems.append(f"{node.name}: Pacemaker is not running")
        elif away := [name for name in everybody if name not in node.crm.online]:
            problems.append(f"{node.name}: not online in Pacemaker: {', '.join(away)}")
    return problems


def not_whole(setting: Setting, snapshot: Snapshot) -> list[str]:
    """Return the problems of membership, storage and VMs; empty if the cluster has recovered."""
    problems = [*not_joined(setting, snapshot), *storage_problems(snapshot)]
    for vm in setting.terms.vms:
        hosts = guests.copies(snapshot, vm)
        if len(hosts) > 1:
            problems.append(f"{vm} runs on {', '.join(hosts)}")
        elif why := guests.absence(snapshot, vm):
            problems.append(why)
    return problems


def still_running(setting: Setting, snapshot: Snapshot) -> str:
    """Return a message that lists the VMs, addresses and storage still active; empty if none.

    With fencing disabled no storage may be in use, since nothing would stop two hosts from writing
    to it. A node that cannot be checked therefore counts as active.
    """
    mounts = {filesystem.mount for filesystem in setting.spec.storage.filesystems}
    problems = []
    for node in snapshot.nodes:
        if not node.answered:
            problems.append(f"{node.name} does not respond")
            continue
        if why := node.unknown(*_SHOW_ACTIVITY):
            problems.append(f"{node.name}: {why}")
            continue
        host, lockspaces = node.require(Host), node.require(Storage).lockspaces
        runs = [vm for vm in setting.terms.vms if node.name in guests.copies(snapshot, vm)]
        held = [address for address in setting.terms.addresses if address in host.addresses]
        used = [*runs, *held, *sorted(mounts & set(host.mounts)), *lockspaces]
        if used:
            problems.append(f"{node.name} still has {', '.join(used)}")
    return "; ".join(problems)


def where(setting: Setting, snapshot: Snapshot) -> dict[str, str]:
    """Return VM or address -> its node, for the active ones; several nodes are joined by "and"."""
    hosts = {vm: guests.running(snapshot, vm) for vm in setting.terms.vms}
    holders = {address: snapshot.holders(address) for address in setting.terms.addresses}
    return {name: BOTH.join(nodes) for name, nodes in {**hosts, **holders}.items() if nodes}


def step_text(step: DrillStep) -> str:
    """Return the description of a step that injects no fault."""
    if step.heal:
        return "remove all faults"
    return "wait for the nodes to heal themselves" if step.leave else "observe only"
