"""VMs that have only one host, in the CIB.

A standby may stop a VM that has this rule. Pacemaker stops and starts it, not the job, so a killed
job leaves nothing to undo.
"""

from __future__ import annotations

from typing import Any

from kvmha.model.cib import Constraint
from kvmha.model.cib.parts import Condition, Rule
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm

_RULES = (
    "configuration/constraints/rsc_location"
    "[@id = concat('location-', @rsc, '-pinned-', rule/expression/@value)]"
)


def banned(spec: ClusterSpec, vm: Vm) -> list[str]:
    """Return the nodes that ``vm`` never runs on, also while ``spec`` is being validated."""
    if vm.pinned_to:
        return [node.name for node in spec.nodes if node.name != vm.pinned_to]
    return list(vm.avoid)


def constraints(spec: ClusterSpec, vm: Vm) -> list[Constraint]:
    """Return the rule that also bans a pinned VM from a node that has only just joined."""
    if not (host := spec.only_host(vm)):
        return []
    elsewhere = Condition(attribute="#uname", operation="ne", value=host)
    rule, resource = Rule(score="-INFINITY", conditions=(elsewhere,)), vm.resource
    identity = f"location-{resource}-pinned-{host}"
    return [Constraint(kind="location", id=identity, rsc=resource, rules=(rule,))]


def deployed(root: Any) -> dict[str, str]:
    """Return the resources that the CIB ``root`` pins, each with its node."""
    return {it.get("rsc"): it.find("rule/expression").get("value") for it in root.xpath(_RULES)}
