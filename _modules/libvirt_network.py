"""Manage libvirt networks on this node.

The matching states are ``libvirt_domain.network_defined`` and ``network_absent``. If libvirt
does not respond because the cluster has not started yet, its systemd sockets are started.
"""

from functools import partial
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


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
    return handlers.libvirt_objects.Network(_here(spec), network).plan().to_dict()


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
    return handlers.libvirt_objects.Network(_here(spec), network).apply(expect).to_dict()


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
    return handlers.libvirt_objects.Absent(_here(spec), "network", network).plan().to_dict()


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
    return handlers.libvirt_objects.Absent(_here(spec), "network", network).apply(expect).to_dict()
