"""The whole adoption of a VM: the cluster takes it over, and kvmha writes and deploys its file."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.converge import committed
from kvmha.core.errors import Refused
from kvmha.core.plan import DEPLOY, Action, Change, Disruption, Plan
from kvmha.jobs import attendant, deployed, saved_entries, vm_files
from kvmha.jobs.job import Job
from kvmha.jobs.runner import JobStep, Work, preview
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.node_pillar import DOCUMENT
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.operations.deployment.single_vms import on_master as single_vms
from kvmha.operations.deployment.single_vms.on_master import Deployment, Order, minion_argument
from kvmha.operations.deployment.single_vms.scope import entries
from kvmha.operations.deployment.vm_entries.on_master import VmFile
from kvmha.operations.deployment.vm_entries.saved import renewed
from kvmha.operations.vm.adoption.desired import Case
from kvmha.operations.vm.adoption.on_master import apply


def as_state(
    master: Master,
    vm: str,
    *,
    allow: AllowanceLike,
    test: bool,
    spec: dict[str, Any] | None = None,
    **options: Any,
) -> dict[str, Any]:
    """Run the job; return a state's result. A ``spec`` replaces the pillar, and gets no file."""
    document = master.document(spec)  # a pillar that Salt cannot read is an error, not a result
    if spec:
        master = replace(master, pillar={**master.pillar, DOCUMENT: document})
    add_entry = None if spec else _with_entry
    job = partial(master.call, apply, vm=vm, allow=allow, add_entry=add_entry, **options)

    def adopt() -> dict[str, Any]:
        return job() | {"left": Plan().to_dict()}  # the job has waited for its result

    return committed(vm, plan=partial(job, test=True), apply=adopt, test=test, allow=allow)


def _with_entry(job: Job, case: Case, work: Work) -> Work:
    """Return ``work`` with the steps that are left to write and deploy the VM's file.

    The file comes after the adoption, since it holds up deployments while the disks are local.
    With ``unmanaged: remove`` it comes first: a deployment must never find the VM without it.
    """
    vm, is_new = case.vm.name, saved_entries.is_kept(job.cluster, case.vm.name)
    path = vm_files.path_of(job.master, job.cluster, vm)
    if not (is_new or (path.exists() and (case.todo or not _is_deployed(job, vm)))):
        return work
    creation = Plan((Change(Action.CREATE, f"master:{path}", None, f"VM {vm}"),))
    deployment = Plan((Change(Action.RUN, f"adopt:{vm}:deployment", None, f"deploy {vm}"),))
    first, last = [], Plan.joined([creation, deployment]) if is_new else deployment
    if is_new and job.master.document(None).get("unmanaged") == "remove":
        first, last = [JobStep(creation, partial(_write, job, case, creation))], deployment
    finish = JobStep(last, partial(_finish, job, case, creation), if_failed=f"{vm} is adopted.")
    work = replace(work, notes=case.todo.notes, closing=lambda: case.todo.notes)
    if not case.todo:
        work = replace(work, effect=f"adds {vm} to the pillar, and deploys it", backup=None)
    return replace(work, steps=[*first, *work.steps, finish])


def _is_deployed(job: Job, vm: str) -> bool:
    folder, keys = job.master.folder_of(job.cluster), Keys.of_master(job.master.opts)
    last = deployed.last_document(folder, keys)
    return last is not None and vm in entries(last.document)


def _write(job: Job, case: Case, creation: Plan) -> Plan:
    """Write the VM's file, unless people have added its entry meanwhile; return the change."""
    _renew(job)  # the copy may have taken hours
    file = VmFile(job.master, case.vm.name)
    if file.listed:
        return Plan()
    file.begin(test=True)  # the adoption has locked the cluster
    file.draft(case.snippet)
    file.write(case.snippet)
    _renew(job)
    return creation


def _renew(job: Job) -> None:
    """Let ``job`` continue with the pillar as it is now."""
    master = renewed(job.master)
    pillar, cluster = master.cluster(None)
    if (name := cluster.cluster.name) != job.cluster.cluster.name:
        raise Refused(f"the master's pillar describes another cluster, {name}")
    job.master = replace(job.master, pillar=master.pillar, source=master.source)
    job.pillar, job.cluster = pillar, cluster


def _finish(job: Job, case: Case, creation: Plan) -> Plan:
    """Write and deploy the VM's file. A refusal becomes a note: the adoption has succeeded."""
    vm = case.vm.name
    try:
        written = _write(job, case, creation)
    except Refused as error:
        advice = f"repeat the command; or add that entry to the pillar yourself, and run {DEPLOY}"
        hint = f" (hint: {error.hint})" if error.hint else ""
        return Plan(notes=(f"{vm} is not in the pillar yet: {_reason(error)}{hint}", advice))
    try:
        return Plan.joined([written, _deploy(renewed(job.master), vm)])
    except Refused as error:
        left = f"{vm} is in the pillar, but not deployed yet: {_reason(error)}"
        return written.noted(left, f"then run {DEPLOY}")


def _reason(error: Refused) -> str:
    """Return the message of ``error`` as it holds after an adoption."""
    return error.message.replace("; nothing was changed", "")


def _deploy(master: Master, vm: str) -> Plan:
    """Deploy ``vm`` without a further question; raise Refused if that would interrupt a VM."""

    def harmless(_: Deployment, work: Work) -> Work:
        if preview(work.steps).disruption > Disruption.RELOAD:
            raise Refused("that would interrupt a VM")
        return work

    command = ("deploy", f"name={vm}", *minion_argument(master))
    order = Order((vm,), master.document(None), command, extend=harmless)
    with attendant.present(attendant.Attendant()):
        return Plan.from_dict(single_vms.deploy(master, order, allow="", test=False))
