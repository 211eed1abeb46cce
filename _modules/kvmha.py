"""Manage a node's packages, host names, time service, firewall and cluster services.

``spec`` (dict) replaces the contents of the pillar key ``kvmha``. Default: the minion's pillar.
``expect`` (str) is the digest of a reviewed plan: the call fails if the plan has changed.
"""

import time
from collections.abc import Callable
from functools import partial
from typing import Any

from kvmha.core.errors import KvmhaError, texts
from kvmha.core.read_only import Upkeep, upkeep
from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.observing.facts.aspects import BASIC, known
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import gates
from kvmha.observing.readers import host as readers_host
from kvmha.observing.readers.on_node import observe
from kvmha.operations.steps.layout import node_layout
from kvmha.stack import handlers
from kvmha.stack.disks import rescan
from kvmha.stack.host import platforms
from kvmha.stack.host.homes import with_current_filesystems
from kvmha.stack.node_calls import Minion, NodeContext
from kvmha.stack.pillar import load_own

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def platform() -> str:
    """Return the name of this minion's platform, or fail if it is unsupported.

    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.platform
    """
    return platforms.for_grains(__grains__).name


@user_errors
def layout(spec: dict[str, Any] | None = None, sls: str = "") -> dict[str, Any]:
    """Return the data that the SLS files need to render for this node. Changes nothing.

    ``states`` are the contents of ``sls`` (str), such as ``kvmha.node.vms``. ``first`` is true on
    the first listed node. ``awaited`` lists disks that a preview cannot inspect before the SAN
    login. ``held`` is true while the cluster services are masked. If ``spec`` is invalid or this
    minion is not a node, ``valid`` is false, and the only state reports why.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.layout sls=kvmha.node.vms
    """
    try:
        cluster = handlers.packages.cluster_of_node(_here(spec))
    except KvmhaError:
        cluster = None
    return node_layout(cluster, sls, __opts__, __pillar__)


@user_errors
def disks_missing(spec: dict[str, Any] | None = None, scan: bool = False) -> list[str]:
    """Return the disks in the pillar that this node cannot use, with the reasons.

    Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param bool scan: If one is missing, have the kernel look for new LUNs in its iSCSI sessions.
        A later call shows the result. Default: False.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.disks_missing
    """
    missing = readers_host.disks_missing(load_own(__pillar__, spec))
    if missing and scan:
        upkeep(Upkeep.SCAN, lambda: missing.extend(rescan.find_new_luns()))
    return missing


@user_errors
def members_missing(spec: dict[str, Any] | None = None) -> list[str]:
    """Return the reasons why a new cluster's membership is incomplete, as this node sees it.

    The result is empty once the cluster has resources. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha.members_missing
    """
    cluster = load_own(__pillar__, spec)
    name = cluster.name_of_minion(__opts__["id"])
    observed = observe(
        NodeContext(
            Runner(), with_current_filesystems(cluster), name, minion=Minion(salt=__salt__)
        ),
        BASIC,
    )
    crm = known(observed.crm)
    if crm and crm.resources:
        return []
    return texts(gates.gate("quorate").problems(cluster, Snapshot(time.time(), (observed,))))


@user_errors
def packages_plan(spec: dict[str, Any] | None = None, available: bool = False) -> dict[str, Any]:
    """Return the plan to install this platform's missing packages. Changes nothing.

    With ``available=True`` or in test mode, fails if no repository provides a package.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.packages_plan
    """
    return handlers.packages.Packages(_here(spec), available).plan().to_dict()


@user_errors
def packages_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Install the missing packages. On Debian, their services are not started.

    Completes an interrupted installation first. This can take minutes on a slow disk.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.packages_apply
    """
    return handlers.packages.Packages(_here(spec)).apply(expect).to_dict()


@user_errors
def names_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to list all nodes in ``/etc/hosts``. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.names_plan
    """
    return handlers.host.Names(_here(spec)).plan().to_dict()


@user_errors
def names_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Write the nodes' names and link 0 addresses to kvmha's block in ``/etc/hosts``.

    This is safe at any time. The rest of the file is kept.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.names_apply
    """
    return handlers.host.Names(_here(spec)).apply(expect).to_dict()


@user_errors
def time_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to configure ``time.servers`` in chrony. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.time_plan
    """
    return handlers.host.TimeServers(_here(spec)).plan().to_dict()


@user_errors
def time_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Configure ``time.servers`` and start chrony, or restart it if the servers changed.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.time_apply
    """
    return handlers.host.TimeServers(_here(spec)).apply(expect).to_dict()


@user_errors
def firewall_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to allow cluster traffic, if firewalld is running. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.firewall_plan
    """
    return handlers.host.Firewall(_here(spec)).plan().to_dict()


@user_errors
def firewall_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Allow cluster traffic with the firewalld policy ``kvmha``.

    The policy applies in every zone, only to the nodes' addresses. firewalld is reloaded without
    dropping connections. Other zones and rules are kept.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.firewall_apply
    """
    return handlers.host.Firewall(_here(spec)).apply(expect).to_dict()


@user_errors
def services_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to enable, start or disable services. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.services_plan
    """
    return handlers.services.Services(_here(spec)).plan().to_dict()


@user_errors
def services_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Enable corosync, Pacemaker and libvirt, and start the cluster on this node.

    Includes sbd and corosync-qdevice if the pillar uses them. Never stops the cluster. Keeps
    systemd from starting ``dlm`` and, with volume groups, lvmlockd, because Pacemaker takes over.
    Masks ``libvirt-guests``, unless the host has VMs outside the cluster: then it is started.
    Creates a link if DLM would not find Pacemaker's library (Debian 13).
    Installs the services that wait for network and SAN after a boot, and fails while they wait.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.services_apply
    """
    return handlers.services.Services(_here(spec)).apply(expect).to_dict()


@user_errors
def restart_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the settings that await a restart of this node's cluster services.

    Shows the active and the desired value of each. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.restart_plan
    """
    return handlers.restart.Restart(_here(spec)).plan().to_dict()


@user_errors
def restart_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Restart Pacemaker, corosync and sbd on this node if ``restart_plan`` lists a setting.

    VMs move to other nodes first. Returns when the node is online and the cluster has settled.
    Restart only one node at a time, as ``salt-run kvmha.deploy allow=cluster_stop`` does.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha.restart_apply expect=0123456789abcdef
    """
    return handlers.restart.Restart(_here(spec)).apply(expect).to_dict()
