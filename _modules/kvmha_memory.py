"""Record in Pacemaker how much memory this host has for VMs.

``spec`` is the document below the pillar key ``kvmha``. Default: the minion's own pillar.
"""

from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.stack.pillar import load_own
from kvmha.stack.resources import system_room

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the change of this node's capacity, if the cluster measures it. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_memory.plan
    """
    cluster = load_own(__pillar__, spec)
    name, memory = cluster.name_of_minion(__opts__["id"]), system_room.ordinary_memory()
    return system_room.plan(Runner(), cluster, name, memory).to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Record this node's capacity. If it shrinks, VMs may move or stop, as the plan shows.

    ``expect`` (string, optional) is the digest of the approved plan. The call fails if the current
    plan differs.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_memory.apply
    """
    cluster = load_own(__pillar__, spec)
    name, memory = cluster.name_of_minion(__opts__["id"]), system_room.ordinary_memory()
    return system_room.apply(Runner(), cluster, name, memory, expect).to_dict()
