"""Enable fencing again after a drill with ``fencing=off``."""

from typing import Any

from kvmha.calls.system_node_calls import Minion
from kvmha.compat import system_kvmha_drill_cluster
from kvmha.compat.system_adapters import adapters
from kvmha.drills import system
from kvmha.salt_adapter.loading import virtual
from kvmha.salt_adapter.modules import disruptive, user_errors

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
    system.enable_fencing(Minion())
    return {"fencing": True}


globals().update(adapters(globals(), system_kvmha_drill_cluster))
