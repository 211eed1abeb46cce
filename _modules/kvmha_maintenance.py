"""Provide the node functions for maintenance runners such as ``salt-run kvmha.restart_vm``.

``spec`` (dict) replaces the contents of the pillar key ``kvmha``. Default: the minion's pillar.
``expect`` (str) is the digest of a reviewed plan: the call fails if the plan has changed.
"""

import platform
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.fencing.system_start_delay import start_delay
from kvmha.fencing.system_watchdog import nowayout
from kvmha.health.gates import gate
from kvmha.health.system_incidents import incidents
from kvmha.host import system_packages as packages
from kvmha.jobs.system_node_calls import vm_named
from kvmha.operations.maintenance import system_services as services
from kvmha.operations.maintenance import system_standby as standby
from kvmha.operations.node_removal import system_node as removal
from kvmha.operations.patch import system_node as patch_node
from kvmha.operations.rolling_restart import system_node as restart
from kvmha.operations.vm_restart import system_node as vm_restart
from kvmha.pillar import load_own
from kvmha.salt_adapter.loading import virtual
from kvmha.salt_adapter.modules import at_work, disruptive, user_errors
from kvmha.salt_adapter.progress_events import tell
from kvmha.vms import system_lock as lock

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


@user_errors
def restart_vm_plan(
    vm: str, to: str = "", spec: dict[str, Any] | None = None, force: bool = False
) -> dict[str, Any]:
    """Return the plan and impact of restarting ``vm``. Changes nothing.

    ``to`` (str) is the node to start on. Fails if the pillar has undeployed changes for the VM,
    because the restart would not apply them.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.restart_vm_plan web1
    """
    return _restart(vm, to, spec, force).to_dict()


@user_errors
def restart_vm_apply(
    vm: str,
    to: str = "",
    spec: dict[str, Any] | None = None,
    expect: str | None = None,
    *,
    force: bool = False,
) -> dict[str, Any]:
    """Shut down ``vm`` through Pacemaker and start it again, on the node ``to`` if specified.

    On the VM's host, ``force`` (bool) cuts its power instead.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.restart_vm_apply web1 expect=0123456789abcdef
    """
    cluster, plan = load_own(__pillar__, spec), _restart(vm, to, spec, force)
    plan.refuse_stale(expect)
    limit = vm_restart.longest(cluster, plan) or gate("vms").deadline(cluster) / 1000
    lock.make_way(_folder(spec, vm), "a restart")
    done = vm_restart.apply(
        Runner(), vm, plan, limit, force=force, tell=partial(tell, __salt__, __opts__)
    )
    return done.to_dict() | incidents()


@user_errors
def standby_plan(
    hosts: list[str], reason: str, spec: dict[str, Any] | None = None
) -> dict[str, Any]:
    """Return the plan to put ``hosts`` (list) into standby, or to end it. Changes nothing.

    ``reason`` (str) is ``maintenance`` or ``patch``, or empty to end the standby. Fails if a VM
    could not run on any other node.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.standby_plan ha-host2 maintenance
    """
    load_own(__pillar__, spec)
    return standby.plan(Runner(), standby.standby(hosts, reason)).to_dict()


