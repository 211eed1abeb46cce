"""Restarting one VM on request: at once, or in a maintenance window."""

from __future__ import annotations

from datetime import datetime
from typing import Any

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Plan
from kvmha.core.wait import pause
from kvmha.maintenance.system_vm_restart import longest
from kvmha.maintenance.window import next_start
from kvmha.master import system_lock as lock
from kvmha.master.system_health import observe
from kvmha.master.system_salt import Master
from kvmha.salt_adapter.call_minions import call_all_minions
from kvmha.salt_adapter.modules import refuse_unconfirmed
from kvmha.schema.cluster import ClusterSpec
from kvmha.schema.rule_helpers import known


def apply(
    master: Master,
    vm: str,
    *,
    to: str = "",
    window: str = "",
    confirm: str = "",
    test: bool = False,
) -> dict[str, Any]:
    """Restart ``vm`` and return what was done, as a plan; see ``salt-run kvmha.restart_vm``.

    After a wait for ``window`` it is planned again, and refused if it then stops other VMs than
    those in ``confirm``.
    """
    pillar, cluster = master.cluster(None)
    order = {"spec": pillar, "vm": vm, "to": to}
    _refuse_unknown(cluster, vm, to)
    if test or window:
        _, todo = _plan(master, cluster, order)
        start = next_start(window, datetime.now(), longest(cluster, todo))
        when = [f"begins at {start:%Y-%m-%d %H:%M}, by the master's clock"] * bool(window)
        if test:
            return todo.noted(*when, f"to do it, say confirm={_names(vm, todo)}").to_dict()
        _refuse_unconfirmed(confirm, vm, todo)
        master.progress(f"the restart of {vm} {when[0]}")
        pause(max(start.timestamp() - datetime.now().timestamp(), 0))
    lock.acquire(master, cluster, f"the restart of {vm}")
    node, todo = _plan(master, cluster, order)
    _refuse_unconfirmed(confirm, vm, todo)
    for line in todo.impact:
        master.progress(line)
    order["expect"] = todo.digest
    function = "kvmha_maintenance.restart_vm_apply"
    done = call_all_minions(master.cmd, cluster, function, order, nodes={node})[node]
    return Plan(todo.changes, notes=Plan.from_dict(done).notes).to_dict()


def _plan(master: Master, cluster: ClusterSpec, order: dict[str, str]) -> tuple[str, Plan]:
    """Return the node that does it, and its plan; the VM's host can read its domain XML."""
    snapshot = observe(master, cluster, order["spec"])
    able = [node.name for node in snapshot.nodes if node.pacemaker and node.quorate]
    if not able:
        raise Refused("no node that answers has quorum", hint="salt-run kvmha.status")
    node = next((name for name in snapshot.hosts(order["vm"]) if name in able), able[0])
    function = "kvmha_maintenance.restart_vm_plan"
    answers = call_all_minions(master.cmd, cluster, function, order, nodes={node})
    return node, Plan.from_dict(answers[node])


def _refuse_unknown(cluster: ClusterSpec, vm: str, to: str) -> None:
    vms, nodes = [item.name for item in cluster.vms], [node.name for node in cluster.nodes]
    if vm not in vms:
        raise KvmhaError(f"the pillar has no VM {vm!r}", hint=known(vm, vms))
    if to and to not in nodes:
        raise KvmhaError(f"the pillar has no node {to!r}", hint=known(to, nodes))


def _names(vm: str, todo: Plan) -> str:
    """Return what ``confirm`` has to be: all VMs that stop."""
    return ",".join(dict.fromkeys([vm, *(name for change in todo.changes for name in change.hits)]))


def _refuse_unconfirmed(confirm: str, vm: str, todo: Plan) -> None:
    refuse_unconfirmed(confirm, _names(vm, todo), f"restarts {_names(vm, todo).replace(',', ', ')}")
