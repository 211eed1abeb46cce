"""The job runner, which previews or performs the steps that a job has planned. See ADR 48."""

from __future__ import annotations

import shlex
from collections.abc import Callable, Collection, Iterable, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from functools import partial
from typing import Any

from kvmha.core.allowance import Allowance, AllowanceLike, narrowest, permission
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.names import confirmation, names_in
from kvmha.core.plan import Disruption, Plan
from kvmha.jobs import attendant, incidents, lock, progress
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job
from kvmha.jobs.salt_adapter import commands
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.modules import refuse_unconfirmed
from kvmha.jobs.window import next_start
from kvmha.observing.facts.aspects import BASIC, USUAL, Aspect


@immutable
class JobStep:
    """One step of a job: its ``plan`` for the preview, and the function ``act`` that applies it.

    ``act`` returns the changes to report, or None if they are the planned ones. It also runs if
    ``plan`` is empty, to finish an interrupted run. ``title`` is the progress line. The health
    check ``gate`` must pass before the next step. ``if_failed`` describes the state after a
    failure.
    """

    plan: Plan
    act: Callable[[], Plan | None]
    title: str = ""
    gate: str = ""
    if_failed: str = ""

    @classmethod
    def wait_for(cls, gate: str) -> JobStep:
        """Return a step that only waits until the health check ``gate`` passes."""
        return cls(Plan(), lambda: None, gate=gate)


@immutable
class Work:
    """The ordered steps of a job. If there are none, ``notes`` explain why nothing is needed.

    The user must type ``confirm``, if any, to cause ``effect`` ("stops db1").
    A job that needs ``allow`` as well has a ``command``: its runner function and arguments.
    ``backup`` saves the configuration before the first step. ``notes`` and ``proceed`` end the
    preview, ``closing`` the result. ``seconds`` is the longest that the work may take, for a
    maintenance window. ``named`` are the VMs that the user has named, in a job without a focus.
    """

    steps: Sequence[JobStep] = ()
    confirm: str = ""
    effect: str = ""
    command: Sequence[str] = ()
    backup: Callable[[Master], Plan] | None = None
    notes: Sequence[str] = ()
    proceed: str = ""
    closing: Callable[[], Iterable[str]] = tuple
    seconds: float = 0.0
    named: Sequence[str] = ()


def run(
    master: Master,
    title: str,
    plan: Callable[[Job], Work],
    *,
    confirm: str,
    test: bool,
    allow: AllowanceLike | None = None,
    node: str = "",
    window: str = "",
    needs: Collection[Aspect] = USUAL,
    focus: Focus | None = None,
) -> dict[str, Any]:
    """Run a job: call ``plan``, and return a preview (``test``) or the result of its steps.

    ``title`` names the job to others that find the cluster locked, and ``node`` is an argument that
    must be a node. Without ``allow``, the confirmation permits all. The waits for ``window`` and
    for the user's answer hold no lock; after each, the work is planned and checked again. See
    ``Job`` for ``needs`` and ``focus``.
    """
    again = partial(run, master, title, plan, test=False, node=node, needs=needs, focus=focus)
    user, out = attendant.current(), master.run.out
    with commands.checking():
        only_looks = test or bool(window)
        job = Job.begin(master, title, test=only_looks, node=node, needs=needs, focus=focus)
        work = plan(job)
    if not work.steps:  # an earlier run, which this one has waited for, may have had incidents
        return Plan(notes=(*incidents.sentences(master), *work.notes)).to_dict()
    start = next_start(window, datetime.fromtimestamp(master.world.now()), work.seconds)
    when = [f"begins at {start:%Y-%m-%d %H:%M}, by the master's clock"] if window else []
    todo = preview(work.steps).noted(*work.notes, *when)
    user.refuse_unseen(_effects(todo))
    asks = user.can_be_asked and not (test or confirm)
    if work.command and allow is not None:
        if asks and work.confirm and not allow:  # the answer gives the permission, too
            allow = Allowance.covering(todo.changes)
        job.command = command_line(*work.command, f"confirm={work.confirm}")
        _permit(job, todo, allow, test=test)
    elif allow and is_permitted(todo, allow):
        work = replace(work, confirm=work.confirm if confirm else "")
    if test:
        how = f"add confirm={confirmation(work.confirm)}" if work.confirm else "leave out test=True"
        return todo.noted(work.proceed or f"to proceed, {how}").to_dict()
    if work.confirm and asks:
        lock.release()
        text = f"{todo.text()}\nThis {work.effect}."
        user.ask(text, _effects(todo), todo.disruption, work.confirm)
        master.run.out = out
        return again(confirm=work.confirm, allow=allow, window=window)
    if user.confirms and not confirm:
        confirm = _confirmation_for_yes(work, focus)
    if work.confirm:
        refuse_unconfirmed(confirm, work.confirm, work.effect)
    if window:
        master.progress(f"{title} {when[0]}")
        with progress.awaiting(None):
            master.world.pause(max(start.timestamp() - master.world.now(), 0))
        return again(confirm=confirm, allow=allow)
    if focus and not all(
        job.snapshot.node(it).answered for it in job.hosts({*todo.interrupted} - {*focus.vms})
    ):
        job.look(needs)  # power cuts are counted from a host's first answer
    gaps = work.backup(master) if work.backup else Plan()
    try:
        with incidents.told_with_errors(master):
            done = perform(job, work.steps)
    except Refused:
        raise
    except KvmhaError as error:
        advice = "See salt-run kvmha.status, and repeat the command to continue."
        raise KvmhaError(f"{error}\n{advice}") from None
    closing = tuple(work.closing())  # first, since it may look at the nodes again
    notes = (*gaps.notes, *done.notes, *incidents.sentences(master), *closing)
    return replace(done, base=todo.base, notes=notes, impact=()).to_dict()


