"""Set up virtlockd, which prevents a VM from running on two nodes."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def lockspace_made(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that virtlockd's lockspace directory exists on the shared filesystem.

    Otherwise virtlockd creates it on the local disk, underneath the mount point, if it starts
    before the filesystem is mounted.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        Create the lockspace:
          virtlockd.lockspace_made: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "virtlockd.lockspace_plan",
        "virtlockd.lockspace_apply",
        spec,
        allow=allow,
    )


def leases_moved(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that this host and its running VMs use the lockspace, after that has moved.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        Move the leases:
          virtlockd.leases_moved: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "virtlockd.leases_plan",
        "virtlockd.leases_apply",
        spec,
        allow=allow,
    )
