"""The handler that grows and moves the disks of running VMs, and moves whole VMs."""

from __future__ import annotations

from kvmha.core.allowance import Allowance
from kvmha.core.plan import Disruption, Plan
from kvmha.operations.vm.relocation import on_node as relocation
from kvmha.operations.vm.relocation import plan as relocation_plan
from kvmha.stack.handlers import Handler
from kvmha.stack.host.homes import with_current_filesystems
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vms.actions import running_disks, seeds
from kvmha.stack.vms.actions.firmware import firmware
from kvmha.stack.vms.libvirt.blocks import Blocks


class Disks(Handler):
    """Updates the disks, firmware state and cloud-init seed disks of the VMs running on this node.

    When a deployment calls this handler, it copies no disks. The deployment's last step copies them
    instead, without holding the cluster's lock.
    """

    def plan(self) -> Plan:
        runner, cluster = self.here.runner, with_current_filesystems(self.here.cluster)
        copies, disks = not self.here.deployment, []
        if running_disks.any_runs(cluster):
            disks.append(running_disks.plan(Blocks(runner), cluster, copies=copies))
        if copies and any(relocation_plan.is_due(cluster, vm) for vm in cluster.vms):
            disks.append(relocation_plan.plan(NodeContext(runner, cluster, self.here.node)))
        return Plan.joined([firmware.plan(cluster), *disks, seeds.plan(cluster)])

    def apply(self, expect: str | None) -> Plan:
        here, todo = self.here, self.plan()
        todo.refuse_stale(expect)
        if not todo:
            return todo
        runner, tell, cluster = (
            here.runner,
            here.minion.tell,
            with_current_filesystems(here.cluster),
        )
        firmware.apply(runner, cluster)
        if running_disks.any_runs(cluster):
            blocks, copies = Blocks(runner), not here.deployment
            notes = running_disks.apply(
                runner, blocks, cluster, tell, node=here.node, copies=copies
            )
            todo = todo.noted(*notes)
        seeds.apply(runner, cluster)
        for change in filter(relocation_plan.is_relocation, todo.changes):
            node = NodeContext(runner, cluster, here.node, tell)
            shown = Allowance(Disruption.RESOURCE_RESTART).limited_to([change])
            todo = todo.noted(*relocation.move(node, change.at.name, shown).notes)
            firmware.apply(runner, with_current_filesystems(cluster))
        return todo
