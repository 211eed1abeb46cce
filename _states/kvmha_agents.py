"""Manage kvmha's resource agents on a node."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def installed(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that this node has the agents that run VMs, and mount and watch shared storage.

    Safe at any time. A cluster without shared storage needs no agents, and gets none.

    .. code-block:: yaml

        Resource agents are installed:
          kvmha_agents.installed: []
    """
    return converged(
        __salt__, __opts__, name, "kvmha_agents.plan", "kvmha_agents.apply", spec, allow=allow
    )
