"""Giving a VM the new name that it has in the pillar."""

from __future__ import annotations

from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import DEPLOY, Plan
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.model.vms import Vm
from kvmha.observing.facts.aspects import Aspect
from kvmha.operations.vm.relocation.on_node import link_tpm
from kvmha.operations.vm.rename.on_node import plan_rename, refuse_defined, rename
from kvmha.stack.node_calls import vm_named
from kvmha.stack.vms.files.names import HOW_TO


def apply(
    master: Master, vm: str, *, allow: AllowanceLike = "", confirm: str = "", test: bool = False
) -> dict[str, Any]:
    """Rename a VM to ``vm``, its new name in the pillar; see ``salt-run kvmha.rename_vm``."""
    cluster = master.cluster(None)[1]
    if not any(it.name == vm and it.former_names for it in cluster.vms):
        hint = f"set name: NEW and former_names: [OLD], then give this command NEW; see {HOW_TO}"
        if new := next((it.name for it in cluster.vms if vm in it.former_names), ""):
            hint = f"use the new name: salt-run kvmha.rename_vm {new} test=True"
        raise KvmhaError(f"the pillar has no VM {vm!r} with former_names", hint=hint)
    named = vm_named(cluster, vm)
    work, scope = partial(_plan, vm=named), Scope((vm, *named.former_names), is_cluster=True)
    title = f"the rename of {vm}"
    return run(master, title, work, allow=allow, confirm=confirm, test=test, scope=scope)


def _check(job: Job, nodes: list[str]) -> None:
    refuse(job.snapshot.unknown(Aspect.HYPERVISOR, nodes))


def _plan(job: Job, vm: Vm) -> Work:
    job.leave_out({*job.snapshot.out_of_service, *job.away()})
    nodes = job.master.in_service(job.cluster)
    _check(job, nodes)
    node, rest = _node(job, vm), f"backup schedules and metrics get the new name from: {DEPLOY}"
    if not (todo := job.ask(node, plan_rename, vm.name)):
        return Work(notes=(*todo.notes, rest))
    job.ask_each(nodes, refuse_defined, vm.name)

    def _perform() -> Plan:
        job.announce(todo)
        done = job.ask(node, rename, vm.name, todo)
        job.find_power_cuts(nodes if len(todo.interrupted) > 1 else [node])
        job.ask_each(nodes, link_tpm, vm.name)
        return done

    others = [name for name in todo.interrupted if name not in (vm.name, *vm.former_names)]
    restarts = f", and restarts {', '.join(todo.interrupted)}" if todo.interrupted else ""
    return Work(
        [JobStep(todo, _perform, if_failed=f"{vm.name} may be down")],
        confirm=",".join([vm.name, *others]),
        effect=f"renames {todo.changes[0].old} to {vm.name}{restarts}",
        closing=lambda: [rest],
        named=[vm.name],
    )


def _node(job: Job, vm: Vm) -> str:
    """Return the VM's host; for a stopped one, a node that has its filesystems."""
    for name in (name for name in vm.former_names if job.hosts([name])):
        return job.node_for(name)
    needed = (job.cluster.filesystem_of(vm), *job.cluster.filesystems_of_disks(vm))
    mounts = [it.mount for it in needed if it]
    return job.leader(
        preferring=[it.name for it in job.snapshot.nodes if all(map(it.has_mounted, mounts))]
    )
