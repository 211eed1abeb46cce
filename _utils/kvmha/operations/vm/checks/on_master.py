"""The job that suspends the health checks of guests: ``salt-run kvmha.suspend_checks``."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.values import parse_duration, whole_seconds
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.observing.facts.aspects import BASIC
from kvmha.operations.vm.checks import on_node
from kvmha.stack.node_calls import vms_named
from kvmha.stack.vms.actions.suspension import LONGEST_SECONDS


def suspend(master: Master, vms: Sequence[str], duration: str, *, test: bool) -> dict[str, Any]:
    """Suspend the guest checks of ``vms`` for ``duration`` from now; 0 resumes them."""
    vms_named(master.cluster(None)[1], vms)
    work = partial(_plan, vms=tuple(vms), seconds=_seconds(duration))
    title, focus = f"the checks of {', '.join(vms)}", Focus(tuple(vms), any_node=True)
    scope = Scope(focus.vms)
    return run(master, title, work, confirm="", test=test, needs=BASIC, focus=focus, scope=scope)


def _seconds(duration: str) -> int:
    try:
        seconds = whole_seconds(parse_duration(duration))
    except ValueError:
        text = f"duration: {duration!r} is not a number with a unit"
        raise KvmhaError(text, hint="for example duration=30min or duration=2h") from None
    if seconds > LONGEST_SECONDS:
        hint = "use duration=24h at most, or remove the VM's monitor from the pillar"
        raise KvmhaError(f"duration: {duration} is more than a day", hint=hint)
    return seconds


def _plan(job: Job, vms: tuple[str, ...], seconds: int) -> Work:
    leader = job.leader(preferring=job.hosts(vms))
    if not (todo := job.ask(leader, on_node.plan, vms, seconds)):
        return Work(notes=todo.notes)
    act = partial(job.ask, leader, on_node.apply, vms, seconds)
    return Work([JobStep(todo, act, f"{'suspending' if seconds else 'resuming'} the checks")])
