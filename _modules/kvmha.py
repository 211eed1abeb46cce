"""Manage a node's packages, host names, time service, firewall and cluster services.

``spec`` (dict) replaces the contents of the pillar key ``kvmha``. Default: the minion's pillar.
``expect`` (str) is the digest of a reviewed plan: the call fails if the plan has changed.
"""

import time
from collections.abc import Callable
from functools import partial
from typing import Any

from kvmha.core.errors import KvmhaError, texts
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import unless_as_found, user_errors
from kvmha.jobs.salt_adapter.progress_events import tell
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import BASIC, known
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import gates
from kvmha.observing.readers import host as readers_host
from kvmha.observing.readers.on_node import observe
from kvmha.operations.deployment.system_layout import node_layout
from kvmha.operations.host.rolling_restart import on_node as restart
from kvmha.stack.corosync import corosync
from kvmha.stack.fencing.start_delay import start_delay
from kvmha.stack.host import boot, firewall, host, installation, platforms, services
from kvmha.stack.host.desired_packages import modules, packages_for, refuse_unavailable
from kvmha.stack.host.homes import housed
from kvmha.stack.host.services import Unit
from kvmha.stack.node_calls import Minion, NodeContext
from kvmha.stack.pillar import load_own
from kvmha.stack.pillar.document import PLANNED, refuse_other_forms
from kvmha.stack.storage import dlm
from kvmha.stack.storage.platform import tolerated
from kvmha.stack.vms.firmware import desired as firmware
from kvmha.stack.vms.libvirt import daemons, outside_guests

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


@user_errors
def platform() -> str:
    """Return the name of this minion's platform, or fail if it is unsupported.

    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.platform
    """
    return _platform().name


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
        cluster = _cluster_of_node(spec)
    except KvmhaError:
        cluster = None
    return node_layout(cluster, sls, __opts__, __pillar__)


@user_errors
def disks_missing(spec: dict[str, Any] | None = None) -> list[str]:
    """Return the disks in the pillar that this node cannot use, with the reasons.

    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.disks_missing
    """
    return readers_host.disks_missing(load_own(__pillar__, spec))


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
        NodeContext(Runner(), housed(cluster), name, minion=Minion(salt=__salt__)), BASIC
    )
    crm = known(observed.crm)
    if crm and crm.resources:
        return []
    return texts(gates.gate("quorate").problems(cluster, Snapshot(time.time(), (observed,))))


@user_errors
@unless_as_found("packages")
def packages_plan(spec: dict[str, Any] | None = None, available: bool = False) -> dict[str, Any]:
    """Return the plan to install this platform's missing packages. Changes nothing.

    With ``available=True`` or in test mode, fails if no repository provides a package.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.packages_plan
    """
    plan = _packages(_cluster_of_node(spec))
    if available or __opts__.get("test"):
        plan = installation.checked(plan, _platform().family)
    return plan.to_dict()


@user_errors
def packages_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Install the missing packages. On Debian, their services are not started.

    Completes an interrupted installation first. This can take minutes on a slow disk.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.packages_apply
    """
    cluster = _cluster_of_node(spec)
    plan = _packages(cluster)
    plan.refuse_stale(expect)
    installation.apply(plan, _platform().family, __salt__, cluster.deadlines.packages)
    return plan.to_dict()


@user_errors
@unless_as_found("hosts")
def names_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to list all nodes in ``/etc/hosts``. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.names_plan
    """
    return host.plan_names(load_own(__pillar__, spec)).to_dict()


@user_errors
def names_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Write the nodes' names and link 0 addresses to kvmha's block in ``/etc/hosts``.

    This is safe at any time. The rest of the file is kept.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.names_apply
    """
    cluster = load_own(__pillar__, spec)
    return host.plan_names(cluster).carry_out(expect, lambda: host.apply_names(cluster)).to_dict()


@user_errors
def time_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to configure ``time.servers`` in chrony. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.time_plan
    """
    return _time(load_own(__pillar__, spec), Runner()).to_dict()


@user_errors
def time_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Configure ``time.servers`` and start chrony, or restart it if the servers changed.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.time_apply
    """
    cluster, runner, platform_ = load_own(__pillar__, spec), Runner(), _platform()
    plan = _time(cluster, runner)
    plan.refuse_stale(expect)
    if any(change.address == "chrony:servers" for change in plan.changes):
        host.write_block(platform_.time_config, cluster.time.chrony_lines)
        runner.run(["systemctl", "try-restart", platform_.time_service])
    services.apply(runner, plan)
    return plan.to_dict()


@user_errors
@unless_as_found("firewall")
def firewall_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to allow cluster traffic, if firewalld is running. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.firewall_plan
    """
    return firewall.plan(Runner(), _fitted(spec)).to_dict()


