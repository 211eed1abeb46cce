"""Renaming a VM: a stop, its files, and one edit of the CIB that also starts it."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.names import vm_resource
from kvmha.core.plan import Action, Change, Plan
from kvmha.operations.vm.rename import files
from kvmha.operations.vm.rename.substitution import Substitution
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import settings
from kvmha.stack.resources import retries
from kvmha.stack.resources.transition import simulation
from kvmha.stack.resources.transition.proposal import Edit, no_worse_than
from kvmha.stack.resources.transition.transition import plain, transition
from kvmha.stack.vms.files.names import Rename
from kvmha.stack.vms.files.pending_adoption import DEFINITIONS
from kvmha.stack.vms.files.tasks import lock
from kvmha.stack.vms.libvirt.client import Libvirt

_STATUS = "salt-run kvmha.status"


@looks
def refuse_defined(here: NodeContext, vm: str) -> None:
    """Raise Refused if libvirt here would keep a name of ``vm``: it allows one for each UUID."""
    for name in here.vm(vm).former_names:
        if (DEFINITIONS / f"{name}.xml").exists():
            hint = f"on that host: virsh undefine --keep-nvram {name}"
            raise Refused(f"libvirt on {here.node} has its own definition of {name}", hint=hint)


@looks
def plan_rename(here: NodeContext, vm: str) -> Plan:
    """Return what gives ``vm`` its name in the pillar; raise Refused for an obstacle."""
    if not (job := files.due(here.runner, here.cluster, here.vm(vm))):
        return Plan(notes=(f"{vm} has this name already",))
    todo = _plan(here, job)[1]
    return replace(todo, impact=(*lock.refuse_busy(f"{job.mounts[0]}/{job.old}"), *todo.impact))


@acts
def rename(here: NodeContext, vm: str, approved: Plan) -> Plan:
    """Do that, unless it interrupts more than the ``approved`` plan."""
    runner, entry = here.runner, here.vm(vm)
    if not (job := files.due(runner, here.cluster, entry)):
        return Plan()
    old, new = (f"{job.mounts[0]}/{name}" for name in (job.old, job.new))
    with lock.vm_lock(old, "a rename"), lock.vm_lock(new, "a rename"):
        job, todo = _plan(here, job)
        no_worse_than(approved)(todo)
        files.write(job)
        transition(runner, _stop(here, job), no_worse_than(approved), here.tell)
        _require_off(here, job.old)
        files.move(here.cluster, entry, job)

        def switch(root: Any) -> None:
            _require_off(here, job.old)
            _switch(job, root)

        edit = plain(runner, f"rename {job.old}", switch, vm_resource(vm))
        done = transition(runner, edit, no_worse_than(approved), here.tell)
        files.write(replace(job, is_done=True))
    if job.starts and not retries.hosts(pacemaker.status(runner), vm_resource(vm)):
        hint = f"salt-run kvmha.explain {vm}"
        raise KvmhaError(f"{vm} has its new name, but has not started", hint=hint)
    return Plan(todo.changes, notes=done.notes, placement=done.placement)


def _plan(here: NodeContext, job: Rename) -> tuple[Rename, Plan]:
    """Return ``job`` with its ``starts``, and its plan; Pacemaker rehearses both edits."""
    base, old, new = pacemaker.require_cib(here.runner), vm_resource(job.old), vm_resource(job.new)
    change, root = Change(Action.UPDATE, f"vm:{job.new}", job.old, job.new), cib.parse(base)
    if (primitive := _primitive(root, job.old)) is None:
        _require_off(here, job.old)
        return job, Plan((change,))
    if _primitive(root, job.new) is not None:
        raise Refused(f"the cluster has another VM named {job.new}", hint="choose another name")
    if primitive.xpath("*/nvpair[@name='monitor_scripts']"):
        files.refuse_other_checks(here.cluster, here.vm(job.new), job.old)
    job = replace(job, starts=job.starts or not settings.is_stopped(primitive))
    stop = _stop(here, job)(base)
    if stop.after.get(old):
        raise Refused(f"Pacemaker would not stop {job.old} now", hint=_STATUS)
    stopped = simulation.played(here.runner, stop.new)
    start = plain(here.runner, "", partial(_switch, job), new)(stopped)
    if not stop.before.get(old):
        _require_off(here, job.old)
    elif job.starts and not start.after.get(new):
        raise Refused(f"Pacemaker would not start {job.old} again", hint=_STATUS)
    for price in (*stop.plan.changes, *start.plan.changes):
        for name in price.hits:
            change = change.hitting(name, price.disruption)
    others = (name for name in stop.plan.interrupted if name != job.old)
    impact = [*stop.plan.impact, *start.plan.impact]
    if job.starts:
        impact += [f"it then starts as {job.new}", *(f"{it} restarts with it" for it in others)]
    return job, Plan((change,), impact=tuple(impact))


def _stop(here: NodeContext, job: Rename) -> Edit:
    def mark(root: Any) -> None:
        if (primitive := _primitive(root, job.old)) is not None:
            settings.mark_stopped(primitive)

    return plain(here.runner, f"stop {job.old}", mark, vm_resource(job.old))


def _switch(job: Rename, root: Any) -> None:
    if (primitive := _primitive(root, job.old)) is not None:
        Substitution(job.old, job.new, job.mounts).in_cib(root)
        if job.starts:
            settings.unmark_stopped(primitive)


def _primitive(root: Any, vm: str) -> Any:
    return root.find(f"configuration/resources//primitive[@id='{vm_resource(vm)}']")


def _require_off(here: NodeContext, vm: str) -> None:
    status = pacemaker.status(here.runner)
    is_sure = status["quorate"] and not any(it["unclean"] for it in status["nodes"].values())
    may_run = any(
        it["active"] or not it["managed"] for it in retries.instances(status, vm_resource(vm))
    )
    if not is_sure or may_run or Libvirt(here.runner, here.uri).is_active(vm):
        raise Refused(f"{vm} may be running, or is unmanaged", hint=_STATUS)
