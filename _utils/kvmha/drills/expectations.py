"""What a step waits for: the cluster as it was predicted, its VMs where they belong."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from kvmha.drills import invariants, quorum, timing
from kvmha.drills.actions import CUTS, LOST, NOTHING, Action
from kvmha.drills.outcome import (
    down_in,
    is_forming,
    matching,
    mismatch,
    outcome_text,
    place_problems,
    storage_problems,
)
from kvmha.drills.record import AS_PREDICTED, NOT_PREDICTED, Outcome
from kvmha.drills.schema import Drill, Step
from kvmha.health.snapshot import EVERYTHING, Snapshot
from kvmha.health.timeline import BOTH
from kvmha.schema.cluster import ClusterSpec

Verdict = tuple[str, tuple[str, ...]]

# What of a snapshot tells that nothing runs; others fail once storage is gone, as they should.
_TELLING = (EVERYTHING, "libvirt", "addresses", "mounts", "lockspaces")


@dataclass(frozen=True)
class Setting:
    """A drill and the cluster it is run on, with what follows from both."""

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
        """Tell whether nodes are fenced while it lasts; else nothing runs."""
        return self.drill.fencing == "on"


class Expectations:
    """The outcomes of one step, compared with one snapshot after the other."""

    def __init__(
        self,
        setting: Setting,
        outcomes: tuple[Outcome, ...],
        action: Action | None,
        places: dict[str, str],
    ) -> None:
        self.outcomes = outcomes
        self.observations = self.matched = self.forming = self.streak = 0
        self.down: set[str] = set()
        self._setting, self._action, self._places = setting, action, places
        self._away: list[str] = []

    def missing(self, snapshots: Sequence[Snapshot], elapsed: float) -> str:
        """Return what keeps the cluster from standing as predicted; empty when it does.

        ``snapshots`` begin with the one before the step, ``elapsed`` are the seconds since it.
        What follows of a fault needs time to show; then the cluster has to stand in some
        snapshots in a row.
        """
        limits, snapshot = self._setting.timing, snapshots[-1]
        self.down = down_in(snapshots, self._setting.names)
        if self._action and elapsed < self._patience(self._action):
            return "the fault has not had time to take effect"
        self.observations += 1
        # Without a fault nobody is to be fenced; who was away may well have come back.
        down = self.down if self._action else None
        matches = matching(self.outcomes, snapshot, down)
        self.matched += bool(matches)
        self.forming += is_forming(self.outcomes, snapshot)
        problems = [] if matches else [f"observed: {mismatch(snapshot, self.down)}"]
        problems += self._unserved(snapshot)
        self._away = [] if problems else self._not_back(snapshot)
        problems += [f"{name} has not come back" for name in self._away]
        self.streak = 0 if problems else self.streak + 1
        required = limits.steady if self._action else 1
        if self.streak >= required:
            return ""
        return "; ".join(problems) or f"stable for {self.streak} of {required} checks"

    def verdict(self, missing: str, snapshot: Snapshot) -> Verdict:
        """Return the verdict and why, when the wait ended with ``missing``.

        Nodes that were fenced are waited for; that they stay off is no fault of the cluster's.
        A membership that is not transitive may never come to rest: then it suffices that an
        outcome was seen, or that corosync was between outcomes for most of the time, and that
        nothing but the membership is amiss.
        """
        if not missing or self._away:
            return AS_PREDICTED, tuple(filter(None, (mismatch(snapshot, self.down), missing)))
        is_partial_cut = len(self.outcomes) > 1 and self._action and self._action.cuts
        is_restless = self.matched or 2 * self.forming > self.observations
        if is_partial_cut and is_restless and not self._unserved(snapshot):
            message = (
                f"the membership keeps re-forming: of {self.observations} checks, {self.matched} "
                f"showed a predicted outcome and {self.forming} a change from one to another"
            )
            return AS_PREDICTED, (message,)
        predicted = " or ".join(map(outcome_text, self.outcomes))
        return NOT_PREDICTED, (missing, f"predicted: {predicted}")

    def _patience(self, action: Action) -> float:
        """Return the seconds after which a fault has shown, if it does.

        Members are missed soon. Disks and daemons are missed by monitors; a VM that is killed or
        moved is seen itself.
        """
        limits = self._setting.timing
        soon = action.effect in (CUTS, LOST) or (action.moves and action.effect == NOTHING)
        return limits.settle if soon else limits.monitor

    def _not_back(self, snapshot: Snapshot) -> list[str]:
        """Return the nodes that ended and should start anew; one without power does not."""
        if self._action is None or self._action.fault == "power_off":
            return []
        return [name for name in sorted(self.down) if not snapshot.node(name).answered]

    def _unserved(self, snapshot: Snapshot) -> list[str]:
        """Return in sentences which VMs are not where they should be, and which storage stands."""
        if not self._setting.fencing:
            return []
        vms, action = self._setting.terms.vms, self._action
        moves = action is None or action.moves
        problems = place_problems(snapshot, vms, self._places, moves=moves)
        if action and action.fault == "migrate":
            vm = str(action.arguments["vm"])
            if snapshot.hosts(vm) != (action.node,):
                hosts = ", ".join(snapshot.hosts(vm)) or "nowhere"
                problems.append(f"{vm} is on {hosts}, not on {action.node}")
        lost_disks = action.node if action and action.fault == "san_loss" else ""
        return [*problems, *storage_problems(snapshot, lost_disks)]


def not_joined(setting: Setting, snapshot: Snapshot) -> list[str]:
    """Return in sentences which nodes are not together; empty when all are."""
    problems = [f"{node.name} does not respond" for node in snapshot.nodes if not node.answered]
    everybody = tuple(sorted(setting.names))
    for node in snapshot.nodes:
        if node.answered and (tuple(sorted(node.members)) != everybody or not node.quorate):
            members = ", ".join(node.members) or "nobody"
            problems.append(
                f"{node.name} sees {members}{'' if node.quorate else ', without quorum'}"
            )
        away = [name for name in everybody if node.pacemaker and name not in node.online]
        if node.answered and not node.pacemaker:
            problems.append(f"{node.name}: Pacemaker is not running")
        elif node.answered and away:
            problems.append(f"{node.name}: not online in Pacemaker: {', '.join(away)}")
    return problems


def not_whole(setting: Setting, snapshot: Snapshot) -> list[str]:
    """Return in sentences what keeps the cluster from being whole; empty when it is."""
    problems = [*not_joined(setting, snapshot), *storage_problems(snapshot)]
    for vm in setting.terms.vms:
        if len(snapshot.hosts(vm)) != 1:
            problems.append(
                f"{vm} runs on {', '.join(snapshot.hosts(vm)) or 'no node that responds'}"
            )
    return problems


def still_running(setting: Setting, snapshot: Snapshot) -> str:
    """Return what still runs or is mounted somewhere; empty when nothing is.

    While nobody is fenced no storage may be in use: nothing would keep two hosts apart on it. So
    what could not be seen counts as running.
    """
    mounts = {filesystem.mount for filesystem in setting.spec.storage.filesystems}
    problems = []
    for node in snapshot.nodes:
        if not node.answered:
            problems.append(f"{node.name} does not respond")
        blind = [(part, why) for part, why in node.errors.items() if part in _TELLING]
        problems += [f"{node.name}: {part}: {why}" for part, why in blind]
        runs = [vm for vm in setting.terms.vms if node.domains.get(vm) in ("running", "paused")]
        held = [address for address in setting.terms.addresses if address in node.addresses]
        used = [*runs, *held, *sorted(mounts & set(node.mounts)), *node.lockspaces]
        if used:
            problems.append(f"{node.name} still has {', '.join(used)}")
    return "; ".join(problems)


def where(setting: Setting, snapshot: Snapshot) -> dict[str, str]:
    """Return each VM and address that is somewhere, with its node, or all of them: a mistake."""
    hosts = {vm: snapshot.hosts(vm) for vm in setting.terms.vms}
    holders = {address: snapshot.holders(address) for address in setting.terms.addresses}
    return {name: BOTH.join(nodes) for name, nodes in {**hosts, **holders}.items() if nodes}


def step_text(step: Step) -> str:
    """Return what a step without a fault does."""
    if step.heal:
        return "remove all faults"
    return "wait for the nodes to heal themselves" if step.leave else "observe only"
