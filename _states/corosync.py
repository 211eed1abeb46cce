"""Manage corosync on a node."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def managed(
    name: str,
    spec: dict[str, Any] | None = None,
    allow: str = "reload",
    path: str | None = None,
) -> dict[str, Any]:
    """Ensure that this node's ``corosync.conf`` matches the pillar, without restarting corosync.

    spec (dict)
        Cluster configuration, or an export. Default: the pillar key ``kvmha``.
    allow (str)
        Highest permitted impact. Default: ``reload``. ``cluster_stop`` permits changes that take
        effect only after a restart on all nodes.
    path (str)
        File to manage instead of corosync's own.

    .. code-block:: yaml

        corosync is configured:
          corosync.managed: []
    """
    return converged(
        __salt__, __opts__, name, "corosync.plan", "corosync.apply", spec, path=path, allow=allow
    )


def authkey_managed(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that this node has the cluster's key, from the pillar key ``kvmha_authkey``.

    Only fingerprints are shown.

    spec (dict)
        Cluster configuration. Default: the pillar key ``kvmha``.
    allow (str)
        Highest permitted impact. Default: ``reload``. ``cluster_stop`` permits a new key while
        corosync runs with the old one.

    .. code-block:: yaml

        The corosync key is installed:
          corosync.authkey_managed: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "corosync.authkey_plan",
        "corosync.authkey_apply",
        spec,
        allow=allow,
    )


def reloaded(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that the running corosync uses the votes, nodes and timeouts in its file.

    spec (dict)
        Cluster configuration. Default: the pillar key ``kvmha``.
    allow (str)
        Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        corosync has loaded its configuration:
          corosync.reloaded: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "corosync.running_plan",
        "corosync.running_apply",
        spec,
        allow=allow,
    )
