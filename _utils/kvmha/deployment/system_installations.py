"""Unattended installations: tasks at the end of a deployment, without the cluster's lock.

The deployment itself creates only their disks. The task writes the XML, and adds the resource.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from kvmha.calls.system_node_calls import NodeContext, lasts
from kvmha.core.allowance import Allowance
from kvmha.core.plan import Disruption, Plan
from kvmha.deployment.cluster_plan import Line
from kvmha.deployment.system_desired_cib import of_one_vm
from kvmha.jobs import system_vm_power as power
from kvmha.observing.facts.failover_result import vm_to_prove
from kvmha.resources import system as resources
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.install.desired import task_changes
from kvmha.vms.schema import Vm


def deferred(master: Master, cluster: ClusterSpec) -> list[Vm]:
    """Return the new VMs of the plan that are installed last.

    A new cluster cannot do without its tiers, or the VM of its failover test.
    """
    planned = {it.address for _, _, plan in master.run.deployment.expected for it in plan.changes}
    proven = vm_to_prove(cluster) if cluster.validate.failover else ""
    return [
        vm
        for vm in cluster.vms
        if task_changes(vm) <= planned and (master.run.in_use or not (vm.tier or vm.name == proven))
    ]


def set_aside(master: Master, lines: Iterable[Line], leader: str) -> list[Line]:
    """Keep the installations among ``lines`` for the last step on ``leader``; return the rest."""
    decided, others = master.run.deployment, []
    names = {address: vm.name for vm in decided.deferred for address in task_changes(vm)}
    for line in lines:
        if vm := names.get(line.change.address):
            decided.installations[vm] = leader
            later = {it for it in decided.unreported if f"vm-{vm}" in it}  # in the CIB
            decided.unreported -= {line.change.address, *later}
        else:
            others.append(line)
    return others


@lasts
def install(here: NodeContext, vm: str, allow: Mapping[str, str]) -> Plan:
    """Run the installer of ``vm``, and give the VM to the cluster; return what was done."""
    minion = here.minion
    installed = Plan.from_dict(minion.salt["libvirt_domain.apply"](minion.document, vm))
    if not installed:  # another run has been faster
        return installed
    desired = of_one_vm(minion.pillar, minion.grains, here.cluster, vm)
    allowed = Allowance(Disruption.RELOAD) | Allowance.from_pillar(allow)
    added, _ = resources.apply(here.runner, desired, allow=allowed, on_progress=here.tell)
    if not here.vm(vm).stopped:
        power.start(here, (vm,))  # waits, and fails if the VM does not start
    return Plan.joined([installed, added])
