"""Change the standby of nodes, or stop all resources, as planned by Pacemaker's scheduler."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.names import vm_name_of
from kvmha.core.plan import Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import settings
from kvmha.stack.pacemaker.cib.marks import REASONS
from kvmha.stack.resources import pinning
from kvmha.stack.resources.transition import consequences, simulation
from kvmha.stack.resources.transition.migrations import ahead_of
from kvmha.stack.resources.transition.outcome import MigrationFailed
from kvmha.stack.resources.transition.proposal import Proposal, allowing
from kvmha.stack.resources.transition.transition import transition


@immutable
class Switch:
    """A boolean attribute of ``node``, or a property of the cluster; off means not set."""

    name: str
    on: bool
    node: str = ""


def standby(nodes: Sequence[str], reason: str) -> list[Switch]:
    """Return the node attributes that put ``nodes`` into standby; an empty ``reason`` ends it.

    ``reason`` is one of REASONS, and names the job that needs the standby. It is stored in a node
    attribute, so that a later run knows which job left the node in standby if that job is killed.
    """
    if reason and reason not in REASONS:
        raise KvmhaError(f"reason: {reason!r} is unknown", hint=", ".join(REASONS))
    names = [f"kvmha-{reason}", "standby"] if reason else ["standby"]
    switches = [Switch(name, bool(reason), node) for name in names for node in nodes]
    others = [f"kvmha-{other}" for other in REASONS if other != reason]
    return switches + [Switch(name, False, node) for name in others for node in nodes]


def stop_all(on: bool) -> list[Switch]:
    """Return the setting that turns the cluster property ``stop-all-resources`` on or off."""
    return [Switch("stop-all-resources", on)]


def plan(runner: Runner, switches: Sequence[Switch]) -> Plan:
    """Plan to set ``switches``, with the impact on the VMs and IP addresses they interrupt.

    A node that leaves standby is planned as if it were online. Raises Refused, with all reasons, if
    resources would stay on a node in standby, a VM could run nowhere else, or a node would be
    fenced. A VM that is pinned to its host causes no refusal: it stops, and Pacemaker starts it
    again when the standby ends.
    """
    return _propose(runner, switches, pacemaker.require_cib(runner)).plan


def plan_turns(runner: Runner, nodes: Sequence[str]) -> dict[str, Plan]:
    """Return the moves when each of ``nodes`` in turn goes into standby and comes back."""
    text, turns = pacemaker.require_cib(runner), {}
    for node in nodes:
        leave = _propose(runner, standby([node], "patch"), text)
        back = _propose(runner, standby([node], ""), simulation.played(runner, leave.new))
        text, turns[node] = (
            simulation.played(runner, back.new),
            Plan.joined([leave.plan, back.plan]),
        )
    return turns


def apply(
    runner: Runner,
    switches: Sequence[Switch],
    expect: str | None = None,
    tell: Callable[[str], None] = lambda _: None,
) -> Plan:
    """Set all ``switches`` in a single CIB update.

    If they were set one by one, a VM could move to a node that goes into standby next. Raises
    StalePlan unless ``expect`` is the plan's digest. If a migration fails, the nodes stay in
    service.
    """
    nodes = [switch.node for switch in switches if switch.name == "standby" and switch.on]
    try:
        return transition(
            runner, partial(_propose, runner, switches), allowing(expect=expect), tell
        )
    except MigrationFailed as error:
        if not nodes:
            raise
        # Changes nothing unless the VMs could only be moved by the standby itself.
        transition(runner, partial(_propose, runner, standby(nodes, "")), tell=tell)
        text = f"{error.message}\n{', '.join(nodes)} stays in service"
        raise MigrationFailed(text, hint=error.hint) from None


def without_node(
    runner: Runner, node: str, restart: Callable[[], None], tell: Callable[[str], None]
) -> Plan:
    """Migrate the VMs off ``node``, and keep them away while ``restart`` stops Pacemaker there.

    The VMs move first, because a VM whose migration fails while Pacemaker is stopping would have to
    be restarted.
    """

    def edit(base: str) -> Proposal:
        empty = simulation.propose(
            runner, base, partial(_set, switch=Switch("standby", True, node))
        )
        return ahead_of(runner, base, empty) or Proposal(base)

    return transition(runner, edit, tell=tell, afterwards=restart)


def _propose(runner: Runner, switches: Sequence[Switch], base: str) -> Proposal:
    for switch in switches:
        if switch.name == "standby" and not switch.on:
            base = simulation.with_up(base, switch.node)
    root = cib.parse(base)
    changes = [change for switch in switches if (change := _set(root, switch))]
    proposal = simulation.preview(runner, base, xml_text.text_of(root))
    emptied = {switch.node for switch in switches if switch.on}
    pins = pinning.deployed(root)
    if emptied and (reasons := _obstacles(proposal, emptied, pins)):
        raise Refused("\n".join(reasons), hint="salt-run kvmha.explain NAME shows why")
    for item in proposal.expected:
        if item.action.resource in proposal.services and item.cost > Disruption.RELOAD:
            name = vm_name_of(item.action.resource)
            changes = [_with_impact(change, name, item.cost) for change in changes]
    leaving = (name for name, nodes in proposal.before.items() if emptied & {*nodes, ""})
    todo = proposal.priced(()).plan
    impact = (*todo.impact, *_fates_of_pinned(todo, pins, emptied))
    todo = replace(todo, changes=tuple(changes), impact=impact)
    return replace(proposal, plan=todo, subjects=tuple(leaving))


def _fates_of_pinned(todo: Plan, pins: Mapping[str, str], emptied: set[str]) -> Iterator[str]:
    for resource, (_, after) in todo.placement.items():
        vm, host = vm_name_of(resource), pins.get(resource)
        if host in emptied:
            yield f"{vm} is pinned to {host}, and stays down until that host is in service again"
        elif host in after:
            yield f"{vm} starts on {host}"


def _with_impact(change: Change, name: str, cost: Disruption) -> Change:
    """Return ``change``, marked as causing the disruption ``cost`` to the service ``name``.

    A change to an attribute that only records the reason for a standby is returned unmarked.
    """
    is_reason = change.address.rpartition("/")[2].removeprefix("kvmha-") in REASONS
    return change if is_reason else change.hitting(name, cost)


def _set(root: Any, switch: Switch) -> Change | None:
    """Apply ``switch`` to the CIB ``root``; return the change, or None if it is already set."""
    if switch.node:
        owners = root.xpath("configuration/nodes/node[@uname=$name]", name=switch.node)
        tag, where = "instance_attributes", f"node/{switch.node}/attribute"
    else:
        owners = root.xpath("configuration/crm_config")
        tag, where = "cluster_property_set", "property"
    if not owners:
        raise KvmhaError(f"Pacemaker has no node {switch.node}", hint="salt-run kvmha.deploy")
    new = "true" if switch.on else None
    old = settings.put(owners[0], tag, switch.name, new)
    return None if old == new else Change.between(f"cib:{where}/{switch.name}", old, new)


def _obstacles(proposal: Proposal, emptied: set[str], pinned: Collection[str]) -> list[str]:
    """Return why the nodes in ``emptied`` cannot be evacuated; "" stands for all nodes."""
    reasons = [
        f"{name} would stay on {node}: it is unmanaged or blocked"
        for name, nodes in proposal.after.items()
        for node in nodes
        if emptied & {node, ""}
    ]
    stopped = {action.resource for action in proposal.actions if action.verb == "stop"}
    stopped.difference_update(pinned)
    reasons += [
        f"no other node can take {service.name}"
        for name, service in proposal.services.items()
        if name in stopped and not proposal.after.get(name) and "" not in emptied
    ]
    fenced = (item.action for item in proposal.expected if item.action.fencing)
    return reasons + [consequences.sentence([action]) for action in fenced]
