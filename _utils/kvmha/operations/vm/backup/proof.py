"""The job that tests a VM backup by booting it in isolation."""

from __future__ import annotations

from functools import partial
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Plan
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.observing.facts.aspects import BASIC
from kvmha.stack.node_calls import vm_named
from kvmha.stack.vm_backup.proof import proof


def apply(
    master: Master, vm: str, *, backup: str = "", node: str = "", test: bool = False
) -> dict[str, Any]:
    """Boot a backup of ``vm``; see ``salt-run kvmha.prove_backup``."""
    vm_named(master.cluster(None)[1], vm)
    work = partial(_plan, vm=vm, backup=backup, node=node)
    return run(
        master,
        f"the proof of a backup of {vm}",
        work,
        confirm="",
        test=test,
        needs=BASIC,
        focus=Focus(any_node=bool(node)),  # else the least loaded of all members
        node=node,
        scope=Scope((vm,)),
    )


def _least_loaded(job: Job, name: str) -> str:
    """Return the node with the least VM memory in use, of those that mount the VM's filesystem."""
    cluster, snapshot = job.cluster, job.snapshot
    home = cluster.filesystem_of(vm_named(cluster, name))
    used = {
        node.name: sum(vm.memory for vm in cluster.vms if node.name in snapshot.hosts(vm.name))
        for node in snapshot.nodes
        if node.is_quorate and home and node.has_mounted(home.mount)
    }
    return min(used, key=used.__getitem__) if used else job.leader()


def _plan(job: Job, vm: str, backup: str, node: str) -> Work:
    node = node or _least_loaded(job, vm)
    backup = printable.line(job.ask(node, proof.provable, vm, backup))
    todo = Plan(
        (Change(Action.RUN, f"vm:{vm}", None, f"boot backup {backup} on {node}, isolated"),)
    )

    def _perform() -> Plan:
        if error := job.task(node, proof.prove, vm, backup).error:
            raise KvmhaError(f"backup {backup} of {vm} is not proven: {error}")
        return Plan(todo.changes, notes=(f"backup {backup} of {vm} boots: the guest answered",))

    return Work([JobStep(todo, _perform)], is_task=True)
