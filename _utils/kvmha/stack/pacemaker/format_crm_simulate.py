"""What ``crm_simulate --output-as=xml`` prints: the actions that the cluster would take.

The whole grammar is read, as Pacemaker 2.1.0 to 3.0 write it. Which attributes name the nodes of
an action depends on the roles: ``source`` and ``dest``, only one of them, or ``node``.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.plan import Placement
from kvmha.stack.pacemaker.format_tools import agent_of

_FENCER, _RESERVATION = "stonith:", "stonith:fence_kvmha"
_FENCE = re.compile(r"fence \((?P<action>.*)\)", re.IGNORECASE)
# A guest node is named with the resource that it runs in: "guest1 (resource: vm-guest1)".
_GUEST = re.compile(r"(?P<node>.+) \(resource: (?P<resource>.+)\)")
_REDEFINED = "resource definition change"
# Pacemaker's reasons that need its source to be understood.
_REASONS = (
    (r"node availability", "no node may run it"),
    (_REDEFINED, "its definition changes"),
    (r"no quorum", "there is no quorum"),
    (r"required stonith", "after its node is fenced or unfenced"),
    (r"required (\S+) (start|running|promote|stop|demote)", r"it depends on \1"),
    (r"unrunnable (\S+) \w+", r"it depends on \1, which cannot run"),
    (r"colocation with (\S+)", "it is colocated with \\1"),
)


@immutable
class Action:
    """An action that the scheduler has decided on.

    ``verb`` is Pacemaker's own word (start, stop, restart, move, migrate, recover, reload,
    promote, demote, re-promote), or for a node ``reboot``, ``off`` (fencing), ``on`` (unfencing)
    and ``shutdown``. ``resource`` has no instance number; for a guest node it is the resource
    that the node runs in, for any other node it is empty. ``source`` is the node that it is on
    now, ``target`` the one that it will be on; either may be empty. ``role`` and ``next_role``
    are those of a promotable resource. ``fencing`` is not set for unfencing. ``fencer`` is set for
    a resource that fences: a device of Pacemaker's fencer, in which nothing runs.
    ``is_reservation`` is set for that of a fast failover, which always has SBD behind it.
    """

    verb: str
    resource: str
    source: str = ""
    target: str = ""
    reason: str = ""
    role: str = ""
    next_role: str = ""
    of_node: bool = False
    fencing: bool = False
    fencer: bool = False
    is_reservation: bool = False

    @property
    def is_redefinition(self) -> bool:
        """Tell whether it comes because the definition of the resource has changed."""
        return self.reason == _REDEFINED

    def plain_reason(self) -> str:
        """Return Pacemaker's reason in plain words, without numbers of instances."""
        reason = re.sub(r"(?<=[\w.-]):\d+(?!\S)", "", self.reason)
        for pattern, text in _REASONS if not self.of_node else ():
            if match := re.fullmatch(pattern, reason):
                return match.expand(text)
        return reason


def parse(xml: str) -> Any:
    """Return the root element of a simulation; raise KvmhaError for anything else."""
    root = xml_text.parse(xml, "the output of crm_simulate")
    if root.find("actions") is None:
        raise KvmhaError(f"crm_simulate printed no actions: found <{root.tag}> instead")
    return root


def actions(root: Any) -> tuple[Action, ...]:
    """Return the actions of a simulation in its order, without those that are blocked."""
    return tuple(_actions(root))


def _actions(root: Any) -> Iterator[Action]:
    fencers = resources_of_agent(root, _FENCER)
    reservations = resources_of_agent(root, _RESERVATION)
    for element in root.iterfind("actions/*"):
        if element.tag == "node_action":
            yield _node_action(element)
        elif element.tag == "rsc_action" and element.get("blocked") != "true":
            action = _resource_action(element)
            name = action.resource
            yield replace(action, fencer=name in fencers, is_reservation=name in reservations)