@user_errors
def standby_apply(
    hosts: list[str], reason: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Apply ``standby_plan``, and wait until all resources have moved.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.standby_apply ha-host2 maintenance
    """
    return _switch(standby.standby(hosts, reason), spec, expect)


@user_errors
def turns(hosts: list[str], spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the ``plans`` to take each of ``hosts`` out of service in turn. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.turns '[ha-host1, ha-host2]'
    """
    load_own(__pillar__, spec)
    return {"plans": [plan.to_dict() for plan in standby.plan_turns(Runner(), hosts).values()]}


@user_errors
def stop_all_plan(stopped: bool = True, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to stop all resources; ``stopped=False`` starts them. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.stop_all_plan
    """
    load_own(__pillar__, spec)
    return standby.plan(Runner(), standby.stop_all(stopped)).to_dict()


@user_errors
def stop_all_apply(
    stopped: bool = True, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Apply ``stop_all_plan``, and wait for it to complete.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.stop_all_apply expect=0123456789abcdef
    """
    return _switch(standby.stop_all(stopped), spec, expect)


@user_errors
@disruptive("stops Pacemaker on this node")
def stop_pacemaker(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Stop Pacemaker but not corosync. Refused while resources are active on this node.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.stop_pacemaker confirm=alpha
    """
    services.stop_pacemaker(Runner(), _name(spec))
    return {"pacemaker": False}


@user_errors
@disruptive("stops the cluster services on this node, and keeps them from starting")
def hold(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Stop and mask Pacemaker and corosync. Refused while resources are active on this node.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.hold confirm=alpha
    """
    services.hold(Runner(), _name(spec))
    return {"held": True}


@user_errors
@disruptive("starts the cluster services on this node, which may fence nodes that they do not see")
def start(spec: dict[str, Any] | None = None, delay: bool = True) -> dict[str, Any]:
    """Unmask and start the cluster services, and wait until this node is online.

    ``delay=False`` skips SBD's start delay, which lets a pending fencing of this node complete.
    That is safe only if no other node is fencing this one.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.start confirm=alpha
    """
    name = _name(spec)
    with start_delay(Runner(), skip=not delay):
        services.release(Runner())
        __salt__["kvmha.services_apply"](spec)
    restart.wait_online(Runner(), load_own(__pillar__, spec), name)
    return {"held": False}


@user_errors
def updates_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the available package updates, and whether a reboot is due. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.updates_plan
    """
    limit = load_own(__pillar__, spec).deadlines.packages
    offered = packages.in_time(limit, lambda: __salt__["pkg.list_upgrades"](refresh=True))
    return patch_node.plan(__salt__["pkg.list_pkgs"](), offered).to_dict()


@user_errors
@disruptive("installs all package updates on this node")
def update(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Install all updates on a node in maintenance; return how many, and whether to ``reboot``.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.update confirm=alpha
    """
    patch_node.refuse_in_service(Runner(), _name(spec))
    options = {}
    if __grains__["os_family"] == "Debian":
        packages.mend_dpkg(Runner())
        options["dist_upgrade"] = True  # a new kernel is a new package there
    limit = load_own(__pillar__, spec).deadlines.packages
    changed = packages.in_time(limit, lambda: __salt__["pkg.upgrade"](refresh=False, **options))
    return {"updated": len(changed), "reboot": bool(patch_node.plan({}, {}))}


@user_errors
@disruptive("reboots this node")
def reboot(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Reboot a node in maintenance in a few seconds; return the id of this ``boot``.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.reboot confirm=alpha
    """
    patch_node.refuse_in_service(Runner(), _name(spec))
    patch_node.reboot(Runner())
    return {"boot": patch_node.boot_id()}


@user_errors
def activity() -> dict[str, Any]:
    """Return the ``boot`` ID, and the running state and maintenance jobs as ``busy``.

    Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.activity
    """
    return {"boot": patch_node.boot_id(), "busy": at_work(__salt__)}


@user_errors
def leave_plan(cluster: str) -> dict[str, Any]:
    """Return the plan to remove this host from ``cluster``. Changes nothing; needs no pillar.

    ``nowayout`` is the driver of SBD's watchdog if that would reset the host when SBD stops.
    ``paused`` has the VMs that are paused or asleep here.
    ``power_cuts`` and ``failed_migrations`` have the epoch time of each VM's last one on this host.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.leave_plan alpha
    """
    plan = removal.plan_leave(cluster, platform.node())
    obstacles = {"nowayout": nowayout(), "paused": removal.paused(Runner())}
    return plan.to_dict() | obstacles | incidents()


@user_errors
def leave_apply(
    cluster: str, expect: str | None = None, migration_user: str = ""
) -> dict[str, Any]:
    """Apply ``leave_plan``. Refused while resources are active on this node.

    The result has ``power_cuts`` and ``failed_migrations``, as the plan has.

    :param str migration_user: The pillar's ``libvirt.migration.user``. Default: root.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.leave_apply alpha expect=0123456789abcdef
    """
    plan = removal.plan_leave(cluster, platform.node())
    plan.carry_out(expect, lambda: removal.leave(Runner(), plan.base, migration_user))
    return plan.to_dict() | incidents()


@user_errors
def forget_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the plan to remove former nodes from Pacemaker and SBD. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.forget_plan
    """
    return removal.plan_forget(Runner(), load_own(__pillar__, spec)).to_dict()


@user_errors
def forget_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Apply ``forget_plan``. Refused unless the former nodes are known to be down.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_maintenance.forget_apply
    """
    cluster, runner = load_own(__pillar__, spec), Runner()
    plan = removal.plan_forget(runner, cluster)
    plan.carry_out(expect, lambda: removal.forget(runner, cluster))
    return removal.as_done(runner, plan).to_dict()


def _name(spec: dict[str, Any] | None) -> str:
    return load_own(__pillar__, spec).name_of_minion(__opts__["id"])


def _switch(
    switches: list[standby.Switch], spec: dict[str, Any] | None, expect: str | None
) -> dict[str, Any]:
    """Apply ``switches``; wait even where they are set, since a killed run may have set them."""
    load_own(__pillar__, spec)
    return standby.apply(Runner(), switches, expect, partial(tell, __salt__, __opts__)).to_dict()


def _restart(vm: str, to: str, spec: dict[str, Any] | None, force: bool) -> Plan:
    plan = vm_restart.plan(Runner(), vm, to, force=force)
    missing = Plan.from_dict(__salt__["libvirt_domain.plan"](spec, vm))
    if plan.disruption and missing:
        lines = "; ".join(change.text() for change in missing.changes)
        text = f"{vm} would start without these changes, which are not deployed: {lines}"
        raise Refused(text, hint="salt-run kvmha.plan")
    return replace(plan, impact=(*lock.refuse_busy(_folder(spec, vm)), *plan.impact))


def _folder(spec: dict[str, Any] | None, vm: str) -> str:
    cluster = load_own(__pillar__, spec)
    return cluster.folder_of(vm_named(cluster, vm))
