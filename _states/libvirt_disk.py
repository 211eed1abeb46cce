"""Grow and move the disks of running VMs."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def current(name: str, spec: dict[str, Any] | None = None, allow: str = "reload") -> dict[str, Any]:
    """Ensure that the disks of VMs running here have the location and size set in the pillar.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        Move and grow VM disks:
          libvirt_disk.current: []
    """
    return converged(
        __salt__, __opts__, name, "libvirt_disk.plan", "libvirt_disk.apply", spec, allow=allow
    )


def rescanned(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that this node sees the new size of each enlarged LUN.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        Rescan LUNs:
          libvirt_disk.rescanned: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "libvirt_disk.rescan_plan",
        "libvirt_disk.rescan_apply",
        spec,
        allow=allow,
    )