def _node_action(element: Any) -> Action:
    task, name = element.get("task") or "", element.get("node") or ""
    fence, guest = _FENCE.fullmatch(task), _GUEST.fullmatch(name)
    return Action(
        fence["action"] if fence else task.lower(),
        guest["resource"] if guest else "",
        source=guest["node"] if guest else name,
        reason=element.get("reason") or "",
        of_node=True,
        fencing=fence is not None and fence["action"] != "on",
    )


def _resource_action(element: Any) -> Action:
    verb, node = element.get("action") or "", element.get("node") or ""
    source, target = element.get("source") or "", element.get("dest") or ""
    if node:  # where it is started, stopped or recovered
        source, target = ("" if verb == "start" else node), ("" if verb == "stop" else node)
    return Action(
        verb,
        _without_instance(element.get("resource")),
        source,
        target or source if verb != "stop" else "",
        element.get("reason") or "",
        element.get("role") or "",
        element.get("next-role") or "",
    )


def _without_instance(resource: str | None) -> str:
    return (resource or "").partition(":")[0]


# --- where resources are -----------------------------------------------------------------------


def placement(root: Any) -> dict[str, Placement]:
    """Return where each resource runs before and after, for those that change their place."""
    before, after = running(root.find("cluster_status")), expected(root)
    return {
        name: (before.get(name, ()), after.get(name, ()))
        for name in sorted({*before, *after})
        if before.get(name, ()) != after.get(name, ())
    }


def running(status: Any) -> dict[str, tuple[str, ...]]:
    """Return the nodes on which each resource of a status is; instances of a clone are one."""
    return {name: tuple(sorted(nodes)) for name, nodes in _count_instances(status).items()}


def _count_instances(status: Any) -> dict[str, Counter[str]]:
    """Return how many instances of each resource are on which node."""
    places: dict[str, Counter[str]] = {}
    for resource in status.iter("resource") if status is not None else ():
        if resource.get("active") != "false":
            nodes = [node.get("name", "") for node in resource.iterfind("node")]
            places.setdefault(_without_instance(resource.get("id")), Counter()).update(nodes)
    return places


def expected(root: Any) -> dict[str, tuple[str, ...]]:
    """Return the nodes on which each resource is when all the actions are done.

    ``--simulate`` prints that; of ``--run`` it follows from the actions.
    """
    revised = root.find("revised_cluster_status")
    if revised is not None:
        return running(revised)
    places, scheduled = _count_instances(root.find("cluster_status")), actions(root)
    lost = {action.source for action in scheduled if action.fencing}
    lost |= {
        node.get("node")
        for node in root.iterfind("modifications/modify_node")
        if node.get("action") != "Online"
    }
    for nodes in places.values():
        for node in lost:
            del nodes[node]
    moves = [action for action in scheduled if not action.of_node]
    for action in moves:
        nodes = places.setdefault(action.resource, Counter())
        nodes[action.source] = max(0, nodes[action.source] - 1)
    cloned = _cloned_resources(root)
    for action in moves:
        if action.target:
            if action.resource not in cloned:
                places[action.resource].clear()  # it may have been active more than once
            places[action.resource][action.target] += 1
    return {name: tuple(sorted(+nodes)) for name, nodes in places.items()}


def _cloned_resources(root: Any) -> set[str]:
    """Return the resources that may have several instances."""
    return {
        _without_instance(resource.get("id"))
        for kind in ("clone", "bundle")
        for resource in root.iterfind(f"cluster_status//{kind}//resource")
    }


def expected_of(root: Any, agents: tuple[str, ...]) -> frozenset[str]:
    """Return the resources of ``agents`` that would run in the end."""
    places = expected(root)
    return frozenset(name for name in resources_of_agent(root, agents) if places.get(name))


def resources_of_agent(root: Any, agent: str | tuple[str, ...]) -> frozenset[str]:
    """Return the resources of a simulation whose agent's name begins with ``agent``."""
    return frozenset(
        _without_instance(resource.get("id"))
        for resource in root.iterfind("cluster_status//resource")
        if agent_of(resource).startswith(agent)
    )
