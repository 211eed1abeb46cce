"""How a simulated node clones a VM. tests/contract/operations/vm/clone has the real work."""

from __future__ import annotations

from typing import Any

from kvmha.core.plan import Action, Change, Plan
from kvmha.operations.vm.clone.on_node import Outcome
from tests.simulated.simulated_node import Node


class NodeWithClones(Node):
    def vm_clone__preview(self, request: dict[str, Any]) -> Outcome:
        name = request["to"]
        change = Change(Action.CREATE, f"domain:{name}", None, f"a copy, by {self.host.name}")
        is_done = f"/srv/vmstore/{name}/.clone.json" in self.cluster.files
        return Outcome(Plan(() if is_done else (change,)), {"name": name, "memory": "1GiB"})

    def vm_clone__clone(self, request: dict[str, Any]) -> Outcome:
        done = self.vm_clone__preview(request)
        self.cluster.files.append(f"/srv/vmstore/{request['to']}/.clone.json")
        return done

    def vm_clone__abandon(self, vm: str) -> Plan:
        self.cluster.files.remove(f"/srv/vmstore/.{vm}.clone")
        return Plan()
