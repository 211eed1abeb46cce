"""The one way to change a running cluster. See docs/adr/0060-one-transition.md."""

from __future__ import annotations

import copy
import time
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from kvmha.core.errors import KvmhaError, Refused, TimedOut
from kvmha.core.names import vm_name_of
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.core.xml_text import text_of
from kvmha.stack.pacemaker import format_crm_simulate as crm_simulate
from kvmha.stack.pacemaker import live_cib, transitions
from kvmha.stack.pacemaker.cib import history
from kvmha.stack.pacemaker.cib.document import parse
from kvmha.stack.resources.transition import outcome, steering
from kvmha.stack.resources.transition.migrations import ahead_of, describe, progress
from kvmha.stack.resources.transition.proposal import (
    HARMLESS,
    Approval,
    Edit,
    Places,
    Proposal,
    no_worse_than,
)
from kvmha.stack.resources.transition.simulation import propose, simulate

# Each lost try means that another's change went in, so somebody always gets on, and a pause
# would only leave the field to the others. Many nodes at once lose to each other as often as
# there are nodes. Next to another applier and a tool that writes without a break (a change in
# 75 ms) nine tries in ten are lost, each in a fifth of a second: this many give one failure
# in 30 000.
TRIES = 100
BUSY_SECONDS = 600.0  # that a wait may last beyond the timeouts of the actions that it is for
_CLEANUP_SECONDS = 120
_ELECTION = "Pacemaker is electing a DC"


def transition(
    runner: Runner,
    edit: Edit,
    approved: Approval = HARMLESS,
    tell: Callable[[str], None] = lambda _: None,
    *,
    meanwhile: Callable[[], None] = lambda: None,
    afterwards: Callable[[], None] = lambda: None,
    only_moves: bool = False,
) -> Plan:
    """Wait for what is under way, simulate ``edit``, write it if ``approved``, and wait again.

    Returns what happened: see ``outcome.of``. VMs that the edit bans from their host migrate before
    it is written, and if one fails to, it is not written. ``tell`` gets progress lines.
    ``meanwhile`` is called before the second wait, and ``afterwards`` while the VMs are still held
    on their targets. With ``only_moves``, there is no second wait unless a VM or an address moves.
    """
    run = _Run(runner, tell)
    try:
        run.write(edit, approved)
        if only_moves and not run.proposal.moves:
            return run.proposal.plan
        if not run.failures:
            meanwhile()
            run.follow(run.resources)
        done = outcome.of(run.proposal, run.first, run.last, run.places, run.failures)
        afterwards()
    except KvmhaError:
        with suppress(KvmhaError):
            run.tidy_up()
        raise
    run.tidy_up()
    return done


def plain(
    runner: Runner,
    title: str,
    change: Callable[[Any], object],
    *subjects: str,
    is_task: bool = False,
) -> Edit:
    """Return the edit that ``change`` makes to the CIB's root, with ``title`` as its plan.

    Its price is the VMs that it disturbs; their addresses follow them. One that ``is_task`` runs
    beside other jobs, and leaves their targets alone.
    """

    def edit(base: str) -> Proposal:
        proposal = propose(runner, base, change, only=subjects if is_task else ())
        vms = {name: item for name, item in proposal.services.items() if item.is_machine}
        proposal = replace(proposal, services=vms, subjects=subjects)
        return proposal.priced([Change(Action.RUN, "cib:edit", None, title)])

    return edit


