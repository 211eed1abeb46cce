"""Grow and move the disks of running VMs."""

from collections.abc import Callable
from typing import Any

from kvmha.salt_adapter.modules import loadable
from kvmha.salt_adapter.states import converged

__version__ = "0.1.0"
__virtualname__ = "libvirt_disk"
__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]


def __virtual__() -> str | tuple[bool, str]:
    return loadable(__virtualname__, __version__)


def current(name: str, spec: dict[str, Any] | None = None, allow: str = "reload") -> dict[str, Any]:
    """Ensure that the disks of VMs running here have the location and size set in the pillar.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        Move and grow VM disks:
          libvirt_disk.current: []
    """
    return converged(__salt__, __opts__, name, "libvirt_disk.plan", spec, allow=allow)


def rescanned(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that this node sees each VM LUN with at least the size set in the pillar.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        Rescan VM LUNs:
          libvirt_disk.rescanned: []
    """
    return converged(__salt__, __opts__, name, "libvirt_disk.rescan_plan", spec, allow=allow)
