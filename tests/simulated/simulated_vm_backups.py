"""How a simulated node backs up the data of VMs."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from kvmha.core.plan import Action, Change, Plan
from kvmha.health.snapshot import ObservedNode
from kvmha.jobs import system_lock
from kvmha.vm_backup.system_node import Outcome
from tests.simulated.cluster_model import Violation
from tests.simulated.simulated_node import Answer, Node


class NodeWithVmBackups(Node):
    """A node that backs up only the VMs that run on it. With a schedule, it is always at it."""

    def _busy(self) -> list[str]:
        is_at_it = self.spec.vm_backups.every and not self.host.pauses_backups
        return sorted(self.host.domains) if is_at_it else []

    def _observed(self) -> ObservedNode:
        return replace(super()._observed(), jobs=dict.fromkeys(self._busy(), "a backup"))

    def libvirt_migration__running(self, vms: list[str], **more: Any) -> Answer:
        domains = super().libvirt_migration__running(vms, **more)["domains"]
        for vm in domains.keys() & self._busy():
            jobs = ["a job is running: Backup"]
            domains[vm] = domains[vm] | {"blockers": jobs, "jobs": jobs}
        return {"domains": domains}

    def vm_backup__make_way(self) -> Plan:
        self.host.pauses_backups = True
        return Plan()

    def _own(self, hosts: Mapping[str, str]) -> list[str]:
        vms = [vm for vm, node in hosts.items() if node == self.host.name]
        if not vms or set(vms) - self.host.domains:
            raise Violation(f"{self.host.name} is asked to back up {hosts}")
        return vms

    def vm_backup__plan(self, hosts: Mapping[str, str], **_: bool) -> Plan:
        changes = (Change(Action.RUN, f"vm_backup:{vm}", None, "full") for vm in self._own(hosts))
        return Plan(tuple(changes))

    def vm_backup__back_up(self, hosts: Mapping[str, str], **_: bool) -> dict[str, Outcome]:
        if system_lock._held:
            raise Violation("the master keeps the cluster locked during a backup")
        return {vm: Outcome("full") for vm in self._own(hosts)}
