"""How a simulated node restores VMs and proves backups. Each VM has one backup."""

from __future__ import annotations

from typing import Any

from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.operations.vm.restore.on_node import Preview
from kvmha.stack import vm_power
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vm_backup.format_records import Attempt
from tests.simulated.simulated_node import Node

_BACKUP = "20261227T010000Z"


class NodeWithRestores(Node):
    """A node that has the backups mounted. The real code stops and starts its VMs."""

    def vm_restore__preview(self, request: dict[str, Any]) -> Preview:
        assert self.has_storage
        name = request["to"] or request["vm"]
        if not request["to"]:
            change = Change(Action.UPDATE, "file:x", "old", "new", Disruption.DATA_LOSS, (name,))
            return Preview(_BACKUP, Plan((change,)))
        new = {_disk(name)} - {*self.cluster.files}
        changes = tuple(Change(Action.CREATE, f"file:{path}", None, "new") for path in new)
        return Preview(_BACKUP, Plan(changes), {"name": name})

    def vm_restore__restore(self, request: dict[str, Any], expect: str) -> Plan:
        self.vm_restore__preview(request).plan.refuse_stale(expect)
        if request["to"]:
            self.cluster.files.append(_disk(request["to"]))
            return Plan()
        here = NodeContext(Runner(), self.spec, self.host.name)
        vm_power.stop(here, (request["vm"],))
        return vm_power.start(here, (request["vm"],))

    def proof__provable(self, **_: Any) -> str:
        return _BACKUP

    def proof__prove(self, vm: str, backup: str) -> Attempt:
        return Attempt(1, backup, "no answer" if vm in self.cluster.hung else "")


def _disk(vm: str) -> str:
    return f"/srv/vmstore/{vm}/disk0.raw"
