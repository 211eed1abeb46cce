"""Manage the lockspace: the directory on a shared filesystem that holds virtlockd's leases."""

from functools import partial
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def lockspace_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the creation or the move of the lockspace directory. Changes nothing.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 virtlockd.lockspace_plan
    """
    return handlers.leases.Lockspace(_here(spec)).plan().to_dict()


@user_errors
def lockspace_apply(
    spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Create the lockspace directory; its filesystem must be mounted on this node.

    Safe to run at any time. A lockspace on another filesystem becomes a link to this one.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 virtlockd.lockspace_apply
    """
    return handlers.leases.Lockspace(_here(spec)).apply(expect).to_dict()


@user_errors
def leases_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the move of this host's leases to the lockspace. Changes nothing.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' virtlockd.leases_plan
    """
    return handlers.leases.HostLeases(_here(spec)).plan().to_dict()


@user_errors
def leases_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Move this host's leases to the lockspace. libvirt restarts, and VMs keep running.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt '*' virtlockd.leases_apply
    """
    return handlers.leases.HostLeases(_here(spec)).apply(expect).to_dict()
