"""Emptying nodes, or the whole cluster, and using them again: planned by Pacemaker's scheduler."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from lxml.builder import E

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Change, Disruption, Placement, Plan
from kvmha.core.runner import Runner
from kvmha.pacemaker import consequences, services, system_moves
from kvmha.pacemaker import format_crm_simulate as crm_simulate
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker import system_simulation as simulation
from kvmha.pacemaker.cib import document as cib
from kvmha.pacemaker.cib.marks import REASONS


@dataclass(frozen=True)
class Switch:
    """A boolean attribute of ``node``, or a property of the cluster; off means not set."""

    name: str
    on: bool
    node: str = ""


def standby(nodes: Sequence[str], reason: str) -> list[Switch]:
    """Return what puts ``nodes`` into standby for one of REASONS; an empty ``reason`` ends that.

    By the reason the next run knows what a killed one began.
    """
    if reason and reason not in REASONS:
        raise KvmhaError(f"reason: {reason!r} is unknown", hint=", ".join(REASONS))
    names = [f"kvmha-{reason}", "standby"] if reason else ["standby"]
    switches = [Switch(name, bool(reason), node) for name in names for node in nodes]
    others = [f"kvmha-{other}" for other in REASONS if other != reason]
    return switches + [Switch(name, False, node) for name in others for node in nodes]


def stop_all(on: bool) -> list[Switch]:
    """Return what stops all resources in the order of their constraints, or lets them start."""
    return [Switch("stop-all-resources", on)]


def plan(runner: Runner, switches: Sequence[Switch]) -> Plan:
    """Return the changes of ``switches``, priced by the VMs and addresses that they interrupt.

    A node that leaves standby is planned as if it had joined. Raises Refused, with all reasons,
    where a node would not get empty, a VM would find no other place, or a node would be fenced.
    """
    return _plan(runner, pacemaker.require_cib(runner), switches)[0]


def plan_turns(runner: Runner, nodes: Sequence[str]) -> dict[str, Plan]:
    """Return what moves when each of ``nodes`` in turn goes into standby and comes back."""
    text, turns = pacemaker.require_cib(runner), {}
    for node in nodes:
        leave, text = _plan(runner, text, standby([node], "patch"))
        back, text = _plan(runner, simulation.played(runner, text), standby([node], ""))
        text, turns[node] = simulation.played(runner, text), Plan.joined([leave, back])
    return turns


def placement_without(runner: Runner, text: str, node: str) -> Mapping[str, Placement]:
    """Return what moves where when ``node`` is emptied in the CIB ``text``, whatever must stop."""
    root = cib.parse(text)
    _set(root, Switch("standby", True, node))
    return crm_simulate.placement(simulation.preview(runner, text, xml_text.text_of(root))[0])


def _plan(runner: Runner, base: str, switches: Sequence[Switch]) -> tuple[Plan, str]:
    """Return the plan for the CIB ``base``, and the CIB with its changes."""
    for switch in switches:
        if switch.name == "standby" and not switch.on:
            base = simulation.with_up(base, switch.node)
    root = cib.parse(base)
    changes = [change for switch in switches if (change := _set(root, switch))]
    result, expected = simulation.preview(runner, base, xml_text.text_of(root))
    known = services.of_cib(root)
    emptied = {switch.node for switch in switches if switch.on}
    if emptied and (reasons := _obstacles(result, emptied, known)):
        raise Refused("\n".join(reasons), hint="salt-run kvmha.explain NAME shows why")
    for item in expected:
        service = known.get(item.action.resource)
        if service and item.cost > Disruption.RELOAD:
            name = item.action.resource.removeprefix("vm-")
            changes = [_with_impact(change, name, item.cost) for change in changes]
    moved = {name: nodes for name, nodes in crm_simulate.placement(result).items() if name in known}
    todo = Plan(tuple(changes), placement=moved, impact=consequences.impact(expected, known))
    return todo, xml_text.text_of(root)


def apply(
    runner: Runner,
    switches: Sequence[Switch],
    seconds: float,
    expect: str | None = None,
    on_progress: Callable[[str], None] = lambda _: None,
) -> Plan:
    """Set ``switches`` at once, and wait at most ``seconds`` until the cluster has followed.

    One after the other, a VM could move to a node that is emptied next. The VMs go where the
    returned plan says. Raises StalePlan unless ``expect`` is its digest.
    """

    def edit(root: Any) -> None:
        for switch in switches:
            _set(root, switch)

    def begin() -> Plan:
        todo = plan(runner, switches)
        todo.refuse_stale(expect)
        system_moves.begin(runner, todo.placement, edit)
        return todo

    done = pacemaker.between_starts(runner, begin, on_progress)
    system_moves.finish(runner, seconds)
    return done


def _with_impact(change: Change, name: str, cost: Disruption) -> Change:
    """Return ``change`` with its price; the attributes that only keep a reason have none."""
    is_reason = change.address.rpartition("/")[2].removeprefix("kvmha-") in REASONS
    return change if is_reason else change.hitting(name, cost)


def _set(root: Any, switch: Switch) -> Change | None:
    """Edit the CIB ``root``; return the change, None where it is so already."""
    if switch.node:
        owners = root.xpath("configuration/nodes/node[@uname=$name]", name=switch.node)
        tag, where = "instance_attributes", f"node/{switch.node}/attribute"
    else:
        owners, tag, where = (
            root.xpath("configuration/crm_config"),
            "cluster_property_set",
            "property",
        )
    if not owners:
        raise KvmhaError(f"Pacemaker has no node {switch.node}", hint="salt-run kvmha.deploy")
    pairs = owners[0].xpath("*/nvpair[@name=$name]", name=switch.name)
    old, new = pairs[0].get("value") if pairs else None, "true" if switch.on else None
    if old == new:
        return None
    for pair in pairs:
        pair.getparent().remove(pair)
    if new:
        # The sets and ids that crm_attribute uses.
        identity = f"nodes-{owners[0].get('id')}" if switch.node else "cib-bootstrap-options"
        if not owners[0].xpath("*[@id=$id]", id=identity):
            owners[0].append(E(tag, id=identity))
        (values,) = owners[0].xpath("*[@id=$id]", id=identity)
        values.append(E.nvpair(id=f"{identity}-{switch.name}", name=switch.name, value=new))
    return Change.between(f"cib:{where}/{switch.name}", old, new)


def _obstacles(result: Any, emptied: set[str], known: dict[str, services.Service]) -> list[str]:
    """Return why the nodes ``emptied`` cannot be; the empty name stands for all of them."""
    before = crm_simulate.running(result.find("cluster_status"))
    after = crm_simulate.expected(result)
    reasons = [
        f"{name} would stay on {node}: it is unmanaged or blocked"
        for name, nodes in after.items()
        for node in nodes
        if emptied & {node, ""}
    ]
    reasons += [
        f"no other node can take {service.name}"
        for name, service in known.items()
        if before.get(name) and not after.get(name) and "" not in emptied
    ]
    fenced = (action for action in crm_simulate.actions(result) if action.fencing)
    return reasons + [consequences.sentence([action]) for action in fenced]
