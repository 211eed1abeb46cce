"""Restarting a VM through Pacemaker, so that it takes its new domain XML.

Two location constraints do it: one keeps the VM off all nodes until it has stopped, the other names
the node on which it starts. Both expire. So the VM comes back by itself when this process or its
node dies half-way, where ``crm_resource --restart`` would leave it stopped.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.names import vm_resource
from kvmha.core.plan import Action, Change, Disruption, Plan, restart_command
from kvmha.core.runner import Runner
from kvmha.core.values import ZERO
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.pacemaker import format_crm_simulate as crm_simulate
from kvmha.stack.pacemaker import pacemaker, transitions
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import history
from kvmha.stack.resources import migration_time, retries
from kvmha.stack.resources.transition import consequences, hanging, services, simulation, steering
from kvmha.stack.resources.transition.consequences import Consequence
from kvmha.stack.resources.transition.proposal import no_worse_than
from kvmha.stack.resources.transition.transition import plain, transition
from kvmha.stack.vm_power import cut_power
from kvmha.stack.vms.files.tasks import lock


@looks
def plan_restart(here: NodeContext, vm: str, to: str, force: bool) -> Plan:
    """Plan the restart of ``vm``; raise Refused if it is busy, or has undeployed changes."""
    from kvmha.stack.handlers import StepContext, domain  # noqa: PLC0415 - ADR 80

    folder, todo = here.cluster.folder_of(here.vm(vm)), plan(here.runner, vm, to, force=force)
    missing = domain.Domain(StepContext.of(here.minion), vm).plan()
    if todo.disruption and missing:
        lines = "; ".join(change.text() for change in missing.changes)
        text = f"{vm} would start without these changes, which are not deployed: {lines}"
        raise Refused(text, hint="salt-run kvmha.plan")
    return replace(todo, impact=(*lock.refuse_busy(folder), *todo.impact))


@acts
def restart(here: NodeContext, vm: str, to: str, force: bool, expect: str | None) -> Plan:
    """Restart ``vm``, if its plan still has the digest ``expect``."""
    todo = plan_restart(here, vm, to, force)
    todo.refuse_stale(expect)
    usual = migration_time.to_empty(here.cluster) + here.cluster.deadlines.resources
    seconds = longest(here.cluster, todo) or usual.total_seconds()
    lock.make_way(here.cluster.folder_of(here.vm(vm)), "a restart")
    return apply(here.runner, vm, todo, seconds, force=force, tell=here.tell)


def plan(runner: Runner, vm: str, to: str = "", *, force: bool = False) -> Plan:
    """Plan the restart of ``vm`` on the node ``to``, by default on its current host.

    The change's ``hits`` list every VM that stops with it. Raises Refused if Pacemaker would not
    stop the VM, not start it there, or not leave it there.
    """
    base = pacemaker.require_cib(runner)
    root, resource, why = cib.parse(base), vm_resource(vm), f"salt-run kvmha.explain {vm}"
    leftovers, status = steering.leftovers(root, resource), pacemaker.status(runner)
    pinned = [item.source for item in history.failed_migrations(root) if item.resource == resource]
    hosts = retries.hosts(status, resource) or pinned
    begun = transitions.of_status(status).get(resource)
    if not hosts and leftovers and not (begun and begun.state == "migrating"):
        nodes = [node for item in leftovers for node in item.xpath("rule/expression/@value")]
        if to and to not in nodes:
            raise Refused(f"another restart of {vm} was interrupted", hint=restart_command(vm))
        return Plan((Change(Action.RUN, f"vm:{vm}", None, "start; its restart was interrupted"),))
    if begun:
        raise Refused(begun.text(vm), hint="wait for the end: salt-run kvmha.watch")
    if len(hosts) != 1:
        raise Refused(f"{vm} runs on {' and '.join(hosts) or 'no node'}", hint=why)
    target = to or hosts[0]
    stopping, starting, afterwards = _simulate_phases(runner, base, resource, target)
    if _interrupted(stopping) - {resource}:  # perhaps by other commands
        anyway = crm_simulate.actions(simulation.simulate(runner, base))
        stopping = consequences.compare((item.action for item in stopping), anyway)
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


def _simulate_phases(
    runner: Runner, text: str, resource: str, target: str
) -> Iterator[tuple[Consequence, ...]]:
    """Simulate a restart; yield Pacemaker's actions for the stop, the start, and afterwards."""
    stop = partial(_stop, resource=resource, target=target, seconds=600)
    for change in (stop, partial(steering.let_start, resource=resource), steering.forget):
        change(root := cib.parse(text))
        result, text = simulation.rehearsed(runner, xml_text.text_of(root))
        expected = consequences.compare(crm_simulate.actions(result), ())
        places = crm_simulate.running(result.find("cluster_status"))
        hanging.refuse_stops(runner, root, expected, places)
        yield expected


def _stop(root: Any, resource: str, target: str, seconds: float) -> None:
    steering.keep_stopped(root, resource, time.time() + seconds)
    steering.send(root, {resource: target}, time.time() + 2 * seconds)


def _interrupted(expected: Iterable[Consequence]) -> set[str]:
    return {item.action.resource for item in expected if item.cost > Disruption.RELOAD}


def longest(spec: ClusterSpec, todo: Plan) -> float:
    """Return the longest time in seconds that ``todo`` may take: the sum of its VMs' timeouts."""
    names = {name for change in todo.changes for name in change.hits}
    vms = [vm for vm in spec.vms if vm.name in names]
    return sum((migration_time.to_stop(vm) + vm.start_timeout for vm in vms), ZERO).total_seconds()


def apply(
    runner: Runner,
    vm: str,
    todo: Plan,
    seconds: float,
    *,
    force: bool = False,
    tell: Callable[[str], None] = lambda _: None,
    while_stopped: Callable[[], None] = lambda: None,
) -> Plan:
    """Restart ``vm`` as planned in ``todo``, and return the changes made.

    The constraint that stops the VM expires after ``seconds``, so the VM starts again even if this
    process dies. With ``force``, a VM that runs on this node is powered off instead of shut down.
    Raises KvmhaError when the VM did not stop or did not start.
    """
    resource, began, stopped = vm_resource(vm), time.monotonic(), Plan()
    approved = no_worse_than(todo)
    try:
        if todo.placement:
            (target,) = todo.placement[resource][1]
            stop = partial(_stop, resource=resource, target=target, seconds=seconds)
            cut = partial(cut_power, runner, [vm] if force else (), seconds)
            edit = plain(runner, f"stop {vm}", stop, resource, is_task=True)
            stopped = transition(runner, edit, approved, tell, meanwhile=cut)
        while_stopped()
    finally:
        start = partial(steering.let_start, resource=resource)
        edit = plain(runner, f"start {vm}", start, resource, is_task=True)
        started = transition(runner, edit, approved, tell)
    why = f"salt-run kvmha.explain {vm}"
    if stopped and stopped.placement[resource][1]:
        raise KvmhaError(f"{vm} did not stop", hint=why)
    if not (hosts := started.placement[resource][1]):
        raise KvmhaError(f"{vm} was shut down and did not start again", hint=why)
    placement = {
        name: (stopped.placement.get(name, nodes)[0], nodes[1])
        for name, nodes in {**stopped.placement, **started.placement}.items()
    }
    note = f"{vm} runs on {', '.join(hosts)} after {time.monotonic() - began:.0f} s"
    return Plan(todo.changes, notes=(note,), placement=placement)
