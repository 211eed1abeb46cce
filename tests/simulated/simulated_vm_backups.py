"""How a simulated node backs up the data of VMs."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from kvmha.core.plan import Action, Change, Plan
from kvmha.jobs import lock
from kvmha.observing.facts.aspects import Tasks
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.stack.migration.offers import Offer
from kvmha.stack.vm_backup.on_node import Outcome
from kvmha.stack.vms.files.tasks.record import BACKUP, GIVING_WAY, TaskRecord
from tests.simulated.cluster_model import Violation
from tests.simulated.simulated_node import Answer, Node


class NodeWithVmBackups(Node):
    """A node that backs up only the VMs that run on it. With a schedule, it is always at it."""

    def _busy(self) -> dict[str, str]:
        is_at_it = self.spec.vm_backups.every and not self.host.pauses_backups
        return (
            dict.fromkeys(sorted(self.host.domains) if is_at_it else (), BACKUP) | self.host.tasks
        )

    def _observed(self) -> ObservedNode:
        jobs = {
            vm: TaskRecord(vm, kind, self.host.name, 0).job for vm, kind in self._busy().items()
        }
        return replace(super()._observed(), tasks=Tasks(jobs))

    def migration__offer(self, question: Answer) -> Offer:
        offer, jobs = super().migration__offer(question), ("a job is running: Backup",)
        busy = {
            vm: replace(it, jobs=jobs) for vm, it in offer.running.items() if vm in self._busy()
        }
        return replace(offer, running={**offer.running, **busy})

    def vm_tasks__vacate(self, reason: str, force: bool = False) -> Plan:
        if not force and set(self.host.tasks.values()) - set(GIVING_WAY):
            raise Violation(f"{self.host.tasks} is cancelled {reason}")
        self.host.pauses_backups, self.host.tasks = True, {}
        return Plan()

    def vm_tasks__make_way(self, vm: str) -> Plan:
        self.host.tasks.pop(vm, None)
        return Plan()

    def vm_tasks__listed(self, mount: str) -> tuple[TaskRecord, ...]:
        if not self.has_storage:
            raise Violation(f"{self.host.name} is asked for {mount}, which it has not mounted")
        return tuple(
            TaskRecord(vm, kind, host.name, 0.0, stage="copying vda", percent=40)
            for host in self.cluster.hosts.values()
            for vm, kind in host.tasks.items()
            if mount == self.spec.storage.filesystems[0].mount
        )

    def vm_tasks__cancel(self, task: Answer, **_: str) -> str:
        del self.cluster.hosts[task["node"]].tasks[task["vm"]]
        return ""

    def _own(self, hosts: Mapping[str, str]) -> list[str]:
        vms = [vm for vm, node in hosts.items() if node == self.host.name]
        if not vms or set(vms) - self.host.domains:
            raise Violation(f"{self.host.name} is asked to back up {hosts}")
        return vms

    def vm_backup__plan(self, vms: list[str], hosts: Mapping[str, str] | None, **_: bool) -> Plan:
        hosts = hosts or dict.fromkeys(vms, self.host.name)
        changes = (Change(Action.RUN, f"vm_backup:{vm}", None, "full") for vm in self._own(hosts))
        return Plan(tuple(changes))

    def vm_backup__plan_deletion(self, vm: str, names: list[str], **_: str) -> Plan:
        return Plan(
            tuple(Change(Action.DELETE, f"vm_backup:{vm}:{it}", "1GiB", None) for it in names)
        )

    def vm_backup__delete(self, vm: str, names: list[str], **_: str) -> Plan:
        if lock._held:
            raise Violation("the master keeps the cluster locked while the NAS deletes")
        return self.vm_backup__plan_deletion(vm, names)

    def vm_backup__back_up(self, hosts: Mapping[str, str], **_: bool) -> dict[str, Outcome]:
        if lock._held:
            raise Violation("the master keeps the cluster locked during a backup")
        return {vm: Outcome("full") for vm in self._own(hosts)}
