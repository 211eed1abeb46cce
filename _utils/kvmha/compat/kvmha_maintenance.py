"""The adapters of the module ``kvmha_maintenance``: see ``adapters``."""

from __future__ import annotations

from kvmha.compat.adapters import Answer, Salt, Spec, context, disrupts, minion_of
from kvmha.observing.readers.incidents import incidents
from kvmha.operations.cluster.shutdown import on_node as shutdown
from kvmha.operations.host.maintenance import on_node as maintenance
from kvmha.operations.host.patch import on_node as patch
from kvmha.operations.host.removal import on_node as removal
from kvmha.operations.vm.restart import on_node as vm_restart
from kvmha.stack.node_calls import at_work


def restart_vm_plan(
    salt: Salt, vm: str, to: str = "", spec: Spec = None, force: bool = False
) -> Answer:
    """Changes nothing. Example: ``restart_vm_plan web1``."""
    return vm_restart.plan_restart(context(salt, spec), vm, to, force=force).to_dict()


def restart_vm_apply(
    salt: Salt,
    vm: str,
    to: str = "",
    spec: Spec = None,
    expect: str | None = None,
    *,
    force: bool = False,
) -> Answer:
    """Example: ``restart_vm_apply web1 expect=0123456789abcdef``."""
    done = vm_restart.restart(context(salt, spec), vm, to, force, expect)
    return done.to_dict() | incidents()


def standby_plan(salt: Salt, hosts: list[str], reason: str, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``standby_plan ha-host2 maintenance``."""
    return maintenance.plan_standby(context(salt, spec), hosts, reason).to_dict()


def standby_apply(
    salt: Salt, hosts: list[str], reason: str, spec: Spec = None, expect: str | None = None
) -> Answer:
    """Example: ``standby_apply ha-host2 maintenance``."""
    return maintenance.set_standby(context(salt, spec), hosts, reason, expect).to_dict()


def turns(salt: Salt, hosts: list[str], spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``turns '[ha-host1, ha-host2]'``."""
    plans = maintenance.plan_turns(context(salt, spec), hosts)
    return {"plans": [plan.to_dict() for plan in plans.values()]}


def stop_all_plan(salt: Salt, stopped: bool = True, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``stop_all_plan``."""
    return shutdown.plan_stop_all(context(salt, spec), stopped=stopped).to_dict()


def stop_all_apply(
    salt: Salt, stopped: bool = True, spec: Spec = None, expect: str | None = None
) -> Answer:
    """Example: ``stop_all_apply expect=0123456789abcdef``."""
    return shutdown.stop_all(context(salt, spec), expect, stopped=stopped).to_dict()


@disrupts("stops Pacemaker on this node")
def stop_pacemaker(salt: Salt, spec: Spec = None) -> Answer:
    """Example: ``stop_pacemaker confirm=alpha``."""
    maintenance.stop_pacemaker(context(salt, spec))
    return {"pacemaker": False}


@disrupts("stops the cluster services on this node, and keeps them from starting")
def hold(salt: Salt, spec: Spec = None) -> Answer:
    """Example: ``hold confirm=alpha``."""
    maintenance.hold(context(salt, spec))
    return {"held": True}


@disrupts("starts the cluster services on this node, which may fence nodes that they do not see")
def start(salt: Salt, spec: Spec = None, delay: bool = True) -> Answer:
    """Example: ``start confirm=alpha``."""
    maintenance.start(context(salt, spec), delay=delay)
    return {"held": False}


def updates_plan(salt: Salt, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``updates_plan``."""
    return patch.plan_updates(context(salt, spec)).to_dict()


@disrupts("installs all package updates on this node")
def update(salt: Salt, spec: Spec = None) -> Answer:
    """Example: ``update confirm=alpha``."""
    updated = patch.update(context(salt, spec))
    return {"updated": updated.packages, "reboot": updated.needs_reboot}


@disrupts("reboots this node")
def reboot(salt: Salt, spec: Spec = None) -> Answer:
    """Example: ``reboot confirm=alpha``."""
    return {"boot": patch.reboot(context(salt, spec))}


def activity(salt: Salt) -> Answer:
    """Changes nothing. Example: ``activity``."""
    return {"boot": patch.boot_id(minion_of(salt)), "busy": at_work(salt["__salt__"])}


def leave_plan(salt: Salt, cluster: str) -> Answer:
    """Changes nothing. Example: ``leave_plan alpha``."""
    departure = removal.plan_departure(minion_of(salt), cluster)
    obstacles = {"nowayout": departure.nowayout, "paused": list(departure.paused)}
    return departure.plan.to_dict() | obstacles | incidents()


def leave_apply(
    salt: Salt, cluster: str, expect: str | None = None, migration_user: str = ""
) -> Answer:
    """Example: ``leave_apply alpha expect=0123456789abcdef``."""
    return removal.depart(minion_of(salt), cluster, expect, migration_user).to_dict() | incidents()
