"""Set up the service that sends mail and webhooks about failures from each node.

``spec`` is the document below the pillar key ``kvmha``. Default: the minion's own pillar.
"""

from functools import partial
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the changes needed for this node to match ``notifications``. Changes nothing.

    Without ``notifications`` in the pillar, the service only keeps the history.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_notifications.plan
    """
    return handlers.units.Notifications(_here(spec)).plan().to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Apply the plan. Safe at any time: the cluster is not affected.

    Secrets are used only as the minion's own pillar specifies. ``expect`` (string, optional) is the
    digest of the approved plan. The call fails if the current plan differs.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_notifications.apply
    """
    return handlers.units.Notifications(_here(spec)).apply(expect).to_dict()
