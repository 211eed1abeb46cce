"""Stopping and starting VMs on request."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.plan import Plan
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.observing.facts.aspects import BASIC, Aspect
from kvmha.operations.vm.migration.on_master import failing_moves
from kvmha.operations.vm.power import resume
from kvmha.stack import vm_power
from kvmha.stack.node_calls import vms_named


def stop(
    master: Master,
    vms: Sequence[str],
    *,
    force: bool,
    confirm: str,
    test: bool,
    allow: AllowanceLike = "",
) -> dict[str, Any]:
    """Stop ``vms`` and keep them stopped; see ``salt-run kvmha.stop_vm``."""
    vms_named(master.cluster(None)[1], vms)
    work = partial(_plan_stop, vms=tuple(vms), force=force)
    focus = Focus(tuple(vms), any_node=True).asking(vm_power.plan_stop, tuple(vms), force)
    title = f"the stop of {', '.join(vms)}"
    return run(
        master,
        title,
        work,
        confirm=confirm,
        allow=allow,
        test=test,
        needs=BASIC,
        focus=focus,
        scope=Scope(tuple(vms)),
    )


def _check_stop(job: Job, hosts: Sequence[str], force: bool) -> None:
    if force:  # only its host can cut the power of a VM
        refuse(job.snapshot.unknown(Aspect.HOST, hosts))


def _plan_stop(job: Job, vms: tuple[str, ...], force: bool) -> Work:
    hosts, names = job.hosts(vms), ", ".join(vms)
    _check_stop(job, hosts, force)
    leader = job.leader(preferring=hosts)  # only a VM's host knows whether it was forced off
    todo = job.ask(leader, vm_power.plan_stop, vms, force)

    def _perform() -> Plan:
        nodes = hosts if force and hosts else [leader]
        done = job.ask_each(nodes, vm_power.stop, vms, force)
        if not force:
            job.find_power_cuts(hosts)
        return max(done.values(), key=lambda plan: len(plan.changes))  # that node changed the CIB

    if not todo:
        return Work(notes=[f"{vm} is stopped already" for vm in vms])
    return Work(
        [JobStep(todo, _perform, f"stopping {names}")],
        confirm=",".join(vms) if todo.disruption else "",
        effect=f"{'cuts the power of' if force else 'stops'} {names}",
    )


def start(
    master: Master, vms: Sequence[str], *, confirm: str, test: bool, allow: AllowanceLike = ""
) -> dict[str, Any]:
    """Start ``vms``; see ``salt-run kvmha.start_vm``."""
    hint = "(hint: remove the key, and repeat the command)"
    named = vms_named(master.cluster(None)[1], vms)
    refuse([f"{vm.name} has stopped: true in the pillar {hint}" for vm in named if vm.stopped])
    work = partial(_plan_start, vms=tuple(vms))
    focus = Focus(tuple(vms), any_node=True).asking(vm_power.plan_start, tuple(vms))
    title = f"the start of {', '.join(vms)}"
    return run(
        master,
        title,
        work,
        confirm=confirm,
        allow=allow,
        test=test,
        needs=BASIC,
        focus=focus,
        scope=Scope(tuple(vms), starts=True),
    )


def _resume_step(job: Job, vm: str) -> JobStep | None:
    """Return the step that resumes ``vm`` if it is paused or suspended; otherwise None."""
    hosts = job.snapshot.hosts(vm)
    if not hosts or hosts != job.snapshot.paused(vm):
        return None
    if not (todo := job.ask(hosts[0], resume.plan_resume, vm)):
        return None
    return JobStep(todo, lambda: job.ask(hosts[0], resume.resume, vm), f"resuming {vm}")


def _plan_start(job: Job, vms: tuple[str, ...]) -> Work:
    homes = {
        it.mount for vm in vms_named(job.cluster, vms) if (it := job.cluster.filesystem_of(vm))
    }
    leader = job.leader(
        preferring=[it.name for it in job.snapshot.nodes if all(map(it.has_mounted, homes))]
    )
    todo = job.ask(leader, vm_power.plan_start, vms)
    resumes = {vm: step for vm in vms if (step := _resume_step(job, vm))}
    if not todo:
        notes = [f"{vm} runs already" for vm in vms if vm not in resumes]
        return Work(list(resumes.values()), notes=notes)
    refuse(failing_moves(job, todo))

    def _perform() -> Plan:
        due = {change.address for change in todo.changes}
        others = tuple(vm for vm in vms if vm not in resumes or f"vm:{vm}" in due)
        return job.ask(leader, vm_power.start, others, todo)

    return Work(
        [JobStep(todo, _perform, f"starting {', '.join(vms)}"), *resumes.values()],
        confirm=",".join(todo.interrupted),
        effect=f"interrupts {', '.join(todo.interrupted)}",
    )
