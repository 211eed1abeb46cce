"""Unattended installations: tasks at the end of a deployment, without the cluster's lock.

The deployment itself creates only their disks. The task writes the XML, and adds the resource.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from kvmha.core.allowance import Allowance
from kvmha.core.plan import Disruption, Plan
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.plans.cluster_plan import Line
from kvmha.operations.plans.decisions import decisions
from kvmha.stack import handlers, vm_power
from kvmha.stack.handlers import StepContext
from kvmha.stack.handlers.document_cib import of_one_vm
from kvmha.stack.history.failover_result import vm_to_prove
from kvmha.stack.node_calls import NodeContext, lasts
from kvmha.stack.resources import apply as resources
from kvmha.stack.vms.domain.desired_installer import task_changes


def deferred(master: Master, cluster: ClusterSpec, snapshot: Snapshot) -> list[Vm]:
    """Return the new VMs whose installation is left to the last step, or to another run.

    In a new cluster, VMs that belong to a tier and the VM of the failover test are normally not
    deferred. The deployment needs them before its last step.
    """
    planned, busy = _planned(master), snapshot.installing
    proven = vm_to_prove(cluster) if cluster.validate.failover else ""

    def comes_last(vm: Vm) -> bool:
        runs_elsewhere = {*snapshot.hosts(vm.name)} - {decisions(master.run).leader}
        return bool(master.run.in_use or runs_elsewhere or not (vm.tier or vm.name == proven))

    return [
        vm
        for vm in cluster.vms
        if vm.name in busy or (task_changes(vm) <= planned and comes_last(vm))
    ]


def set_aside(master: Master, lines: Iterable[Line], snapshot: Snapshot) -> list[Line]:
    """Defer the installations in ``lines`` to the last step; return the other lines."""
    decided, planned, others = decisions(master.run), _planned(master), []
    vms = {address: vm for vm in master.run.deferred for address in task_changes(vm)}
    for line in lines:
        if vm := vms.get(line.change.address):
            if line.change.address in planned:  # else another run has given it up meanwhile
                decided.installations[vm.name] = _host(vm, snapshot)
            later = {it for it in decided.unreported if vm.resource in it}  # in the CIB
            decided.unreported -= {line.change.address, *later}
        else:
            others.append(line)
    return others


def _planned(master: Master) -> set[str]:
    return {it.address for _, _, plan in decisions(master.run).expected for it in plan.changes}


def _host(vm: Vm, snapshot: Snapshot) -> str:
    """Return the node that runs the installer of ``vm``, else the first eligible one, else ""."""
    allowed = (it.name for it in snapshot.nodes if it.runs_pacemaker and it.name not in vm.avoid)
    usable = [name for name in allowed if not snapshot.is_parked(name)]
    return next(iter(snapshot.hosts(vm.name) or usable), "")


@lasts
def install(here: NodeContext, vm: str, allow: Mapping[str, str]) -> Plan:
    """Run the installer of ``vm``, and add the VM to Pacemaker; return the changes."""
    minion = here.minion
    installed = handlers.domain.Domain(StepContext.of(minion), vm).apply_guarded()
    if not installed:  # another run has been faster
        return installed
    desired = of_one_vm(minion.pillar, minion.grains, here.cluster, vm)
    allowed = Allowance(Disruption.RELOAD) | Allowance.from_pillar(allow)
    added, _ = resources.apply(here.runner, desired, allow=allowed, on_progress=here.tell)
    if not here.vm(vm).stopped:
        vm_power.start(here, (vm,))  # waits, and fails if the VM does not start
    return Plan.joined([installed, added])
