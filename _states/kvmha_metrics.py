"""Manage the Prometheus metrics of a node."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def managed(name: str, spec: dict[str, Any] | None = None, allow: str = "reload") -> dict[str, Any]:
    """Ensure that this node writes metrics and runs the exporter as set in ``monitoring``.

    Safe at any time. Without ``monitoring`` in the pillar, any earlier setup is removed. If the
    platform has no ha_cluster_exporter, the state reports that and succeeds.

    .. code-block:: yaml

        Prometheus metrics are configured:
          kvmha_metrics.managed: []
    """
    return converged(
        __salt__, __opts__, name, "kvmha_metrics.plan", "kvmha_metrics.apply", spec, allow=allow
    )
