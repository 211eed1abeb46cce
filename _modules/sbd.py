"""Manage SBD, which fences nodes with a watchdog and poison pills on shared disks."""

from functools import partial
from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import disruptive, user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers
from kvmha.stack.fencing import sbd, watchdog_reset
from kvmha.stack.host import host
from kvmha.stack.pillar import load_own

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the SBD configuration of this node. Changes nothing.

    The plan covers the sbd settings, a systemd drop-in with the start timeout, the watchdog driver
    (now and at boot), and enabling the service. If the pillar has no SBD, everything except the
    settings is removed. Notes show how the timeouts are calculated.

    Changing the settings of a running sbd has the impact *cluster_stop*, because sbd reads them
    only when the cluster services start. Fails if there is no watchdog and no driver is specified.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' sbd.plan
    """
    return handlers.sbd.Settings(_here(spec)).plan().to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Configure SBD on this node. Starts and stops nothing.

    Only a deployment can change the SBD disks of an existing cluster.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 sbd.apply
    """
    return handlers.sbd.Settings(_here(spec)).apply(expect).to_dict()


@user_errors
def device_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the initialization of the SBD disks. Changes nothing.

    A header with the correct timeouts is kept. Other data on the disk causes an error that
    describes it, unless ``consent:overwrite`` in the pillar lists the disk; the impact is then
    *data_loss*.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 sbd.device_plan
    """
    return handlers.sbd.Headers(_here(spec)).plan().to_dict()


@user_errors
def device_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Write a header to each SBD disk that needs one.

    Run this on one node only.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 sbd.device_apply
    """
    return handlers.sbd.Headers(_here(spec)).apply(expect).to_dict()


@user_errors
def header_missing(spec: dict[str, Any] | None = None) -> list[str]:
    """Check on a new node whether the first node has initialized the SBD disks. Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: Reasons why sbd cannot start yet. Empty if more than half of the disks have the
        cluster's header, if there are no SBD disks, or if Pacemaker has run on this node before.

    CLI Example:

    .. code-block:: bash

        salt ha-host2 sbd.header_missing
    """
    return [] if host.was_node() else sbd.unprepared(load_own(__pillar__, spec))


@user_errors
def status(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the slots on each SBD disk, and this node's service and watchdog. Changes nothing.

    A healthy node has the message ``clear`` in its slot on every disk. ``mode`` is ``disk``,
    ``diskless`` or ``off``. An unreadable disk has an ``error``. ``level`` is ``ok``, ``degraded``
    (the remaining disks can still fence) or ``lost`` (they cannot).

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 sbd.status
    """
    return sbd.status(Runner(), load_own(__pillar__, spec))


@user_errors
@disruptive("writes a test message into the slots of {node} on every SBD disk", hits="node")
def test(node: str, spec: dict[str, Any] | None = None) -> dict[str, str]:
    """Send a test message to a node through each SBD disk.

    This is harmless: sbd on the target only logs the message. The message takes the same path as a
    poison pill, and the call takes as long as msgwait. If the target does not read the message, the
    error names the disk.

    Repeat the node's name as ``confirm``. With ``test=True``, nothing is sent.

    :param str node: Name of the target node.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The content of the node's slot on each disk afterwards.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 sbd.test ha-host2 confirm=ha-host2
    """
    return sbd.test(Runner(), load_own(__pillar__, spec), node)


@user_errors
@disruptive("resets {node} with its watchdog, without a shutdown", hits="node")
def test_watchdog(node: str, spec: dict[str, Any] | None = None) -> None:
    """Test the watchdog of this host by letting it reset the host.

    If the watchdog works, the host resets after the watchdog timeout and the call never returns.
    Otherwise the call fails. It is refused while the host runs VMs or cluster services, or has a
    filesystem of the cluster mounted.

    Repeat the node's name as ``confirm``. With ``test=True``, nothing is done.

    :param str node: Name of this node. On any other node, the call is refused.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 sbd.test_watchdog ha-host1 confirm=ha-host1
    """
    cluster = load_own(__pillar__, spec)
    watchdog_reset.reset(Runner(), cluster, node, cluster.name_of_minion(__opts__["id"]))
