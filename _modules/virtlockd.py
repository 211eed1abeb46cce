"""Manage the lockspace: the directory on a shared filesystem that holds virtlockd's leases."""

from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.stack.pillar import load_own
from kvmha.stack.vms.leases import leases
from kvmha.stack.vms.libvirt import daemons

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def lockspace_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the creation or the move of the lockspace directory. Changes nothing.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 virtlockd.lockspace_plan
    """
    return leases.plan_lockspace(load_own(__pillar__, spec)).to_dict()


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
    cluster = load_own(__pillar__, spec)
    plan = leases.plan_lockspace(cluster)
    plan.refuse_stale(expect)
    if plan:
        leases.apply_lockspace(Runner(), cluster)
    return plan.to_dict()


@user_errors
def leases_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the move of this host's leases to the lockspace. Changes nothing.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' virtlockd.leases_plan
    """
    cluster = load_own(__pillar__, spec)
    return leases.plan_host(cluster, cluster.name_of_minion(__opts__["id"])).to_dict()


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
    cluster, runner = load_own(__pillar__, spec), Runner()
    node = cluster.name_of_minion(__opts__["id"])
    plan = leases.plan_host(cluster, node)
    plan.refuse_stale(expect)
    if plan:
        leases.apply_host(runner, cluster, node, daemons.service(runner, __grains__))
    return plan.to_dict()
