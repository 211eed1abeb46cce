"""Manage multipath on a node."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def managed(name: str, spec: dict[str, Any] | None = None, allow: str = "reload") -> dict[str, Any]:
    """Ensure multipath is configured, running and enabled.

    Safe at any time; other settings in multipath.conf are kept. Apply this state before the iSCSI
    login, so that multipath claims each path before anything else can use it.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``reload``.

    .. code-block:: yaml

        Multipath is configured:
          multipath.managed: []
    """
    return converged(
        __salt__, __opts__, name, "multipath.plan", "multipath.apply", spec, allow=allow
    )


def alias_absent(name: str, alias: str | None = None, allow: str = "reload") -> dict[str, Any]:
    """Ensure an alias is absent from multipath.conf.

    :param str alias: Multipath alias. Default: ``name``.
    :param str allow: Highest impact allowed. Default: ``reload``.

    .. code-block:: yaml

        oldstore:
          multipath.alias_absent
    """
    target = alias or name
    return converged(
        __salt__,
        __opts__,
        name,
        "multipath.alias_absent_plan",
        "multipath.alias_absent_apply",
        target,
        allow=allow,
    )
