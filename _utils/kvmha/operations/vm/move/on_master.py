"""Moving VMs to another node on request."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.names import vm_resource
from kvmha.core.plan import Plan
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import BASIC, Aspect, Tasks
from kvmha.operations.vm.migration.on_master import failing_moves
from kvmha.operations.vm.move import on_node
from kvmha.stack.migration.offers import Question
from kvmha.stack.migration.on_node import offer
from kvmha.stack.node_calls import vms_named
from kvmha.stack.vms.files.tasks.record import gives_way


def apply(
    master: Master,
    vms: Sequence[str],
    *,
    to: str,
    confirm: str,
    test: bool,
    allow: AllowanceLike = "",
) -> dict[str, Any]:
    """Move ``vms`` to the node ``to``; see ``salt-run kvmha.move_vm``."""
    question = _question(master.cluster(None)[1], vms, to)
    work = partial(plan, vms=tuple(vms), to=to)
    focus = Focus(tuple(vms), target=to).asking(on_node.plan, tuple(vms), to)
    focus, title = focus.asking(offer, question), f"the move of {', '.join(vms)}"
    return run(
        master,
        title,
        work,
        confirm=confirm,
        allow=allow,
        test=test,
        node=to or "?",
        needs=BASIC,
        focus=focus,
        scope=Scope(tuple(vms), rearranges=True),
    )


def _question(cluster: ClusterSpec, vms: Sequence[str], to: str) -> Question:
    live = tuple(vm.name for vm in vms_named(cluster, vms) if vm.migrate)
    return Question(tuple(vms), live, (to,) if live else ())


def _check(
    job: Job, vms: tuple[str, ...], todo: Plan, question: Question, unheard: list[str]
) -> None:
    """Raise Refused if a move in ``todo`` would fail, unless a move is already in progress."""
    is_begun = any(job.snapshot.transition(vm_resource(vm)) for vm in vms)
    if not is_begun and failing_moves(
        job, todo, offers=job.answered(offer, question), unheard=unheard
    ):
        # libvirt's job may be that of a backup, which the move cancels.
        tasks = job.look(job.needs | {Aspect.TASKS}).each(Tasks).values()
        ended = [vm for vm in vms if any(gives_way(it.jobs.get(vm, "")) for it in tasks)]
        refuse(failing_moves(job, todo, waited_for=ended, unheard=unheard))


def plan(job: Job, vms: tuple[str, ...], to: str) -> Work:
    """Return the work that moves ``vms`` to ``to``; it needs a confirmation unless all go live."""
    sources = [job.snapshot.node(host) for host in job.hosts(vms) if host != to]
    unheard = [it.name for it in sources if not it.answered or it.failure]
    job.leave_out(unheard)  # Pacemaker can move VMs off a host without its minion
    todo = job.ask(_leader(job, job.hosts(vms)), on_node.plan, vms, to)
    if not todo:
        return Work(notes=[f"{vm} runs on {to} already" for vm in vms])
    _check(job, vms, todo, _question(job.cluster, vms, to), unheard)

    def _perform() -> Plan:
        hosts = job.hosts(todo.interrupted)
        # Run on the source host: if the target dies, the source can still report that.
        done = job.ask(_leader(job, hosts or job.hosts(vms)), on_node.move, vms, to, todo)
        job.find_power_cuts(hosts)
        return done

    return Work(
        [JobStep(todo, _perform, f"moving {', '.join(vms)} to {to}")],
        confirm=",".join(todo.interrupted),
        effect=f"restarts {', '.join(todo.interrupted)}",
        notes=[f"the minion of {host} does not respond: only {to} was checked" for host in unheard],
    )


def _leader(job: Job, preferring: Sequence[str]) -> str:
    """Choose the node that plans and runs the move, avoiding unhealthy hosts.

    A host with a full disk may respond, but cannot run crm_simulate.
    """
    sick = job.snapshot.sick_hosts
    return job.leader(preferring=preferring, without=() if job.node in sick else sick)