@dataclass
class _Run:
    """``proposal`` is the approved one, made from the CIB ``first``; ``last`` is the latest CIB."""

    runner: Runner
    tell: Callable[[str], None]
    proposal: Proposal = field(default_factory=lambda: Proposal(""))
    first: Any = None
    last: Any = None
    text: str = ""  # of ``last``
    resources: set[str] = field(default_factory=set)  # that it has set in motion
    places: Places = field(default_factory=dict)
    failures: set[history.FailedMigration] = field(default_factory=set)
    migrations: set[history.Activity] = field(default_factory=set)  # seen, and not seen to end
    told: list[str] = field(default_factory=list)

    def write(self, edit: Edit, approved: Approval) -> None:
        """Write ``edit``, unless a migration that must come first fails."""
        has_migrated = False
        for _ in range(TRIES):
            proposal = self._propose(edit)
            approved(proposal.plan)
            if not has_migrated:
                self.proposal, self.first = proposal, self.last
            ahead = None if has_migrated else ahead_of(self.runner, self.text, proposal)
            if not self._send(ahead or proposal):
                continue
            if not ahead:
                return
            self.follow(ahead.resources)
            if self.failures:
                return
            has_migrated, approved = True, no_worse_than(proposal.plan)
        raise KvmhaError(
            f"the CIB was changed by other clients {TRIES} times during this update",
            hint="find the client: cibadmin --query shows update-origin and update-client",
        )

    def _propose(self, edit: Edit) -> Proposal:
        """Return a proposal from a moment at which nothing is under way that it must not meet."""
        proposal, changes_node = self.proposal, False

        def obstacles() -> list[str]:
            nonlocal proposal, changes_node
            if history.is_electing(self.last):
                return [_ELECTION]
            if lines := self._begun(lambda item: bool(item.target)):
                return lines
            if changes_node and (lines := self._begun(_is_start)):
                return lines
            proposal = edit(self.text)
            changes_node = _differ(self.last, parse(proposal.new), "configuration/nodes")
            # A VM that is still starting would be restarted, where it could migrate a little later.
            moved = {move.resource for move in proposal.moves}
            starting = self._begun(lambda item: item.resource in moved and _is_start(item))
            return self._starts() if changes_node else starting

        try:
            self._wait(lambda: self._told([f"waiting: {line}" for line in obstacles()]))
        except TimedOut as error:
            hint = "repeat the command when that has ended; see salt-run kvmha.status"
            raise TimedOut(f"the CIB was not changed; {error.message}", hint=hint) from None
        return proposal

    def _starts(self) -> list[str]:
        """Return the starts and migrations that have begun or are scheduled.

        Since Pacemaker 2.1.7, a change of a node causes an election. A new DC does not know of a
        start under way, and may begin it on a second node. A stop is only repeated.
        """
        scheduled: Mapping[str, transitions.Transition] = {}
        with suppress(KvmhaError):  # a CIB with faults, which the edit may correct
            scheduled = transitions.scheduled(simulate(self.runner, self.text))
        lines = [it.text(vm_name_of(name)) for name, it in scheduled.items() if not it.is_stop]
        by_now = history.under_way(parse(live_cib.require_cib(self.runner)), time.time())
        return self._begun(_is_start) or lines or [it.text() for it in by_now if _is_start(it)]

    def _send(self, proposal: Proposal) -> bool:
        """Write ``proposal``; return False if the CIB has changed since it was made."""
        root = parse(proposal.new)
        if proposal.moves:
            placed = (
                it for it in proposal.actions if it.target and it.resource in proposal.services
            )
            until = time.time() + steering.seconds(root, proposal.resources)
            steering.keep_targets(root, {item.resource: item.target for item in placed}, until)
        # A cleanup deletes the fail count first, and its second half would make the start fail.
        waiting = set(proposal.retries).difference(self._active()) if proposal.retries else ()
        for resource in waiting:
            steering.keep_stopped(root, resource, time.time() + _CLEANUP_SECONDS)
        if not self._patch(root):
            return False
        self.resources |= proposal.resources
        live_cib.unpin(self.runner, self.last, proposal.resources)
        for resource in proposal.retries:
            live_cib.clear_failures(self.runner, resource)
        for resource in waiting:
            self._amend(partial(steering.let_start, resource=resource))
        return True

    def _active(self) -> Places:
        return crm_simulate.running(simulate(self.runner, self.text).find("cluster_status"))

    def follow(self, resources: Collection[str]) -> None:
        """Wait until nothing is left to do for ``resources``, and note where they are."""

        def left() -> list[str]:
            if self.failures:
                self._end_steering()  # no further migration begins
            new = history.failed_migrations(self.last) - history.failed_migrations(self.first)
            self.failures |= {item for item in new if item.resource in resources}
            if lines := self._begun(lambda item: item.resource in resources):
                return self._told(lines)
            if history.is_electing(self.last):
                return [_ELECTION]
            if unknown := history.unprobed(self.last, self.first).intersection(resources):
                return [f"{vm_name_of(name)} is about to be probed" for name in sorted(unknown)]
            result = simulate(self.runner, self.text)
            self.places = crm_simulate.running(result.find("cluster_status"))
            for item in history.failed_migrations(self.last):  # blocked, it shows on both nodes
                if item.source in self.places.get(item.resource, ()):
                    self.places[item.resource] = (item.source,)
            scheduled = transitions.scheduled(result).items()
            return [item.text(vm_name_of(name)) for name, item in scheduled if name in resources]

        if resources:
            self._wait(left, resources)

    def tidy_up(self) -> None:
        """Delete the targets, and the pins of reported failures unless they prevent a new try."""
        self._end_steering()
        if failed := {item.resource for item in self.failures}:
            try:
                free = propose(self.runner, self.text, partial(history.unpin, resources=failed))
            except Refused:  # a new try, on storage that hangs
                return
            if not free.actions and failed.isdisjoint(it.action.resource for it in free.expected):
                live_cib.unpin(self.runner, self.last, failed)

    def _end_steering(self) -> None:
        """Delete the targets; that of a VM on its way stays, and expires."""

        def forget(root: Any) -> None:
            begun = history.under_way(root, time.time())
            kept = {item.resource for item in begun if item.state == "migrating"}
            if self.proposal.only:
                kept |= set(root.xpath("//rsc_location/@rsc")) - self.resources
            steering.forget(root, kept)

        if self.resources:
            self._amend(forget)

    def _amend(self, change: Callable[[Any], None]) -> None:
        """Change our own constraints."""
        for _ in range(TRIES):
            self._look()
            change(root := copy.deepcopy(self.last))
            if not _differ(self.last, root, "configuration"):
                break
            self._patch(root)

    def _patch(self, root: Any) -> bool:
        is_same = not _differ(self.last, root, "configuration")
        return is_same or live_cib.send(self.runner, self.text, text_of(root))

    def _look(self) -> None:
        self.text = live_cib.require_cib(self.runner)
        self.last = parse(self.text)

    def _begun(self, counts: Callable[[history.Activity], object]) -> list[str]:
        """Describe the actions under way; an election takes them out of the CIB."""
        begun = history.under_way(self.last, time.time())
        gone = self.migrations.difference(begun)
        self.migrations = {item for item in begun if item.state == "migrating"}
        self.migrations |= {item for item in gone if progress(self.runner, item) is not None}
        return [describe(self.runner, item) for item in (*begun, *gone) if counts(item)]

    def _told(self, lines: list[str]) -> list[str]:
        """Tell those of ``lines`` that say something new; return all."""
        for line in lines:
            if not any(earlier.startswith(line) for earlier in self.told):
                self.tell(line)
        self.told = lines
        return lines

    def _wait(self, left: Callable[[], list[str]], resources: Collection[str] = ()) -> None:
        """Read the CIB until nothing is ``left``."""

        def missing() -> str:
            self._look()
            return "; ".join(left())

        if missing():
            busy = {item.resource for item in history.under_way(self.last, time.time())}
            if self.migrations:  # more may be queued
                busy.update(self.last.xpath("//primitive[*/op/@name='migrate_to']/@id"))
            seconds = BUSY_SECONDS + steering.seconds(self.last, {*resources, *busy})
            eventually(missing, timeout=seconds, interval=0.5)


def _is_start(activity: history.Activity) -> bool:
    return activity.state == "starting" or bool(activity.target)


def _differ(old: Any, new: Any, path: str) -> bool:
    return text_of(old.find(path)) != text_of(new.find(path))