def preview(steps: Sequence[JobStep]) -> Plan:
    """Return the plan of all ``steps``."""
    base = "+".join(step.plan.base for step in steps if step.plan.base)
    return replace(Plan.joined(step.plan for step in steps), base=base)


def _confirmation_for_yes(work: Work, focus: Focus | None) -> str:
    """Return the ``confirm`` value implied by ``--yes``; empty if unnamed VMs are affected."""
    named = focus.vms if focus else work.named
    return "" if named and {*names_in(work.confirm)} - {*named} else work.confirm


def _effects(todo: Plan) -> list[str]:
    return [*(change.text() for change in todo.changes), *todo.impact]


def perform(job: Job, steps: Iterable[JobStep]) -> Plan:
    """Run each step and its health check, and return the changes. Stops at the first error."""
    commands.acts()
    done = []
    for step in steps:
        if step.title:
            job.master.progress(step.title)
        try:
            result = step.act()
            if step.gate:
                job.wait(step.gate)
        except KvmhaError as error:
            if step.plan.interrupted:
                with suppress(KvmhaError):
                    job.look(BASIC)  # for what has happened to its VMs
            if not step.if_failed:
                raise
            raise KvmhaError(f"{error}\n{step.if_failed}") from None
        done.append(Plan(step.plan.changes) if result is None else result)
    return in_sequence(done)


def in_sequence(results: Sequence[Plan]) -> Plan:
    """Merge consecutive ``results``; a VM that moved repeatedly keeps its first and last host."""
    whole, first = Plan.joined(results), Plan.joined(reversed(results)).placement
    placement = {name: (first[name][0], after) for name, (_, after) in whole.placement.items()}
    return replace(whole, placement=placement)


def command_line(function: str, *arguments: str) -> str:
    """Return the ``salt-run`` command line for the runner function ``function``."""
    return shlex.join(["salt-run", f"kvmha.{function}", *arguments])


def is_permitted(todo: Plan, allow: AllowanceLike) -> bool:
    """Return True if the command's ``allow`` makes ``confirm`` unnecessary for the plan ``todo``.

    Raises Refused if ``todo`` is more disruptive than ``allow``. The pillar's ``allow`` does not
    count, and a loss of data always needs ``confirm``.
    """
    allowed = Allowance(Disruption.RELOAD) | Allowance.from_pillar(allow)
    if above := Plan(tuple(change for change in todo.changes if not allowed.covers(change))):
        needed = narrowest([it for it in todo.changes if it.disruption > Disruption.RELOAD])
        hint = f"repeat the command with allow={shlex.quote(needed)}"
        raise Refused(f"{above.text()}\nrefused, because this needs permission", hint=hint)
    return Disruption.RELOAD < todo.disruption < Disruption.DATA_LOSS


def _permit(job: Job, todo: Plan, allow: AllowanceLike, *, test: bool) -> None:
    """Raise Refused unless ``todo`` is allowed; limit the rest of the job to its disruption."""
    allowed = job.allowance(allow)
    if test and (above := [change for change in todo.changes if not allowed.covers(change)]):
        text = f"{todo.text()}\nrefused, because this needs permission"
        raise Refused(text, hint=permission(above, job.command))
    todo.refuse_above(allowed, job.command)
    job.allowed = allowed.limited_to(todo.changes)
