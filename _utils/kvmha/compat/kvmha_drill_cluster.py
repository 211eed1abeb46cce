"""Adapters of ``kvmha_drill_cluster``."""

from __future__ import annotations

from typing import Any

from kvmha.compat.adapters import Answer, Salt, Spec, context, disrupts
from kvmha.core.errors import KvmhaError
from kvmha.operations.deployment.system_failover_node import fence_and_measure
from kvmha.operations.drills import system_orders
from kvmha.stack.fencing import failover_result
from kvmha.stack.node_calls import Minion
from kvmha.stack.storage import marks


@disrupts("enables fencing and lets resources start in {seconds} s")
def arm(_salt: Salt, seconds: float) -> Answer:
    """Example: ``arm seconds=900 confirm=alpha``."""
    system_orders.arm(Minion(), float(seconds))
    return {"seconds": float(seconds)}


@disrupts("stops all cluster resources, including all VMs")
def stop_all(salt: Salt) -> Answer:
    """Example: ``stop_all confirm=alpha``."""
    system_orders.stop_all(context(salt))
    return {"stopped": True}


@disrupts("disables fencing in the whole cluster")
def disable_fencing(salt: Salt) -> Answer:
    """Example: ``disable_fencing confirm=alpha``."""
    system_orders.disable_fencing(context(salt))
    return {"fencing": False}


@disrupts("stops the timer that re-enables fencing")
def disarm(_salt: Salt) -> Answer:
    """Example: ``disarm confirm=alpha``."""
    system_orders.disarm(Minion())
    return {"armed": False}


@disrupts("moves {vm} to {node}, with downtime unless it can migrate live")
def move(salt: Salt, vm: str, node: str) -> Answer:
    """Example: ``move web1 ha-host2 confirm=alpha``."""
    system_orders.move(context(salt), vm, node)
    return {"vm": vm, "node": node}


@disrupts("clears the move constraints of {vms}: the cluster may move them immediately")
def clear(_salt: Salt, vms: list[str]) -> Answer:
    """Example: ``clear '[web1]' confirm=alpha``."""
    system_orders.clear(Minion(), vms)
    return {"vms": vms}


@disrupts("clears the failures of {resources}, so that the cluster retries them")
def cleanup(_salt: Salt, resources: list[str]) -> Answer:
    """Example: ``cleanup '[vm-web1]' confirm=alpha``."""
    system_orders.cleanup(Minion(), resources)
    return {"resources": resources}


@disrupts("cuts the power of {node} and kills everything that runs there", hits="node")
def prove_failover(salt: Salt, spec: Spec = None, vm: str = "", node: str = "") -> Answer:
    """Example: ``prove_failover vm=web1 node=ha-host2 confirm=ha-host2``."""
    return vars(fence_and_measure(context(salt, spec), vm, node))


@disrupts("replaces the stored failover result of {vm}", hits="vm")
def write_failover_result(
    salt: Salt, spec: Spec = None, vm: str = "", proof: dict[str, Any] | None = None
) -> Answer:
    """Example: ``write_failover_result vm=web1 proof='{...}' confirm=web1``."""
    if not failover_result.readable({vm: proof}):
        fields = ", ".join(failover_result.FailoverResult.__dataclass_fields__)
        raise KvmhaError("proof is not a valid failover result", hint=f"expected keys: {fields}")
    marks.write_proof(context(salt, spec).cluster, vm, proof or {})
    return {"written": vm}
