"""Remembers the VMs that a maintenance moves off a host, and migrates them back on request.

Pacemaker can place a VM on a host only once that has joined. So the preview goes by the pillar, and
each move is planned again when its turn comes.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field, replace

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Plan
from kvmha.jobs.job import Job
from kvmha.jobs.runner import JobStep, Work, in_sequence, perform
from kvmha.model.vms import Vm
from kvmha.observing.facts.aspects import Tasks
from kvmha.operations.vm.move import on_master as move
from kvmha.stack.vms.files.tasks.record import cancellation, gives_way

RECORD = "evacuated.json"
REASON = "maintenance"  # other jobs that empty a host record nothing
_CONTINUED_WITHIN = 24 * 3600  # seconds; after that, a maintenance that did not begin is forgotten


@immutable
class Evacuation:
    """The ``vms`` that a host had when its last maintenance ``began``."""

    vms: tuple[str, ...]
    began: float
    has_ended: bool = False


@immutable
class Evacuations:
    """The master's record, by host."""

    hosts: Mapping[str, Evacuation] = field(default_factory=dict)


def note_departure(job: Job, node: str) -> None:
    """Record the VMs on ``node``, with those that an interrupted run has moved away already."""
    vms = {it.name for it in job.cluster.vms if node in _hosts(job, it)}
    earlier, began = _read(job).get(node), job.master.world.now()
    if earlier and not earlier.has_ended:
        is_continued = job.snapshot.reason_of(node) or began - earlier.began < _CONTINUED_WITHIN
        if is_continued:
            vms, began = vms.union(earlier.vms), earlier.began
    _write(job, node, Evacuation(tuple(sorted(vms)), began))


def note_return(job: Job, node: str) -> None:
    """Let the next maintenance of ``node`` begin a new list."""
    if earlier := _read(job).get(node):
        _write(job, node, replace(earlier, has_ended=True))


def movable(job: Job, node: str) -> list[str]:
    """Return the former VMs of ``node`` that run elsewhere, and may migrate live to it."""
    return [vm.name for vm in _away(job, node) if not _obstacle(job, vm, node)]


def step(job: Job, node: str, back: Plan) -> JobStep:
    """Return the step that migrates the former VMs of ``node`` to it, after the plan ``back``."""
    if not _latest(job, node):
        notes = [f"this master has no record of the VMs that ran on {node}"]
        return JobStep(Plan(notes=tuple(notes)), lambda: Plan(notes=tuple(notes)))
    away = [vm for vm in _away(job, node) if not _arrives(vm, node, back)]
    notes = [_stays(job, vm.name, why) for vm in away if (why := _obstacle(job, vm, node))]
    vms = tuple(vm.name for vm in away if not _obstacle(job, vm, node))
    changes = (Change(Action.RUN, f"vm:{vm}", None, f"migrate live to {node}") for vm in vms)
    jobs = (it for tasks in job.snapshot.each(Tasks).values() for it in tasks.jobs.items())
    ended = (cancellation(vm, work) for vm, work in jobs if vm in vms and gives_way(work))
    limit = [f"a VM whose live migration is refused then stays off {node}"] if vms else []
    return JobStep(
        Plan(tuple(changes), notes=(*notes, *limit), impact=tuple(ended)),
        lambda: _migrate(job, node, vms).noted(*notes),
        if_failed=f"{node} is in service.",
    )


def _migrate(job: Job, node: str, vms: tuple[str, ...]) -> Plan:
    """Move ``vms`` at once, which keeps groups together; if that is refused, each by itself."""
    if not vms:
        return Plan()
    job.look(job.needs)
    try:
        work = _live_move(job, node, vms)
    except KvmhaError as error:
        if len(vms) > 1:
            return in_sequence([_migrate(job, node, (vm,)) for vm in vms])
        return Plan(notes=(_stays(job, vms[0], " ".join(str(error).splitlines())),))
    return perform(job, work.steps)


def _live_move(job: Job, node: str, vms: tuple[str, ...]) -> Work:
    """Plan the move of ``vms``; raise KvmhaError if it would interrupt or move any other VM."""
    out = job.master.run.out
    try:
        work = move.plan(job, vms, node)
    finally:
        job.leave_out(out)
    if work.confirm:
        raise KvmhaError(f"its move {work.effect}")
    moved = {name for it in work.steps for name in it.plan.placement}
    if others := [vm.name for vm in job.cluster.vms if vm.resource in moved and vm.name not in vms]:
        raise KvmhaError(f"{', '.join(others)} would move too")
    return work


def _away(job: Job, node: str) -> list[Vm]:
    former = evacuation.vms if (evacuation := _latest(job, node)) else ()
    return [vm for vm in job.cluster.vms if vm.name in former and {*_hosts(job, vm)} - {node}]


def _arrives(vm: Vm, node: str, back: Plan) -> bool:
    return vm.resource in back.placement and node in back.placement[vm.resource][1]


def _obstacle(job: Job, vm: Vm, node: str) -> str:
    if node in vm.avoid:
        return f"the pillar keeps it off {node}"
    if job.snapshot.is_excused(vm.resource):
        return "it has a problem"
    hint = f"salt-run kvmha.move_vm {vm.name} to={node} confirm={vm.name}"
    return "" if vm.migrate else f"it cannot migrate live (hint: to restart it there: {hint})"


def _stays(job: Job, vm: str, reason: str) -> str:
    return f"{vm} stays on {', '.join(job.hosts([vm])) or 'no host'}: {reason}"


def _hosts(job: Job, vm: Vm) -> tuple[str, ...]:
    return job.snapshot.active_on(vm.resource)


def _latest(job: Job, node: str) -> Evacuation | None:
    return _read(job).get(node) if job.snapshot.reason_of(node) in ("", REASON) else None


def _read(job: Job) -> Mapping[str, Evacuation]:
    return (job.master.cached(job.cluster, RECORD, Evacuations) or Evacuations()).hosts


def _write(job: Job, node: str, evacuation: Evacuation) -> None:
    job.master.keep(job.cluster, RECORD, Evacuations({**_read(job), node: evacuation}))
