"""Deleting the files of VMs that have left the cluster."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.jobs import lock
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, command_line, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.problems import gates
from kvmha.operations.vm.deletion.on_node import delete_files, plan_deletion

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


def _step(job: Job, vm: str) -> JobStep:
    """Return the step that deletes the files of ``vm``, on the node that sees most of them."""
    plans = job.ask_each(job.master.in_service(job.cluster), plan_deletion, vm)
    node = max(plans, key=lambda node: len(plans[node].changes))

    def _perform() -> Plan:
        _note_deletion(job, vm)
        job.announce(plans[node])
        return job.ask(node, delete_files, vm, plans[node].digest)

    return JobStep(plans[node], _perform)


def delete_now(job: Job, vm: str) -> Plan:
    """Delete the files of ``vm``, which ``job`` has just removed from the cluster."""
    job.look(job.needs)
    if hosts := job.hosts([vm]):
        raise KvmhaError(f"{vm} still runs on {', '.join(hosts)}, so its disks are kept")
    if reasons := job.snapshot.unknown(Aspect.HYPERVISOR, job.master.in_service(job.cluster)):
        raise KvmhaError("\n".join([f"{vm} may still run, so its disks are kept", *reasons]))
    if not (step := _step(job, vm)).plan:
        _note_deletion(job, vm)
        return Plan()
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
