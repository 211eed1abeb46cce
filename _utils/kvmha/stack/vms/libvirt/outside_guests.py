"""The service libvirt-guests, which shuts down the guests that the cluster does not manage."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host.services import Unit

_DEFINITIONS = "/etc/libvirt/qemu"


def unit(spec: ClusterSpec, root: Path = Path("/")) -> Unit:
    """Return the service as active if this host has such guests, and else as masked.

    It only acts at a shutdown if it is active, and then after Pacemaker: see ``desired_boot``.
    """
    defined = {path.stem for path in files.below(root, _DEFINITIONS).glob("*.xml")}
    if defined - {vm.name for vm in spec.vms}:
        return Unit("libvirt-guests", running=True, masked=False)
    return Unit("libvirt-guests", masked=True)
