"""Manage o2cb, the classic OCFS2 cluster stack, with or without Pacemaker."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def managed(name: str, spec: dict[str, Any] | None = None, allow: str = "reload") -> dict[str, Any]:
    """Ensure ``cluster.conf`` and the o2cb settings match the pillar. Starts nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``reload``.

    .. code-block:: yaml

        o2cb is configured:
          o2cb.managed: []
    """
    return converged(__salt__, __opts__, name, "o2cb.plan", "o2cb.apply", spec, allow=allow)


def online(name: str, spec: dict[str, Any] | None = None, allow: str = "reload") -> dict[str, Any]:
    """Ensure the o2cb cluster is online on this node.

    Apply ``o2cb.managed`` first. Mounts nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``reload``.

    .. code-block:: yaml

        o2cb is online:
          o2cb.online:
            - require:
              - o2cb: o2cb is configured
    """
    return converged(
        __salt__, __opts__, name, "o2cb.online_plan", "o2cb.online_apply", spec, allow=allow
    )


def absent(
    name: str, spec: dict[str, Any] | None = None, allow: str = "resource_restart"
) -> dict[str, Any]:
    """Ensure this node is not a member of the o2cb cluster. Fails while a volume is mounted.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``resource_restart``.

    .. code-block:: yaml

        This node has left the o2cb cluster:
          o2cb.absent: []
    """
    return converged(
        __salt__, __opts__, name, "o2cb.absent_plan", "o2cb.absent_apply", spec, allow=allow
    )
