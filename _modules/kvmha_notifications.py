"""Set up the service that sends mail and webhooks about failures from each node.

``spec`` is the document below the pillar key ``kvmha``. Default: the minion's own pillar.
"""

from typing import Any

from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.stack.notifications import notifications
from kvmha.stack.notifications.desired import Settings
from kvmha.stack.pillar import load_own
from kvmha.stack.pillar.document import secret_of

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the changes needed for this node to match ``notifications``. Changes nothing.

    Without ``notifications`` in the pillar, the service only keeps the history.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_notifications.plan
    """
    return _plan(spec).to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Apply the plan. Safe at any time: the cluster is not affected.

    Secrets are used only as the minion's own pillar specifies. ``expect`` (string, optional) is the
    digest of the approved plan. The call fails if the current plan differs.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_notifications.apply
    """
    runner, settings = Runner(), _settings(spec)
    # Otherwise a caller could have any secret sent to a mail server of their own.
    if settings.secrets and settings.notifications != load_own(__pillar__).notifications:
        hint = "put notifications into the minion's pillar"
        raise Refused("a passed spec cannot choose where secrets are sent", hint=hint)
    return _plan(spec).carry_out(expect, lambda: notifications.apply(runner, settings)).to_dict()


def _plan(spec: dict[str, Any] | None) -> Plan:
    is_wanted = notifications.is_wanted(load_own(__pillar__, spec))
    return notifications.plan(Runner(), _settings(spec)) if is_wanted else Plan()


def _settings(spec: dict[str, Any] | None) -> Settings:
    cluster = load_own(__pillar__, spec)
    references = cluster.notifications.secrets.values()
    secrets = {reference: secret_of(__pillar__, reference) for reference in references}
    node = cluster.name_of_minion(__opts__["id"])
    return Settings(cluster.cluster.name, node, cluster.notifications, secrets)
