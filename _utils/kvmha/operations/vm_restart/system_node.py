"""Restarting a VM through Pacemaker, so that it takes its new domain XML.

Two location constraints do it: one keeps the VM off all nodes until it has stopped, the other names
the node on which it starts. Both expire. So the VM comes back by itself when this process or its
node dies half-way, where ``crm_resource --restart`` would leave it stopped.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import Any

from lxml.builder import E

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan, restart_command
from kvmha.core.runner import Runner
from kvmha.operations.vm_power.system_node import cut_power
from kvmha.pacemaker import consequences, retries, services, steering, transitions
from kvmha.pacemaker import format_crm_simulate as crm_simulate
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker import system_simulation as simulation
from kvmha.pacemaker.cib import document as cib
from kvmha.pacemaker.consequences import Consequence
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms import stop_time


def plan(runner: Runner, vm: str, to: str = "", *, force: bool = False) -> Plan:
    """Return the restart of ``vm`` on the node ``to``, by default where it runs.

    The change ``hits`` every VM that stops with it. Raises Refused where Pacemaker would not stop
    the VM, not start it there, or not leave it there.
    """
    root, resource = cib.parse(pacemaker.require_cib(runner)), f"vm-{vm}"
    leftovers = steering.leftovers(root, resource)
    base, why = xml_text.text_of(root), f"salt-run kvmha.explain {vm}"
    status = pacemaker.status(runner)
    hosts = retries.hosts(status, resource)
    if not hosts and leftovers:
        begun = [node for item in leftovers for node in item.xpath("rule/expression/@value")]
        if to and to not in begun:
            raise Refused(f"another restart of {vm} was interrupted", hint=restart_command(vm))
        return Plan((Change(Action.RUN, f"vm:{vm}", None, "start; its restart was interrupted"),))
    if transition := transitions.of_status(status).get(resource):
        raise Refused(transition.text(vm), hint="wait for the end: salt-run kvmha.watch")
    if len(hosts) != 1:
        raise Refused(f"{vm} runs on {' and '.join(hosts) or 'no node'}", hint=why)
    target = to or hosts[0]
    stopping, starting, afterwards = _rehearse(runner, base, resource, target)
    if resource not in _interrupted(stopping):
        raise Refused(f"Pacemaker would not stop and start {vm} now", hint=why)
    if (resource, target) not in {(item.action.resource, item.action.target) for item in starting}:
        raise Refused(f"Pacemaker would not start {vm} on {target}", hint=why)
    if resource in {item.action.resource for item in afterwards}:
        raise Refused(f"Pacemaker would move {vm} away from {target} again", hint=why)
    expected = [*stopping, *starting, *afterwards]
    stopped, live = (
        _interrupted(expected),
        [item for item in expected if item.action.verb == "migrate"],
    )
    known = services.of_cib(root)
    hit = {name: known[name] for name in (resource, *sorted(stopped)) if name in known}
    names = tuple(service.name for service in hit.values() if service.is_machine)
    if force:
        hit[resource] = replace(hit[resource], is_forced=True)
    text = f"{'power off' if force else 'shut down'} on {hosts[0]}, start on {target}"
    return Plan(
        (Change(Action.RUN, f"vm:{vm}", None, text, Disruption.RESOURCE_RESTART, names),),
        placement={resource: (tuple(hosts), (target,))},
        impact=tuple(
            service.away(target if name == resource else "a node that Pacemaker chooses")
            for name, service in hit.items()
        )
        + consequences.impact(live, known),
    )


def _rehearse(
    runner: Runner, text: str, resource: str, target: str
) -> Iterator[tuple[Consequence, ...]]:
    """Yield what the cluster does with both constraints, then with one, then with none."""
    soon = time.time() + 600
    stop, start = steering.nowhere(resource, soon), steering.on_node(resource, target, soon)
    for constraints in ([stop, start], [start], []):
        result, text = simulation.rehearsed(runner, _with_only(text, resource, constraints))
        yield consequences.compare(crm_simulate.actions(result), ())


def _with_only(text: str, resource: str, constraints: list[Any]) -> str:
    root = cib.parse(text)
    steering.replace(root, [resource], constraints)
    return xml_text.text_of(root)


def _interrupted(expected: Iterable[Consequence]) -> set[str]:
    return {item.action.resource for item in expected if item.cost > Disruption.RELOAD}


def longest(spec: ClusterSpec, todo: Plan) -> float:
    """Return the seconds that ``todo`` may take by the timeouts of its VMs, one after the other."""
    names = {name for change in todo.changes for name in change.hits}
    vms = [vm for vm in spec.vms if vm.name in names]
    return sum(stop_time.of_vm(vm) + vm.start_timeout for vm in vms) / 1000


def apply(runner: Runner, vm: str, todo: Plan, seconds: float, *, force: bool = False) -> str:
    """Carry out ``todo``; return the node on which ``vm`` runs then.

    ``seconds`` is the limit for stopping, and again for starting. ``force`` cuts the VM's power, if
    it runs here. Raises KvmhaError when the VM did not stop or did not start.
    """
    resource, why = f"vm-{vm}", f"salt-run kvmha.explain {vm}"
    try:
        if todo.placement:
            _clear(runner, resource)
            (target,), now = todo.placement[resource][1], time.time()
            _edit(runner, "--create", steering.nowhere(resource, now + seconds))
            _edit(runner, "--create", steering.on_node(resource, target, now + 2 * seconds))
            if force:
                cut_power(runner, [vm], seconds)
            pacemaker.settle(runner, seconds)
            if retries.hosts(pacemaker.status(runner), resource):
                raise KvmhaError(f"{vm} did not stop", hint=why)
        _edit(runner, "--delete", E.rsc_location(id=f"kvmha-stop-{resource}"))
        pacemaker.settle(runner, seconds)
    finally:
        _clear(runner, resource)
    hosts = retries.hosts(pacemaker.status(runner), resource)
    if not hosts:
        raise KvmhaError(f"{vm} was shut down and did not start again", hint=why)
    return ", ".join(hosts)


def _clear(runner: Runner, resource: str) -> None:
    for constraint in steering.leftovers(cib.parse(pacemaker.require_cib(runner)), resource):
        _edit(runner, "--delete", constraint)


def _edit(runner: Runner, verb: str, constraint: Any) -> None:
    argv = ["cibadmin", verb, "--scope=constraints", "--xml-pipe"]
    runner.run(argv, stdin=xml_text.text_of(constraint))
