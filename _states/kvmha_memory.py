"""Record in Pacemaker how much memory this host has for VMs."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def recorded(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that the CIB has the capacity of this node, if the cluster measures it.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        The memory for VMs is recorded:
          kvmha_memory.recorded: []
    """
    return converged(
        __salt__, __opts__, name, "kvmha_memory.plan", "kvmha_memory.apply", spec, allow=allow
    )
