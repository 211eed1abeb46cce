"""Prepare a node for live migration."""

from collections.abc import Callable
from typing import Any

from kvmha.core.converge import committed
from kvmha.jobs.salt_adapter.loading import virtual

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def ready(name: str, spec: dict[str, Any] | None = None, allow: str = "reload") -> dict[str, Any]:
    """Ensure that this node has its keys and routes for migrations, and trusts the other nodes.

    If no VM migrates over SSH, the keys and the trust entries are removed.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        Set up migration keys:
          libvirt_migration.ready: []
    """
    return committed(
        name,
        plan=lambda: __salt__["libvirt_migration.plan"](spec),
        apply=lambda: __salt__["libvirt_migration.apply"](spec),
        test=__opts__["test"],
        allow=allow,
    )
