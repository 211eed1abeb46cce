"""A simulated node's snapshots: each is one file. The real steps are in tests/contract."""

from __future__ import annotations

from kvmha.core.errors import Refused
from kvmha.core.plan import Action, Change, Plan
from tests.simulated.simulated_node import Node


class NodeWithSnapshots(Node):
    """Like the real one, it works only on a VM that runs here or nowhere."""

    def vm_snapshot__plan_create(self, vm: str, name: str) -> Plan:
        path = self._snapshot(vm, name)
        change = Change(Action.CREATE, path, None, "of hda")
        return Plan(() if path in self.cluster.files else (change,))

    def vm_snapshot__create(self, vm: str, name: str, **_: str) -> Plan:
        self.cluster.files.append(self._snapshot(vm, name))
        return Plan()

    def vm_snapshot__plan_delete(self, vm: str, name: str) -> Plan:
        path = self._snapshot(vm, name)
        return Plan((Change(Action.DELETE, path, "taken"),) if path in self.cluster.files else ())

    def vm_snapshot__delete(self, vm: str, name: str) -> Plan:
        self.cluster.files.remove(self._snapshot(vm, name))
        return Plan()

    def vm_snapshot__plan_revert(self, vm: str, name: str) -> Plan:
        return Plan((Change(Action.RUN, self._snapshot(vm, name), None, "revert"),))

    def vm_snapshot__revert(self, vm: str, name: str) -> Plan:
        self._snapshot(vm, name)
        return Plan()

    def _snapshot(self, vm: str, name: str) -> str:
        hosts = [host for host in self.cluster.hosts.values() if vm in host.domains]
        if not self.has_storage or hosts not in ([], [self.host]):
            raise Refused(f"{vm} is neither running on this node nor stopped")
        return f"/srv/vmstore/{vm}/.snapshots/{name}"
