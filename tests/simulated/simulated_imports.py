"""How a simulated node imports a VM: each path leads to the same OVF."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from kvmha.operations.vm.importing import desired, format_ovf
from kvmha.operations.vm.importing.desired import Abilities, Drivers, Survey
from tests.simulated.simulated_node import Node
from tests.support.real.exported_vms import OVF


class NodeWithImports(Node):
    """Only ha-host2 has virt-v2v."""

    def vm_importing__abilities(self) -> Abilities:
        return Abilities(self.host.name == "ha-host2", ("br0",), ("vmstore",))

    def vm_importing__survey(self, request: dict[str, Any]) -> Survey:
        machine = format_ovf.parse(OVF.encode(), "vm.ovf")
        name = request["name"] or desired.default_name(machine.name)
        survey = Survey(machine, name, f"/srv/{request['filesystem']}/{name}", "stamp")
        is_there = f"{survey.folder}/import.json" in self.cluster.files
        return replace(survey, imported=Drivers() if is_there else None)

    def vm_importing__convert(self, request: dict[str, Any], **_: Any) -> Survey:
        self.cluster.files.append(f"{self.vm_importing__survey(request).folder}/import.json")
        return self.vm_importing__survey(request)
