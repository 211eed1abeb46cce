"""Deleting the files of VMs that have left the cluster."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core import files
from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.jobs import lock, saved_entries
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, command_line, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.vms import Vm
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.problems import gates
from kvmha.operations.vm.deletion.on_node import delete_files, list_files, plan_deletion
from kvmha.stack.disks.disk_sources import path_of

_DELETED = "deleted_vms.json"  # on the master, so that a repeated command knows their names


def apply(
    master: Master,
    vms: Sequence[str],
    *,
    allow: AllowanceLike = "",
    confirm: str = "",
    test: bool = False,
) -> dict[str, Any]:
    """Delete the files of ``vms``, unless they are in use; see ``salt-run kvmha.delete_disks``."""
    if not vms:
        raise KvmhaError("no VM was named", hint="salt-run kvmha.delete_disks NAME test=True")
    work, title = partial(_plan, vms=vms), f"the deletion of {', '.join(vms)}"
    allow = {"data_loss": list(vms)} if test else allow  # every preview would be refused
    needs = gates.gate("storage").needs
    return run(
        master,
        title,
        work,
        allow=allow,
        confirm=confirm,
        test=test,
        needs=needs,
        scope=Scope(tuple(vms)),
    )


def _check(job: Job, vms: Sequence[str]) -> None:
    """Raise Refused if a VM is in the pillar or may be running, or if the storage has problems."""
    reasons = [f"{vm.name} is in the pillar" for vm in job.cluster.vms if vm.name in vms]
    reasons += [f"{vm} runs on {host}" for vm in vms for host in job.snapshot.hosts(vm)]
    hint = "(hint: set state: absent for it, and deploy first)"
    refuse([*(f"{reason} {hint}" for reason in reasons), *job.problems("storage")])
    refuse(job.snapshot.unknown(Aspect.HYPERVISOR, job.master.in_service(job.cluster)))


def _plan(job: Job, vms: Sequence[str]) -> Work:
    job.leave_out(job.snapshot.out_of_service)
    _check(job, vms)
    steps = {vm: _step(job, vm) for vm in vms}
    absent = [vm.name for vm in job.cluster.former_vms if vm.name in vms]
    empty = [vm for vm in vms if not steps[vm].plan]
    known = {*absent, *deleted(job.master, job.cluster)}
    unknown = [vm for vm in empty if vm not in known]
    refuse([", ".join(steps[vm].plan.notes) or f"there is no VM {vm}" for vm in unknown])
    notes, names = [f"nothing is left of {vm}" for vm in empty], ",".join(vms)
    allow = f"allow='{{data_loss: [{', '.join(vms)}]}}'"
    return Work(
        [step for step in steps.values() if step.plan],
        confirm=names,
        effect=f"permanently deletes the disks of {', '.join(vms)}",
        command=("delete_disks", names),
        notes=notes,
        proceed=f"to do it: {command_line('delete_disks', names, f'confirm={names}')} {allow}",
        closing=lambda: [*notes, *(f"now remove {vm} from vms" for vm in absent)],
    )


def _step(job: Job, vm: str, named: tuple[str, ...] = ()) -> JobStep:
    """Return the step that deletes the files of ``vm``, on the node that sees most of them."""
    plans = job.ask_each(job.master.in_service(job.cluster), plan_deletion, vm, named)
    node = max(plans, key=lambda node: len(plans[node].changes))

    def _perform() -> Plan:
        _note_deletion(job, vm)
        files.remove(saved_entries.path_of(job.master, job.cluster, vm))
        job.announce(plans[node])
        return job.ask(node, delete_files, vm, plans[node].digest, named)

    return JobStep(plans[node], _perform)


def last_step(job: Job, cluster: ClusterSpec, vm: str) -> JobStep:
    """Return the step that deletes the files of ``vm``, after ``job`` has removed it.

    ``cluster`` still has its entry. Raises Refused if anything else uses one of the files.
    """
    named = named_files(cluster, vm)
    todo = _listed(job, vm, named, is_leaving=True)
    if job.hosts([vm]):  # the sizes would not be the same after the user's answer
        todo = replace(todo, changes=tuple(replace(it, old="in use") for it in todo.changes))
    return JobStep(todo, partial(_delete_now, job, vm, named), "deleting the disks")


def has_files(job: Job, cluster: ClusterSpec, vm: str) -> bool:
    """Return True if a node has a file of ``vm``, whose entry is in ``cluster``."""
    todo = _listed(job, vm, named_files(cluster, vm), is_leaving=False)
    return any(change.at.kind == "file" for change in todo.changes)


def disks_elsewhere(cluster: ClusterSpec, vm: str) -> list[str]:
    """Return the volumes, LUNs and files of ``vm`` that are not in a folder of its name."""
    spec = _spec(cluster, vm)
    outside = (it.place for it in spec.disks if it.is_block or it.file.startswith("/"))
    own = tuple(f"{it.mount}/{vm}/" for it in cluster.storage.filesystems)
    return [place for place in outside if not place.startswith(own)]


def _listed(job: Job, vm: str, named: tuple[str, ...], *, is_leaving: bool) -> Plan:
    plans = job.ask_each(job.master.in_service(job.cluster), list_files, vm, named, is_leaving)
    return max(plans.values(), key=lambda plan: len(plan.changes))


def _spec(cluster: ClusterSpec, vm: str) -> Vm:
    return next(it for it in (*cluster.vms, *cluster.former_vms) if it.name == vm)


def named_files(cluster: ClusterSpec, vm: str) -> tuple[str, ...]:
    """Return the paths of the domain XML and the disk files in the entry of ``vm``."""
    spec = _spec(cluster, vm)
    disks = (path_of(cluster, spec, disk) for disk in spec.disks if not disk.is_block)
    return (xml_path(cluster, spec), *disks)


def _delete_now(job: Job, vm: str, named: tuple[str, ...]) -> Plan:
    """Delete the files of ``vm``, which ``job`` has just removed from the cluster."""
    job.look(job.needs)
    if hosts := job.hosts([vm]):
        raise KvmhaError(f"{vm} still runs on {', '.join(hosts)}, so its disks are kept")
    if reasons := job.snapshot.unknown(Aspect.HYPERVISOR, job.master.in_service(job.cluster)):
        raise KvmhaError("\n".join([f"{vm} may still run, so its disks are kept", *reasons]))
    if not (step := _step(job, vm, named)).plan:
        _note_deletion(job, vm)
        return step.plan
    return step.act() or step.plan


def _note_deletion(job: Job, vm: str) -> None:
    with lock.rewriting(job.master, job.cluster):
        times = deleted(job.master, job.cluster) | {vm: float(job.master.world.now())}
        job.master.keep(job.cluster, _DELETED, times)


def deleted(master: Master, cluster: ClusterSpec) -> dict[str, float]:
    """Return the time at which each VM was deleted.

    The times are stored as floats because a VM may be named ``version``. An integer under that key
    would be mistaken for the version of the file format.
    """
    return master.record(cluster, _DELETED, dict[str, float]) or {}
