"""Copies the large images of new VMs outside of the deployments' turn. See ADR 114."""

from __future__ import annotations

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.printable import some
from kvmha.core.values import MIB
from kvmha.jobs import draft, lock
from kvmha.jobs.job import Job
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.operations.deployment.single_vms import on_node
from kvmha.operations.deployment.single_vms.on_node import Request
from kvmha.operations.deployment.single_vms.scope import entries

LARGE = 256 * MIB  # a smaller image is copied sooner than a second plan is made


def copy(job: Job, request: Request) -> Plan:
    """Apply the steps of ``request`` on its leader, in a turn that holds up only other copies."""
    title = f"the copy of the image for {some(request.vms, 5)}"
    take_turn(job, title, Scope(request.vms, copies=True))
    return job.ask(request.leader, on_node.apply_steps, request, job.allowed.to_dict())


def take_turn(job: Job, title: str, scope: Scope) -> Master:
    """Queue again; return the master with the pillar of now, which must still have these VMs."""
    lock.acquire(job.master, job.cluster, title, scope)
    master = draft.choose(Master.load(job.master.opts, job.master.source), applies_pillar=True)
    planned, now = entries(job.master.document(None)), entries(master.document(None))
    if changed := [vm for vm in scope.vms if planned.get(vm) != now.get(vm)]:
        raise KvmhaError(f"{', '.join(changed)}: changed in the pillar during this command")
    return master
