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
from kvmha.core.names import confirmation, is_vm_resource, names_in, vm_name_of
from kvmha.core.plan import Disruption, Plan
from kvmha.jobs import agreed_plan, attendant, busy_vms, incidents, lock, progress, roles
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job
from kvmha.jobs.salt_adapter import commands
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.modules import refuse_unconfirmed
from kvmha.jobs.scope import CLUSTER, Scope
from kvmha.jobs.window import next_start
from kvmha.observing.facts.aspects import BASIC, USUAL, Aspect


@immutable
class JobStep:
    """One step of a job: its ``plan`` for the preview, and the function ``act`` that applies it.

    ``act`` returns the changes to report, or None if they are the planned ones. ``act`` is called
    even if ``plan`` is empty, so that it can finish the work of an interrupted run. ``title`` is
    printed as a progress line. ``gate`` names a health check that must pass before the next step.
    ``if_failed`` is added to the error if the step fails, and describes the resulting state.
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

    * ``confirm``: the text that the user must type to confirm the job; empty if none is needed.
    * ``effect``: the consequence that the user confirms, such as "stops db1".
    * ``command``: the runner function and its arguments. It is set only for a job that needs the
      argument ``allow`` in addition to the confirmation.
    * ``backup``: a function that saves the configuration before the first step.
    * ``notes``: remarks at the end of the preview.
    * ``proceed``: the preview's last note, on how to run the job; empty for the standard text.
    * ``closing``: a function that returns the last notes of the result.
    * ``seconds``: the longest that the work may take, to fit it into a maintenance window.
    * ``named``: the VMs that the user has named, for a job that has no ``Focus`` to list them.
    * ``is_task``: the only step is a task, so the nodes finish the job even if the command ends.
    * ``is_optional``: only a user on a terminal is asked to ``confirm``; others need ``allow``.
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
    is_task: bool = False
    is_optional: bool = False

    def for_user(self, *, is_asked: bool) -> Work:
        """Return the work, without an optional confirmation if nobody ``is_asked``."""
        return replace(self, confirm="") if self.is_optional and not is_asked else self

    @property
    def command_line(self) -> str:
        """The command with the confirmation that it needs."""
        confirmed = [] if self.is_optional else [f"confirm={self.confirm}"]
        return command_line(*self.command, *confirmed)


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
    scope: Scope = CLUSTER,
) -> dict[str, Any]:
    """Run a job: call ``plan`` to get the steps, perform them, and return the result.

    With ``test``, only a preview is returned. ``title`` is shown to other commands that wait for
    the ``scope`` that this job has locked. ``node`` is the host that the command names, and must be
    in the pillar. If ``allow`` is None, the user's confirmation permits any disruption. A job whose
    plan disturbs further VMs locks these too, and plans again.

    Nothing is locked while the job waits for the maintenance window (``window``), for the user's
    answer, or for a task on one of its VMs. After each such wait, the work is planned and checked
    again, unless a quick look after the answer shows no change. See ``Job`` for ``needs`` and
    ``focus``.
    """
    given: dict[str, Any] = {"node": node, "needs": needs, "focus": focus}
    user, out = attendant.current(), master.run.out
    asks = user.answer is not None and not (test or confirm)
    awaited = () if test else busy_vms.awaited(scope)
    with commands.checking():
        job, work, scope = _planned(
            master, title, plan, scope, awaited, test=test or bool(window), **given
        )
        roles.require_scope(master, scope)
    work = work.for_user(is_asked=asks)
    again = partial(run, master, title, plan, test=False, scope=scope, **given)
    if not work.steps:  # an earlier run, which this one has waited for, may have had incidents
        return Plan(notes=(*incidents.sentences(master), *work.notes)).to_dict()
    start = next_start(window, datetime.fromtimestamp(master.world.now()), work.seconds)
    when = [f"begins at {start:%Y-%m-%d %H:%M}, by the master's clock"] if window else []
    todo = preview(work.steps).noted(*work.notes, *when)
    user.refuse_unseen(_effects(todo))
    if work.command and allow is not None:
        if asks and work.confirm and not allow:  # the answer gives the permission, too
            allow = Allowance.covering(todo.changes)
        job.command = work.command_line
        _permit(job, todo, allow, test=test)
    elif allow and is_permitted(todo, allow):
        work = replace(work, confirm=work.confirm if confirm else "")
    if test:
        how = f"add confirm={confirmation(work.confirm)}" if work.confirm else "leave out test=True"
        return todo.noted(work.proceed or f"to proceed, {how}").to_dict()
    if work.confirm and asks:
        confirm = work.confirm
        # It cannot be asked if the command began again after the answer.
        if user.can_be_asked and not _holds_after_answer(job, work, todo, scope, window):
            master.run.out = out
            return again(confirm=confirm, allow=allow, window=window)
    if user.confirms and not confirm:
        confirm = _confirmation_for_yes(work, focus)
    if work.confirm:
        refuse_unconfirmed(confirm, work.confirm, work.effect)
    if window:
        lock.release()
        master.progress(f"{title} {when[0]}")
        with progress.awaiting(None):
            master.world.pause(max(start.timestamp() - master.world.now(), 0))
        plan = partial(_plan_in_window, plan, window, start, work.seconds)
        return run(
            master, title, plan, confirm=confirm, test=False, allow=allow, scope=scope, **given
        )
    if focus and not all(
        job.snapshot.node(it).answered for it in job.hosts({*todo.interrupted} - {*focus.vms})
    ):
        job.look(needs)  # power cuts are counted from a host's first answer
    user.show(todo.text)
    gaps = work.backup(master) if work.backup else Plan()
    try:
        done = _perform_work(job, work, awaited)
    except busy_vms.Freed:
        master.run.out = out
        return again(confirm=confirm, allow=allow)
    closing = tuple(work.closing())  # first, since it may look at the nodes again
    notes = (*gaps.notes, *done.notes, *incidents.sentences(master), *closing)
    return replace(done, base=todo.base, notes=notes, impact=()).to_dict()


def _planned(
    master: Master,
    title: str,
    plan: Callable[[Job], Work],
    scope: Scope,
    awaited: Collection[str],
    *,
    test: bool,
    **given: Any,
) -> tuple[Job, Work, Scope]:
    """Begin the job; return it, its work, and ``scope`` with all VMs that the work disturbs.

    If a task on one of the VMs ``awaited`` is in the way, wait for its end.
    """
    out = master.run.out
    while True:
        job = Job.begin(master, title, test=test, scope=scope, **given)
        try:
            work = plan(job)
        except KvmhaError as error:
            if not busy_vms.wait_after(error, job, awaited):
                raise
            master.run.out = out
            continue
        if scope.is_cluster:
            return job, work, scope
        todo = preview(work.steps)
        moved = (name for name, (old, new) in todo.placement.items() if old and new and old != new)
        disturbed = {*scope.vms, *todo.interrupted, *map(vm_name_of, filter(is_vm_resource, moved))}
        wider = replace(scope, vms=tuple(sorted(disturbed)))
        if test or disturbed == {*scope.vms} or lock.covers(wider):
            return job, work, wider
        scope, master.run.out = wider, out


def _holds_after_answer(job: Job, work: Work, todo: Plan, scope: Scope, window: str) -> bool:
    """Ask the user, with nothing locked; return True if ``work`` needs no new plan."""
    turn = lock.own_ticket()
    lock.release()
    text = f"{todo.text()}\nThis {work.effect}."
    attendant.current().ask(text, _effects(todo), todo.disruption, work.confirm)
    if window:
        return False
    lock.acquire(job.master, job.cluster, job.title, scope)
    return agreed_plan.still_holds(job.nodes, job.snapshot, turn)


def _plan_in_window(
    plan: Callable[[Job], Work], window: str, start: datetime, seconds: float, job: Job
) -> Work:
    """Return the work; raise Refused if waits since ``start`` have left less than ``seconds``."""
    clock = datetime.fromtimestamp(job.master.world.now())
    now = max(clock.replace(second=0, microsecond=0), start)
    if next_start(window, now, seconds) > now:
        text = f"{job.title} no longer fits into the window {window}; nothing was changed"
        raise Refused(text, hint="other commands came first; repeat this one")
    return plan(job)


def _perform_work(job: Job, work: Work, awaited: Collection[str]) -> Plan:
    """Perform the steps of ``work``; an error says how to continue."""
    first, *later = work.steps
    if not (work.is_task and len(awaited) > 1):  # its tasks for the other VMs may be done
        first = replace(first, act=busy_vms.first_step(first.act, job, awaited))
    if work.is_task:
        commands.leaves_to_task(job.title)
    try:
        with incidents.told_with_errors(job.master):
            return perform(job, [first, *later])
    except Refused:
        raise
    except KvmhaError as error:
        advice = "See salt-run kvmha.status, and repeat the command to continue."
        raise KvmhaError(f"{error}\n{advice}") from None


def preview(steps: Sequence[JobStep]) -> Plan:
    """Return the plan of all ``steps``."""
    base = "+".join(step.plan.base for step in steps if step.plan.base)
    return replace(Plan.joined(step.plan for step in steps), base=base)


def _confirmation_for_yes(work: Work, focus: Focus | None) -> str:
    """Return the ``confirm`` value that the option ``--yes`` stands for.

    The value is empty if the user named some VMs, and the job needs a confirmation for others too.
    """
    named = focus.vms if focus else work.named
    return "" if named and {*names_in(work.confirm)} - {*named} else work.confirm


def _effects(todo: Plan) -> list[str]:
    return [*(change.text() for change in todo.changes), *todo.impact]


def perform(job: Job, steps: Iterable[JobStep]) -> Plan:
    """Run each step and its health check, and return the changes. Stops at the first error."""
    commands.acts()
    job.master.run.is_outdated = lambda: False  # it cannot begin again any more
    done = []
    for step in steps:
        if step.title:
            job.master.progress(step.title)
        elif job.title:
            progress.begin_stage(job.title)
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
    """Raise Refused if the plan ``todo`` is more disruptive than the job is allowed to be.

    Otherwise narrow ``job.allowed``, so that later steps cannot disrupt more than this plan does.
    """
    allowed = job.allowance(allow)
    if test and (above := [change for change in todo.changes if not allowed.covers(change)]):
        text = f"{todo.text()}\nrefused, because this needs permission"
        raise Refused(text, hint=permission(above, job.command))
    todo.refuse_above(allowed, job.command)
    job.allowed = allowed.limited_to(todo.changes)
