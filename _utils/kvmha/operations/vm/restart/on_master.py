"""Restarting VMs on request: at once, or in a maintenance window."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import texts
from kvmha.core.plan import Plan
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, preview, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.observing.facts.aspects import BASIC
from kvmha.operations.vm.migration.starts import failing_restarts
from kvmha.operations.vm.restart.on_node import longest, plan_restart, restart
from kvmha.stack.migration.offers import Question
from kvmha.stack.migration.on_node import offer
from kvmha.stack.node_calls import vms_named


def apply(
    master: Master,
    vms: Sequence[str],
    *,
    to: str = "",
    window: str = "",
    force: bool = False,
    confirm: str = "",
    allow: AllowanceLike = "",
    test: bool = False,
) -> dict[str, Any]:
    """Restart ``vms``, and return the changes as a plan; see ``salt-run kvmha.restart_vm``.

    After waiting for the maintenance ``window``, the restart is planned again. It is refused if it
    would then stop VMs that are not in ``confirm``.
    """
    vms_named(master.cluster(None)[1], vms)
    work, title = partial(_plan, vms=vms, to=to, force=force), f"the restart of {', '.join(vms)}"
    focus = Focus(tuple(vms)).asking(plan_restart, vms[0], to, force)
    focus = focus.asking(offer, Question(tuple(sorted(vms))))
    return run(
        master,
        title,
        work,
        confirm=confirm,
        allow=allow,
        test=test,
        node=to,
        window=window,
        needs=BASIC,
        focus=focus,
        scope=Scope(tuple(vms), starts=True, rearranges=bool(to)),
    )


def _check(job: Job, vms: Sequence[str], todo: Plan) -> None:
    """Raise Refused if a VM that ``todo`` interrupts would not start again."""
    if {*todo.interrupted} - {*vms}:
        job.look(job.needs)  # the first query did not wait for the other VMs' hosts
    refuse(texts(failing_restarts(job, todo, todo.interrupted)))


def _plan(job: Job, vms: Sequence[str], to: str, force: bool) -> Work:
    steps = [_step(job, vm, to, force) for vm in vms]
    todo = preview(steps)
    _check(job, vms, todo)
    stopping = dict.fromkeys([*vms, *todo.interrupted])
    return Work(
        steps,
        confirm=",".join(stopping),
        effect=f"restarts {', '.join(stopping)}",
        seconds=sum(longest(job.cluster, step.plan) for step in steps),
    )


def _step(job: Job, vm: str, to: str, force: bool) -> JobStep:
    node = job.node_for(vm)  # its host can read its domain XML
    todo = job.ask(node, plan_restart, vm, to, force)

    def _perform() -> Plan:
        job.announce(todo)
        done = job.ask(node, restart, vm, to, force, todo.digest)
        # The VMs that stop with it may be anywhere after an earlier step.
        everywhere = job.master.in_service(job.cluster)
        job.find_power_cuts(everywhere if len(todo.interrupted) > 1 else [node])
        return done

    return JobStep(todo, _perform, if_failed=f"{vm} may be down")
