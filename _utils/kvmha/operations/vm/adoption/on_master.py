"""The job that puts an existing libvirt VM under the cluster's control."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.names import vm_resource
from kvmha.core.plan import DEPLOY, Plan
from kvmha.jobs.job import Job
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.problems.cluster import end_maintenance_command
from kvmha.operations.config_backup.on_master import around_change
from kvmha.operations.vm.adoption import desired, on_node
from kvmha.operations.vm.adoption.steps import rehearse, take
from kvmha.operations.vm.adoption.survey import examined, require_filesystem
from kvmha.operations.vm.adoption.verdict import Candidate, Refusal, judge

NEEDS = (Aspect.STORAGE,)

AddEntry = Callable[[Job, desired.Case, Work], Work]


def apply(
    master: Master,
    vm: str,
    node: str = "",
    *,
    live: bool = False,
    filesystem: str = "",
    allow: AllowanceLike = "resource_restart",
    confirm: str = "",
    test: bool = False,
    add_entry: AddEntry | None = None,
) -> dict[str, Any]:
    """Put ``vm`` under the cluster's control; see ``salt-run kvmha.adopt_vm``.

    ``node`` is the host to take the VM from. It can be omitted if only one host has the VM.
    ``add_entry`` adds the steps that put the VM into the pillar; without it, the user does that.
    """
    work = partial(_plan, vm=vm, node=node, live=live, filesystem=filesystem, add_entry=add_entry)
    title = f"the adoption of {vm}"
    return run(master, title, work, allow=allow, confirm=confirm, test=test, node=node, needs=NEEDS)


def _plan(
    job: Job, vm: str, node: str, *, live: bool, filesystem: str, add_entry: AddEntry | None
) -> Work:
    add_entry = add_entry if job.cluster.vm_commands else None
    case = case_of(job, vm, node, live=live, filesystem=filesystem, writes_entry=bool(add_entry))
    closing = [*case.todo.notes, *_next_steps(job, case)]

    def _perform() -> Plan:
        steps = desired.steps_of(case.todo)
        notes = job.task(case.host, take, vm, case.snippet, steps, live=case.live)
        if not (case.live or case.vm.stopped):
            _wait_until_running(job, case)
        return Plan(case.todo.changes, notes=tuple(notes))

    how = "while it keeps running" if live else "which shuts it down if it runs, and starts it"
    options = ["live=True"] if live else []
    options += [f"filesystem={filesystem}"] if filesystem else []
    step = JobStep(Plan(case.todo.changes), _perform, f"{vm}: adopting it on {case.host}")
    work = Work(
        [step] if case.todo else [],
        confirm=vm,
        effect=f"hands {vm} over to the cluster, {how}",
        command=("adopt_vm", vm, f"from={case.host}", *options),
        backup=partial(around_change, reason=f"before adopting {vm}"),
        notes=closing,
        closing=lambda: closing,
    )
    return add_entry(job, case, work) if add_entry else work


def _next_steps(job: Job, case: desired.Case) -> list[str]:
    if any(it.name == case.vm.name for it in job.cluster.vms):
        return [f"then run {DEPLOY}"] if case.todo else []
    return [f"with that entry in the pillar, run {DEPLOY}"]


def case_of(
    job: Job, name: str, node: str, *, live: bool, filesystem: str = "", writes_entry: bool = False
) -> desired.Case:
    """Query all nodes, and plan the adoption of a VM; raise Refused with all obstacles."""
    require_filesystem(job.cluster, filesystem)
    observed = job.ask_each(job.nodes.minions, on_node.observe, name, filesystem)
    (candidate,) = examined(job.nodes, [Candidate(name, _host(name, node, observed), observed)])
    document = job.master.document(None)
    verdict = judge(document, job.cluster, candidate, live=live, writes_entry=writes_entry)
    absent = [
        f"{out} is in maintenance, without the shared storage "
        f"(hint: {end_maintenance_command(out)})"
        for out in job.snapshot.out_of_service
    ]
    if isinstance(verdict, desired.Case):
        if not (reasons := list(_cluster_obstacles(job, verdict))):
            return verdict
        verdict = Refusal(reasons)
    lines = [f"{name} is not adopted:", *(absent or [*verdict.obstacles, verdict.entry])]
    if candidate.here.is_unfinished and candidate.here.state == "paused":
        lines.append(f"{name} is paused (hint: see docs/how-to/existing-vms.md#after-a-failure)")
    raise Refused("\n  ".join(filter(None, lines)))


def _cluster_obstacles(job: Job, case: desired.Case) -> Iterator[str]:
    """Yield the reasons why the cluster could not run the VM, before hours are spent copying it."""
    vm, host = case.vm.name, case.host
    mount = job.cluster.folder_of(case.vm).rpartition("/")[0]
    if case.todo and not job.snapshot.node(host).has_mounted(mount):
        yield f"{host} has not mounted {mount} (hint: {DEPLOY})"
    elif "resource" in (steps := desired.steps_of(case.todo)):
        todo = job.ask(host, rehearse, vm, case.snippet, steps)
        hint = "salt-run kvmha.status; check its prefer and avoid, and the free memory"
        _, hosts = todo.placement.get(vm_resource(vm), ((), (host,)))
        if others := sorted({*todo.interrupted} - {vm}):
            yield f"Pacemaker would interrupt {', '.join(others)} for it (hint: {hint})"
        elif case.live and host not in hosts and (case.vm.prefer or host in case.vm.avoid):
            yield f"Pacemaker would not leave it on {host} (hint: {hint}, or omit live=True)"


def _host(name: str, node: str, observed: dict[str, desired.Observed]) -> str:
    """Return the node from which the VM ``name`` is adopted."""
    owners = [owner for owner, state in observed.items() if state.persistent]
    owners = owners or [owner for owner, state in observed.items() if state.runs or state.placed]
    owners.sort(key=lambda owner: not observed[owner].runs)  # all hosts see the placed XML
    if node and node not in owners:
        raise KvmhaError(
            f"{node} has no VM {name}", hint=f"found on {', '.join(owners) or 'no node'}"
        )
    if not owners:
        raise KvmhaError(
            f"no node has a libvirt domain {name}", hint="salt-run kvmha.adopt_vm lists them"
        )
    return node or owners[0]


def _wait_until_running(job: Job, case: desired.Case) -> None:
    def missing() -> str:
        if job.ask(case.host, on_node.observe, case.vm.name).hosts:
            return ""
        return f"{case.vm.resource} is not reported as running (hint: see crm_mon -1r)"

    job.master.wait(missing, timeout=job.cluster.deadlines.resources.total_seconds(), interval=3)
