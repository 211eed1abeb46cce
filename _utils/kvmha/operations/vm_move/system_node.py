"""Moving VMs by constraints that expire, and that are deleted once the VMs have arrived."""

from __future__ import annotations

import time
from contextlib import ExitStack
from typing import Any

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Plan
from kvmha.jobs.system_node_calls import Here, acts, looks
from kvmha.pacemaker import consequences, retries, services, steering, system_moves
from kvmha.pacemaker import format_crm_simulate as crm_simulate
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker import system_simulation as simulation
from kvmha.pacemaker.cib import document as cib
from kvmha.pacemaker.resources import migration_time
from kvmha.vms import stop_time
from kvmha.vms.system_lock import refuse_busy, vm_lock


@looks
def plan(here: Here, vms: tuple[str, ...], to: str) -> Plan:
    """Return the move of ``vms`` to the node ``to``, with all that moves or restarts with them.

    Raises Refused unless Pacemaker would take them there, and leave them there.
    """
    root, resources = cib.parse(pacemaker.require_cib(here.runner)), _resources(vms)
    base, is_begun = xml_text.text_of(root), bool(steering.leftovers(root, *resources))
    _steer(root, vms, to, 600)
    result, expected = simulation.preview(here.runner, base, xml_text.text_of(root))
    before, after = (
        crm_simulate.running(result.find("cluster_status")),
        crm_simulate.expected(result),
    )
    known = services.of_cib(root)
    expected = tuple(item for item in expected if item.action.resource in known)
    live = {item.action.resource for item in expected if item.action.verb == "migrate"}
    changes: list[Change] = []
    for vm, resource in zip(vms, resources, strict=True):
        why, hosts = f"salt-run kvmha.explain {vm}", before.get(resource, ())
        if not hosts and not is_begun:
            raise Refused(f"{vm} is not running", hint=why)
        if to not in after.get(resource, ()):
            raise Refused(f"Pacemaker would not run {vm} on {to}{_cause(here, vm, to)}", hint=why)
        if list(hosts) != [to]:
            refuse_busy(here.cluster.folder_of(here.vm(vm)))
            text = f"migrate live to {to}" if resource in live else f"shut down, start on {to}"
            others = {*resources} - {resource}
            own = (item for item in expected if item.action.resource not in others)
            changes += consequences.with_costs(
                [Change(Action.RUN, f"vm:{vm}", None, text)], own, {}, {}
            )
        elif steering.leftovers(cib.parse(base), resource):
            changes.append(Change(Action.RUN, f"vm:{vm}", None, "end its interrupted move"))
    if not changes:
        return Plan()
    _refuse_return(here, xml_text.text_of(root), vms, to)
    return Plan(
        tuple(changes),
        placement={
            name: nodes for name, nodes in crm_simulate.placement(result).items() if name in known
        },
        impact=consequences.impact(expected, known),
    )


def _cause(here: Here, vm: str, to: str) -> str:
    if to in here.vm(vm).avoid:
        return ": its avoid in the pillar lists that node"
    node = pacemaker.status(here.runner)["nodes"].get(to, {})
    if node.get("standby"):
        return ": that node is out of service"
    return "" if node.get("online") else ": that node is offline"


def _refuse_return(here: Here, steered: str, vms: tuple[str, ...], to: str) -> None:
    root = cib.parse(simulation.played(here.runner, steered))
    steering.replace(root, _resources(vms))
    after = crm_simulate.expected(simulation.simulate(here.runner, xml_text.text_of(root)))
    for vm in vms:
        if to not in after.get(f"vm-{vm}", ()):
            hint = f"change its prefer in the pillar; see salt-run kvmha.explain {vm}"
            raise Refused(f"Pacemaker would move {vm} away from {to} again", hint=hint)


@acts
def move(here: Here, vms: tuple[str, ...], to: str) -> Plan:
    """Move ``vms``; their locks keep a scheduled backup from beginning meanwhile."""
    placement = plan(here, vms, to).placement
    moving = [vm for vm in here.cluster.vms if vm.name in vms or f"vm-{vm.name}" in placement]
    seconds = (
        sum(
            max(stop_time.of_vm(vm), migration_time.to_target(here.cluster, vm)) + vm.start_timeout
            for vm in moving
        )
        / 1000
    )

    with ExitStack() as stack:
        for folder in map(here.cluster.folder_of, map(here.vm, vms)):
            stack.enter_context(vm_lock(folder, f"a move to {to}"))
        stack.callback(
            pacemaker.edit, here.runner, lambda root: steering.replace(root, _resources(vms))
        )
        system_moves.begin(here.runner, placement, lambda root: _steer(root, vms, to, seconds))
        system_moves.finish(here.runner, seconds)
    status = pacemaker.status(here.runner)
    for vm in vms:
        if (hosts := retries.hosts(status, f"vm-{vm}")) != [to]:
            text = f"{vm} did not arrive on {to}: it runs on {', '.join(hosts) or 'no node'}"
            raise KvmhaError(text, hint=f"salt-run kvmha.explain {vm}")
    return Plan(notes=tuple(f"{vm} runs on {to}" for vm in vms))


def _resources(vms: tuple[str, ...]) -> list[str]:
    return [f"vm-{vm}" for vm in vms]


def _steer(root: Any, vms: tuple[str, ...], to: str, seconds: float) -> None:
    constraints = (steering.on_node(name, to, time.time() + seconds) for name in _resources(vms))
    steering.replace(root, _resources(vms), constraints)
