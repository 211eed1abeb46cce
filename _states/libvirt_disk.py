"""States of the disks of VMs that are in use."""

from typing import Any

from kvmha.salt_adapter.modules import loadable
from kvmha.salt_adapter.states import converged

__version__ = "0.1.0"
__virtualname__ = "libvirt_disk"


def __virtual__():
    return loadable(__virtualname__, __version__)


def current(name: str, spec: dict[str, Any] | None = None, allow: str = "reload") -> dict[str, Any]:
    """Ensure that the VMs which run here have their disks where, and as large as, the pillar says.

    .. code-block:: yaml

        Disks of running VMs have their place and size:
          libvirt_disk.current: []
    """
    return converged(__salt__, __opts__, name, "libvirt_disk.plan", spec, allow=allow)


def rescanned(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that this node sees the LUNs of VMs at least as large as the pillar says.

    .. code-block:: yaml

        LUNs that have grown are seen in their size:
          libvirt_disk.rescanned: []
    """
    return converged(__salt__, __opts__, name, "libvirt_disk.rescan_plan", spec, allow=allow)
