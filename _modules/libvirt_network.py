"""Manage libvirt networks on this node.

The matching states are ``libvirt_domain.network_defined`` and ``network_absent``. If libvirt
does not respond because the cluster has not started yet, its systemd sockets are started.
"""

from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.stack.pillar import load_own
from kvmha.stack.vms.libvirt import desired_objects
from kvmha.stack.vms.libvirt import objects as libvirt_objects
from kvmha.stack.vms.libvirt.client import Libvirt

__grains__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def plan(network: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan defining a network, starting it and enabling autostart. Changes nothing.

    Settings without a pillar key are kept. The impact is ``resource_restart`` if the network
    must restart while running VMs use it.

    :param str network: Name of the network.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_network.plan lan
    """
    desired = desired_objects.network(load_own(__pillar__, spec), network)
    return libvirt_objects.plan(Libvirt(Runner()), desired).to_dict()


@user_errors
def apply(
    network: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Define a network from the pillar, start it and enable autostart.

    :param str network: Name of the network.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_network.apply lan
    """
    cluster = load_own(__pillar__, spec)
    libvirt, wake = libvirt_objects.connect(cluster, __grains__)
    return libvirt_objects.apply(
        libvirt, desired_objects.network(cluster, network), expect, wake
    ).to_dict()


@user_errors
def absent_plan(network: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the removal of a network, which need not be in the pillar. Changes nothing.

    Fails if running VMs use the network, and lists them.

    :param str network: Name of the network.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_network.absent_plan default
    """
    load_own(__pillar__, spec)
    return libvirt_objects.plan_absent(Libvirt(Runner()), "network", network).to_dict()


@user_errors
def absent_apply(
    network: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Stop and undefine a network; fail if a running VM uses it.

    :param str network: Name of the network.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_network.absent_apply default
    """
    libvirt, wake = libvirt_objects.connect(load_own(__pillar__, spec), __grains__)
    return libvirt_objects.apply_absent(libvirt, "network", network, expect, wake).to_dict()
