"""A drill's faults on a node. Only their injection depends on the pillar."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from kvmha.core.errors import of_system
from kvmha.operations.drills import fast_failover
from kvmha.operations.drills.faults import faults
from kvmha.operations.drills.faults.fault import AT_ONCE, Moment
from kvmha.operations.drills.record import Takeover
from kvmha.stack.corosync import network_marks
from kvmha.stack.node_calls import Minion, NodeContext, acts, looks
from kvmha.stack.pacemaker import pacemaker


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
def inject(
    here: NodeContext,
    drill: str,
    fault: str,
    arguments: Mapping[str, Any],
    moment: Moment = AT_ONCE,
) -> float | None:
    """Inject ``fault`` at ``moment``; refused unless the timer of ``drill`` is armed.

    If the fault is a sudden death, returns its time in seconds since 1970.
    """
    made = faults.inject(
        here.runner,
        here.cluster,
        here.node,
        drill=drill,
        fault=fault,
        arguments=arguments,
        moment=moment,
    )
    return made.get("dies_at")


@looks
def fast_failover_state(_minion: Minion) -> tuple[str, str]:
    """Return this node's state of the fast failover, and the reason if it is not ready."""
    return network_marks.fast_failover()


@looks
def takeover(_minion: Minion, node: str, vms: Sequence[str], death: float) -> Takeover:
    """Return this node's part in the reaction to the ``death`` of ``node``, the host of ``vms``."""
    try:
        with Path(pacemaker.LOG).open(encoding="utf-8", errors="replace") as log:
            return fast_failover.logged(log, node, vms, death)
    except OSError as error:
        raise of_system(error) from None


@acts
def heal(minion: Minion, drill: str) -> None:
    """Remove the faults of ``drill``."""
    faults.heal(minion.runner, drill)


@looks
def in_force(minion: Minion) -> tuple[str, ...]:
    """Return the faults, of any drill, that are not healed."""
    made = faults.status(minion.runner)["faults"]
    return tuple(it["fault"] for it in made if it["in_force"] is not False)