@user_errors
def firewall_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Allow cluster traffic with the firewalld policy ``kvmha``.

    The policy applies in every zone, only to the nodes' addresses. firewalld is reloaded without
    dropping connections. Other zones and rules are kept.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.firewall_apply
    """
    cluster, runner = _fitted(spec), Runner()
    plan = firewall.plan(runner, cluster)
    return plan.carry_out(expect, lambda: firewall.apply(runner, cluster)).to_dict()


@user_errors
def services_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to enable, start or disable services. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.services_plan
    """
    return Plan.joined(_services(Runner(), load_own(__pillar__, spec))).to_dict()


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
    runner = Runner()
    links, at_boot, units = _services(runner, load_own(__pillar__, spec))
    plan = Plan.joined([links, at_boot, units])
    plan.refuse_stale(expect)
    dlm.apply(links)
    if at_boot:
        boot.install(runner)
    boot.require_startable()
    is_new = bool(units and __pillar__.get(PLANNED, {}).get("new")) and not host.was_node()
    with start_delay(runner, skip=is_new):  # a cluster that has never run fences nobody
        services.apply(runner, units)
    return plan.to_dict()


@user_errors
def restart_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the settings that await a restart of this node's cluster services.

    Shows the active and the desired value of each. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha.restart_plan
    """
    return _restart(_fitted(spec)).to_dict()


@user_errors
def restart_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Restart Pacemaker, corosync and sbd on this node if ``restart_plan`` lists a setting.

    VMs move to other nodes first. Returns when the node is online and the cluster has settled.
    Restart only one node at a time, as ``salt-run kvmha.deploy allow=cluster_stop`` does.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha.restart_apply expect=0123456789abcdef
    """
    cluster, runner = _fitted(spec), Runner()
    plan = _restart(cluster)
    plan.refuse_stale(expect)
    start, on_progress = partial(_start, runner, cluster), partial(tell, __salt__, __opts__)
    return (restart.apply(runner, cluster, plan, start, on_progress) if plan else plan).to_dict()


def _start(runner: Runner, cluster: ClusterSpec) -> None:
    services.apply(runner, services.plan(runner, _units(runner, cluster)))


def _restart(cluster: ClusterSpec) -> Plan:
    return restart.plan(Runner(), cluster, cluster.name_of_minion(__opts__["id"]))


def _fitted(spec: dict[str, Any] | None) -> ClusterSpec:
    """Return the cluster as this host's corosync takes it: its version decides on the ports."""
    return corosync.fitted(Runner(), load_own(__pillar__, spec), __grains__)


def _platform() -> platforms.Platform:
    return platforms.for_grains(__grains__)


def _cluster_of_node(spec: dict[str, Any] | None) -> ClusterSpec:
    """Return the cluster, which this minion must be a node of, and all nodes must agree on."""
    cluster = load_own(__pillar__, spec)
    cluster.name_of_minion(__opts__["id"])
    refuse_other_forms(__pillar__)
    return cluster


def _packages(cluster: ClusterSpec) -> Plan:
    chrony = [_platform().time_package] if cluster.time.servers else []
    refuse_unavailable(_platform(), cluster, tolerated(_platform(), cluster))
    needed = [*packages_for(_platform(), cluster, firmware.features(cluster)), *chrony]
    return installation.plan(needed, __salt__["pkg.list_pkgs"](), modules(cluster))


def _time(cluster: ClusterSpec, runner: Runner) -> Plan:
    name = _platform()
    block = host.plan_block(name.time_config, cluster.time.chrony_lines, name="chrony:servers")
    if not cluster.time.servers:
        return block
    units = [Unit(name.time_service, running=True)]
    return Plan.joined([block, services.plan(runner, units)])


def _services(runner: Runner, cluster: ClusterSpec) -> tuple[Plan, Plan, Plan]:
    """Return the plans for DLM's link to Pacemaker, the start at boot, and the services."""
    links = dlm.plan() if cluster.storage.uses_dlm else Plan()
    at_boot = Plan() if "services" in cluster.as_found else boot.plan()
    return links, at_boot, services.plan(runner, _units(runner, cluster))


def _units(runner: Runner, cluster: ClusterSpec) -> list[Unit]:
    if "services" in cluster.as_found:
        names = ["corosync-qdevice"] * bool(cluster.corosync.quorum.device.model) + ["pacemaker"]
        return [Unit(name, enabled=None, running=True) for name in names]
    lvm_units = ("lvmlockd", "lvmlocks") if cluster.storage.volume_groups else ()
    qdevice = [Unit("corosync-qdevice", running=True)]
    return [
        # sbd refuses to be started by hand: corosync brings it up (sbd.service, RequiredBy).
        *([Unit("sbd")] if cluster.fencing.sbd else []),
        Unit("corosync"),
        *(qdevice if cluster.corosync.quorum.device.model else []),
        Unit("pacemaker", running=True),
        *(Unit(name, running=True) for name in daemons.sockets(runner, cluster, __grains__)),
        Unit("dlm", enabled=False),
        *(Unit(name, enabled=False) for name in lvm_units),
        outside_guests.unit(cluster),
    ]
