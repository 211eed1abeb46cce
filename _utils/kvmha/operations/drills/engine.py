"""The drill engine: it injects faults through a backend, checks the cluster, and heals it.

One loop takes a snapshot every few seconds, checks it against the invariants, and compares it with
the predicted outcomes. Healing (removing all faults) follows however the drill ends: normally, or
by a broken invariant, an error or a signal. If this process dies, the nodes' dead-man timers heal.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from kvmha.core.errors import KvmhaError
from kvmha.model.drills import ARRAY_HANG, EVERYWHERE, NETWORK_LOSS, DrillStep
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.facts.timeline import Sample
from kvmha.operations.drills import actions, expectations, fast_failover, invariants, timing
from kvmha.operations.drills.actions import Action, Standing
from kvmha.operations.drills.backend import Backend, NoAnswer
from kvmha.operations.drills.expectations import Expectations, Setting
from kvmha.operations.drills.outcome import outcome_text
from kvmha.operations.drills.record import (
    BROKEN,
    NOT_PREDICTED,
    Absence,
    DrillRecord,
    StepRecord,
    Takeover,
)
from kvmha.stack.corosync import quorum
from kvmha.stack.corosync.quorum import Outcome

_RESERVE = 60.0  # seconds added to a step's timeout before the dead-man timers heal
_LEAD = 20.0  # seconds in which every node gets an order and prepares its fault
_REMINDER = 30.0  # seconds between two lines about what a step still waits for


class _InvariantBroken(Exception):
    """An invariant does not hold."""


class Run:
    """One run of a drill. ``run`` returns its record, and always removes the faults at the end."""

    def __init__(self, setting: Setting, backend: Backend, record: DrillRecord) -> None:
        self.setting = setting
        self.backend = backend
        self.record = record
        self.snapshots: list[Snapshot] = []
        self.standing = Standing()
        self._places: dict[str, str] = {}
        self._faults: list[Action] = []  # those that have not been healed
        self._step_began = 0  # index of a snapshot
        self._began = backend.clock()

    def run(self) -> DrillRecord:
        """Run all steps, remove the faults, and return the record. Raises only for a bug in kvmha.

        A broken invariant, an error of the backend and a signal (KeyboardInterrupt) end the steps
        and are reported in the record.
        """
        self.record = replace(self.record, verdict="interrupted", invariants=invariants.NAMES)
        try:
            self._prepare()
            for step in self.setting.drill.steps:
                self._run_step(step)
            self._set_verdict("passed")
        except _InvariantBroken:
            self._set_verdict("broken")
        except KeyboardInterrupt:
            self._add_problem("interrupted by a signal")
        except KvmhaError as error:
            self._add_problem(str(error))
            self._set_verdict("failed")
        except Exception as error:
            self._add_problem(f"{type(error).__name__}: {error}")
            raise
        finally:
            self._heal()
        return self.record

    # --- before ----------------------------------------------------------------------------

    def _prepare(self) -> None:
        self.backend.keep(self.record)
        self._arm(self.setting.timing.stop)
        if self.setting.fencing:
            return
        limits = self.setting.timing
        self.backend.say("stopping all resources, then disabling fencing until the drill ends")
        self._fail_if(self.backend.stop_all(limits.stop + _RESERVE))
        missing = self._watch(
            lambda: expectations.still_running(self.setting, self.snapshots[-1]), limits.stop
        )
        if missing:
            raise KvmhaError(f"fencing was not disabled: {missing}", hint="no fault was injected")
        self._fail_if(self.backend.fencing_off(limits.step + _RESERVE))

    def _arm(self, seconds: float) -> None:
        """Set the nodes' dead-man timers to ``seconds`` plus a reserve."""
        problems = self.backend.arm(seconds + _RESERVE)
        lost = {*self.standing.lost, *self._silent_nodes()}
        failures = [f"{node}: {why}" for node, why in problems.items() if node not in lost]
        if failures:
            hint = "faults require a timer on every node"
            raise KvmhaError(f"no dead-man timer: {'; '.join(failures)}", hint=hint)

    # --- steps -----------------------------------------------------------------------------

    def _run_step(self, step: DrillStep) -> None:
        before = self._last_snapshot()
        action = actions.resolve(step, self.setting.spec, before) if step.fault else None
        healed = tuple(self._faults) if step.heal or step.leave else ()
        limit = self.setting.timing.limit(step, action, healed)
        action_text = action.text() if action else expectations.step_text(step)
        self.backend.say(f"{step.name}: {action_text}")
        self._arm(0.0 if step.leave else limit)
        began = self._elapsed()  # a wait for the timers is no time for the fault to take effect
        action, predicted = self._apply(step, action)
        if action and action.fault == NETWORK_LOSS:
            began = self._elapsed()  # the nodes have waited for each other
        for outcome in predicted:
            self.backend.say(f"  predicted: {outcome_text(outcome)}")
        if action:
            self.backend.say(f"  watching the cluster's reaction (up to {limit:.0f} s)")
        first = len(self.snapshots) - 1
        earlier, self._step_began = self.snapshots[self._step_began : first], first
        expected = Expectations(
            self.setting, predicted, action, self._places, healed, earlier=earlier
        )

        def missing() -> str:
            difference = expected.missing(self.snapshots[first:], self._elapsed() - began)
            faults = self.backend.in_force() if step.leave else ()
            return "; ".join(filter(None, [difference, *faults]))

        verdict: expectations.Verdict = (BROKEN, ("the step did not finish",))
        takeover = None
        try:
            limit += _RESERVE if step.leave else 0.0
            remaining = self._watch(missing, limit, lambda: bool(expected.failures))
            verdict = expected.verdict(remaining, self.snapshots[-1])
            if action and step.fast_failover:
                verdict, takeover = self._judge_takeover(action, verdict)
            self._update_baseline(expected.down)
        finally:
            if self.record.breaches:
                verdict = BROKEN, tuple(breach.evidence for breach in self.record.breaches)
            self._record_step(step, action_text, began, predicted, verdict, takeover=takeover)
            self.backend.say(f"  {verdict[0]}: {'; '.join(verdict[1])}")

    def _judge_takeover(
        self, action: Action, verdict: expectations.Verdict
    ) -> tuple[expectations.Verdict, Takeover | None]:
        """Return ``verdict`` with the requirements of a fast failover, and the measurement."""
        vms = expectations.affected(self.setting.spec, action, self._places)
        try:
            takeover = self.backend.takeover(action.node, vms)
        except KvmhaError as error:
            return (NOT_PREDICTED, (*verdict[1], str(error))), None
        unmet = fast_failover.unmet(takeover)
        reasons = (*verdict[1], takeover.text(), *unmet)
        return (NOT_PREDICTED if unmet else verdict[0], reasons), takeover

    def _apply(
        self, step: DrillStep, action: Action | None
    ) -> tuple[Action | None, tuple[Outcome, ...]]:
        """Inject or heal the step's faults; return the actual action and predicted outcomes."""
        rules = self.setting.rules
        if action:
            action = self._inject(action)
            self._faults.append(action)
            self.standing, predicted = actions.following(rules, self.standing, action)
            return action, predicted
        if step.heal:
            problems = [f"{node}: {why}" for node, why in self.backend.heal().items()]
            for problem in problems:  # a node that starts just now has nothing left to heal
                self.backend.say(f"  {problem}")
        if step.heal or step.leave:
            self.standing, self._faults = Standing(), []
        return action, actions.outcomes(rules, self.standing)

    def _inject(self, action: Action) -> Action:
        """Inject the fault of ``action``; raise KvmhaError if that fails.

        If the fault can take the node down, a missing response is accepted, and the node is then
        expected to be lost.
        """
        if action.fault in EVERYWHERE:
            self._inject_everywhere(action.fault)
            return action
        may_end = action.effect in (actions.LOST, actions.MAYBE)
        try:
            why = self.backend.inject(action.node, action.fault, action.arguments, may_end=may_end)
        except NoAnswer as error:
            if may_end:
                return replace(action, answered=False)
            why = str(error)
        self._fail_if(f"{action.text()}: {why}" if why else "")
        return action

    def _inject_everywhere(self, fault: str) -> None:
        """Inject ``fault`` on all nodes; if one is late, raise KvmhaError, which ends the drill.

        The fault must reach all nodes at about the same time. If one node could still reach the
        disks after the storage timeout, it could have the other nodes fenced. A node that loses the
        network some seconds before the others is fenced itself, so they agree on a moment.
        """
        limits = self.setting.timing
        seconds = limits.storage_loss / 2 if fault == ARRAY_HANG else limits.join
        lead = 0.0 if fault == ARRAY_HANG else _LEAD
        if problems := self.backend.inject_everywhere(EVERYWHERE[fault], seconds, lead):
            reasons = "; ".join(f"{node}: {why}" for node, why in problems.items())
            raise KvmhaError(
                f"{fault} did not reach all nodes within {seconds:.0f} s: {reasons}",
                hint="the fault is undone; run the drill again when all nodes respond promptly",
            )

    def _update_baseline(self, down: set[str]) -> None:
        """Drop the faults of rebooted nodes, and make the last snapshot the new baseline."""
        snapshot = self.snapshots[-1]
        back = {name for name in down if snapshot.node(name).answered}
        self.standing = Standing(
            cuts=tuple(cut for cut in self.standing.cuts if cut[0] not in back),
            lost=tuple(
                name for name in self.standing.lost if not snapshot.node(name).runs_corosync
            ),
            before=quorum.after(self.setting.rules, self.standing.before, snapshot.partitions),
        )
        hosts = {vm: snapshot.hosts(vm) for vm in self.setting.terms.vms}
        self._places = {vm: nodes[0] for vm, nodes in hosts.items() if nodes}

    # --- observing -------------------------------------------------------------------------

    def _watch(
        self, missing: Callable[[], str], limit: float, has_failed: Callable[[], bool] = bool
    ) -> str:
        """Poll until ``missing()`` returns "" or ``limit`` seconds pass; return its last result.

        Polling also ends as soon as ``has_failed()`` returns True. Raises _InvariantBroken at the
        first snapshot that breaks an invariant.
        """
        began, next_line = self.backend.clock(), _REMINDER
        while True:
            self._require_invariants()
            remaining = missing()
            seconds = self.backend.clock() - began
            if not remaining or has_failed() or seconds >= limit:
                return remaining
            if seconds >= next_line:
                self.backend.say(f"  after {seconds:.0f} s: {remaining}")
                next_line = seconds + _REMINDER
            self.backend.pause(self.setting.timing.interval)

    def _require_invariants(self) -> None:
        if self._observe():
            raise _InvariantBroken

    def _observe(self) -> bool:
        """Take and record a snapshot; return True if it breaks an invariant."""
        # Each look at a disk that hangs leaves a process behind, and these faults may last long.
        disks_hang = any(action.fault in EVERYWHERE for action in self._faults)
        snapshot = self.backend.observe(disks_hang=disks_hang)
        self.snapshots.append(snapshot)
        sample = Sample(round(self._elapsed(), 1), expectations.where(self.setting, snapshot))
        broken = invariants.breaches(
            self.setting.terms, self.snapshots, snapshot.time - self._elapsed()
        )
        known = {(breach.invariant, breach.about) for breach in self.record.breaches}
        new = [breach for breach in broken if (breach.invariant, breach.about) not in known]
        for breach in new:
            self.backend.say(f"BROKEN: {breach.invariant}: {breach.evidence}")
        self.record = replace(
            self.record,
            watched=(*self.record.watched, sample),
            breaches=(*self.record.breaches, *new),
        )
        return bool(broken)

    def _last_snapshot(self) -> Snapshot:
        if not self.snapshots:
            self._require_invariants()
            self._update_baseline(set())
        return self.snapshots[-1]

    def _silent_nodes(self) -> set[str]:
        last = self.snapshots[-1:]
        return {node.name for snapshot in last for node in snapshot.nodes if not node.answered}

    # --- the end ---------------------------------------------------------------------------

    def _heal(self) -> None:
        """Remove all faults, wait for the cluster to recover, and record the final verdict."""
        self.backend.say("healing")
        try:
            problems = self._heal_despite_signal()
        except (Exception, KeyboardInterrupt) as error:
            problems = [
                f"healing aborted: {str(error) or type(error).__name__} (hint: the nodes' "
                "dead-man timers will remove all faults)"
            ]
        for problem in problems:
            self._add_problem(problem)
        verdict = self.record.verdict
        if self.record.breaches:
            verdict = "broken"
        elif verdict == "passed" and (problems or self._has_surprises()):
            verdict = "failed"
        self.record = replace(
            self.record,
            verdict=verdict,
            healed=not problems,
            absences=self._absences(),
            seconds=round(self._elapsed(), 1),
        )
        self.backend.keep(self.record)
        self.backend.say(f"{verdict}; {'NOT healed' if problems else 'healed'}")

    def _heal_despite_signal(self) -> list[str]:
        """Remove the faults from all nodes, and start over if a signal interrupts that.

        One retry is enough, because only the first signal raises KeyboardInterrupt.
        """
        try:
            return self._heal_nodes()
        except KeyboardInterrupt:
            self.backend.say("signal received: the drill ends when healing is complete")
            return self._heal_nodes()

    def _heal_nodes(self) -> list[str]:
        problems = [f"healing {node}: {why}" for node, why in self.backend.heal().items()]
        self._faults = []
        limits = self.setting.timing
        refused = []
        if not self.setting.fencing:
            # With fencing on, whoever has quorum would fence those who have not joined yet.
            self._wait_for(
                lambda: expectations.not_joined(self.setting, self.snapshots[-1]), limits.join
            )
            refused = [*filter(None, [self.backend.resume()])]
        missing = self._wait_for(
            lambda: [
                *expectations.not_whole(self.setting, self.snapshots[-1]),
                *self.backend.in_force(),
            ],
            limits.heal,
        )
        # Once the cluster has recovered, a node that did not respond at first is no problem.
        return [*problems, *refused, *missing] if missing else [*refused, *self._forget_failures()]

    def _forget_failures(self) -> list[str]:
        """Clean up all failed actions in Pacemaker; there were none before the drill."""
        failed = self.snapshots[-1].failed
        if not failed:
            return []
        self.backend.say(f"  cleaning up the failures of {', '.join(failed)}")
        why = self.backend.forget(failed)
        return [f"cannot clean up failed actions: {why}"] if why else []

    def _wait_for(self, missing: Callable[[], list[str]], limit: float) -> list[str]:
        """Poll until ``missing`` returns nothing or ``limit`` seconds pass; return its last result.

        Broken invariants are recorded, but do not end the wait. The result is printed whenever it
        changes, since the user may be able to help.
        """
        began, reported = self.backend.clock(), [""]
        while True:
            self._observe()
            problems = missing()
            if not problems or self.backend.clock() - began >= limit:
                return problems
            if problems != reported:
                self.backend.say(f"  not recovered yet: {'; '.join(problems)}")
                reported = problems
            self.backend.pause(self.setting.timing.interval)

    def _absences(self) -> tuple[Absence, ...]:
        """Return the downtime of each VM and address; none if the drill stopped all resources."""
        if not self.setting.fencing:
            return ()
        names = (*self.setting.terms.vms, *self.setting.terms.addresses)
        worst = timing.worst_of(self.setting.spec, self.setting.drill)
        return tuple(timing.absences(self.record.watched, worst, names))

    def _has_surprises(self) -> bool:
        return any(step.verdict == NOT_PREDICTED for step in self.record.steps)

    # --- the record ------------------------------------------------------------------------

    def _record_step(
        self,
        step: DrillStep,
        action_text: str,
        began: float,
        predicted: tuple[Outcome, ...],
        verdict: expectations.Verdict,
        *,
        takeover: Takeover | None,
    ) -> None:
        step_record = StepRecord(
            name=step.name,
            action=action_text,
            at=round(began, 1),
            seconds=round(self._elapsed() - began, 1),
            snapshot=self.snapshots[-1],
            cuts=self.standing.cuts,
            predicted=predicted,
            verdict=verdict[0],
            why=verdict[1],
            takeover=takeover,
        )
        steps = (*self.record.steps, step_record)
        self.record = replace(self.record, steps=steps, seconds=round(self._elapsed(), 1))
        self.backend.keep(self.record)

    def _set_verdict(self, verdict: str) -> None:
        self.record = replace(self.record, verdict=verdict)

    def _add_problem(self, text: str) -> None:
        self.backend.say(f"  {text}")
        self.record = replace(self.record, problems=(*self.record.problems, text))

    def _fail_if(self, problem: str) -> None:
        if problem:
            raise KvmhaError(problem)

    def _elapsed(self) -> float:
        return self.backend.clock() - self._began
