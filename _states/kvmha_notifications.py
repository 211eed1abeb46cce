"""Manage the notifications of a node."""

from collections.abc import Callable
from typing import Any

from kvmha.salt_adapter.modules import loadable
from kvmha.salt_adapter.states import converged

__version__ = "0.1.0"
__virtualname__ = "kvmha_notifications"
__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]


def __virtual__() -> str | tuple[bool, str]:
    return loadable(__virtualname__, __version__)


def managed(name: str, spec: dict[str, Any] | None = None, allow: str = "reload") -> dict[str, Any]:
    """Ensure that this node sends mail and webhooks as set in ``notifications``.

    Safe at any time. Without ``notifications`` in the pillar, any earlier setup is removed.

    .. code-block:: yaml

        Notifications are configured:
          kvmha_notifications.managed: []
    """
    return converged(__salt__, __opts__, name, "kvmha_notifications.plan", spec, allow=allow)
