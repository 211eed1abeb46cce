"""Enable fencing again after a drill with ``fencing=off``."""

from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import disruptive, user_errors
from kvmha.operations.drills import orders
from kvmha.stack.node_calls import Minion

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
@disruptive("enables fencing and lets resources start again")
def enable_fencing() -> dict[str, Any]:
    """Enable fencing, then let resources start. Set ``confirm`` to the name of the cluster.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_drill_cluster.enable_fencing confirm=alpha
    """
    orders.enable_fencing(Minion())
    return {"fencing": True}
