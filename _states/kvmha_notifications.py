"""Manage the notifications of a node."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def managed(name: str, spec: dict[str, Any] | None = None, allow: str = "reload") -> dict[str, Any]:
    """Ensure that this node sends mail and webhooks as set in ``notifications``.

    Safe at any time. Without ``notifications`` in the pillar, the service only keeps the history.

    .. code-block:: yaml

        Notifications are configured:
          kvmha_notifications.managed: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "kvmha_notifications.plan",
        "kvmha_notifications.apply",
        spec,
        allow=allow,
    )
