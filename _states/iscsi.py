"""Manage the iSCSI sessions of a node."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def logged_in(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure this node is logged in to the pillar's iSCSI targets, now and after each boot.

    Ignores other targets and never logs out. Changing the initiator name while sessions are open
    requires ``allow: resource_restart``.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``reload``.

    .. code-block:: yaml

        iSCSI sessions are open:
          iscsi.logged_in: []
    """
    return converged(__salt__, __opts__, name, "iscsi.plan", "iscsi.apply", spec, allow=allow)


def logged_out(
    name: str, target: str | None = None, portals: list[str] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure this node has no session and no node record for a target.

    Fails while a disk of the target is in use, and reports what is using it.

    :param str target: IQN of the target. Default: ``name``.
    :param list portals: Portals to log out of. Default: all.
    :param str allow: Highest impact allowed. Default: ``reload``.

    .. code-block:: yaml

        iqn.2026-11.com.example:old:
          iscsi.logged_out
    """
    iqn = target or name
    return converged(
        __salt__,
        __opts__,
        name,
        "iscsi.logout_plan",
        "iscsi.logout_apply",
        iqn,
        portals,
        allow=allow,
    )
