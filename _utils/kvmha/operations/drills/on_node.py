"""A drill's faults on a node. Only their injection depends on the pillar."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.operations.drills.faults import faults
from kvmha.stack.node_calls import Minion, NodeContext, acts, looks


@acts
def arm_healing(minion: Minion, drill: str, seconds: float) -> None:
    """Have this node heal itself in ``seconds``."""
    faults.arm(minion.runner, drill, seconds)


@looks
def check_fault(here: NodeContext, fault: str, arguments: Mapping[str, Any]) -> None:
    """Raise KvmhaError if this node cannot inject ``fault``."""
    faults.inject(
        here.runner, here.cluster, here.node, drill="", fault=fault, arguments=arguments, test=True
    )


@acts
def inject(here: NodeContext, drill: str, fault: str, arguments: Mapping[str, Any]) -> None:
    """Inject ``fault``; refused unless the timer of ``drill`` is armed."""
    faults.inject(
        here.runner, here.cluster, here.node, drill=drill, fault=fault, arguments=arguments
    )


@acts
def heal(minion: Minion, drill: str) -> None:
    """Remove the faults of ``drill``."""
    faults.heal(minion.runner, drill)


@looks
def in_force(minion: Minion) -> tuple[str, ...]:
    """Return the faults, of any drill, that are not healed."""
    made = faults.status(minion.runner)["faults"]
    return tuple(it["fault"] for it in made if it["in_force"] is not False)
