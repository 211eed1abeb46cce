"""Set the SELinux labels of libvirt's files on the cluster's filesystems."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def labelled(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that SELinux, if enabled, lets libvirt use the filesystems that are mounted here.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        The filesystems are labelled for libvirt:
          kvmha_selinux.labelled: []
    """
    return converged(
        __salt__, __opts__, name, "kvmha_selinux.plan", "kvmha_selinux.apply", spec, allow=allow
    )
