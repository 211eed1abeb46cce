"""Rules against fencing the wrong machine: the login succeeds, and the failed node runs on."""

from __future__ import annotations

import re
from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rules import objects_rule, rule
from kvmha.stack.fencing.targets import Target, targets
from kvmha.stack.resources.fencing import resource_id
from kvmha.stack.resources.rules.objects import Objects

_NEEDS = (
    "nodes[].name",
    *(f"fencing.devices[].{key}" for key in ("name", "agent", "params", "nodes", "ports")),
    *(f"cib.resources[].{key}" for key in ("agent", "template", "params", "meta")),
    "cib.fencing_levels",
)


@objects_rule(*_NEEDS)
def nodes_are_fenced_at_different_places(objects: Objects) -> Iterator[Problem]:
    """Refuse two nodes behind one board, or behind one plug of one device."""
    first: dict[object, Target] = {}
    for target in targets(objects):
        other = first.setdefault(target.machine, target)
        if other.node == target.node:
            continue
        where = "" if other.device is target.device else f" in {other.device.place}"
        message = (
            f"fencing {target.node} would switch off {other.node}, which has the same "
            f"{'board' if target.is_board else 'address and plug'}{where}"
        )
        hint = (
            "give each node a device of its own, with the address of its board"
            if target.is_board
            else "give each node its own plug, under ports"
        )
        yield Problem(target.device.place, message, hint, "FENCING_WRONG_HOST")


@objects_rule(*_NEEDS)
def nodes_are_not_fenced_by_other_names(objects: Objects) -> Iterator[Problem]:
    """Refuse a plug that is another node's name, and a board that is named after another node."""
    names = [node.name for node in objects.spec.nodes]
    for target in targets(objects):
        named = [name for name in names if _is_named_after(target, name)]
        if named and target.node not in named:
            part = "board" if target.is_board else "plug"
            message = f"the {part} of {target.node} is named after {named[0]}"
            hint = f"name the {part} of {target.node}"
            hint += ", if need be by its IP address" if target.is_board else ""
            yield Problem(target.device.place, message, hint, "FENCING_WRONG_HOST")


@objects_rule(*_NEEDS)
def boards_belong_to_different_nodes(objects: Objects) -> Iterator[Problem]:
    """Refuse two boards for one node while another has none: one of them is that node's."""
    boards = [target for target in targets(objects) if target.is_board]
    equipped = {board.node for board in boards}
    lacking = ", ".join(node.name for node in objects.spec.nodes if node.name not in equipped)
    first: dict[str, Target] = {}
    for board in boards:
        other = first.setdefault(board.node, board)
        if lacking and other.machine != board.machine:
            message = (
                f"{board.node} has another board in {other.device.place}, but there is none for "
                f"{lacking}"
            )
            hint = "name the node that this board belongs to, or remove the device"
            yield Problem(board.device.place, message, hint, "FENCING_WRONG_HOST")


@objects_rule(*_NEEDS, "fencing.levels[].nodes", "fencing.levels[].devices")
def outlets_are_switched_together(objects: Objects) -> Iterator[Problem]:
    """Require one level for all outlets of a node: it runs on while one power supply is fed.

    Source: Pacemaker Explained, "Fencing Topologies".
    """
    spec = objects.spec
    if spec.cib.fencing_levels:
        return
    names = {resource_id(device.name): device.name for device in spec.fencing.devices}
    outlets = [it for it in targets(objects) if it.is_outlet and it.device.resource.id in names]
    for node in spec.nodes:
        own = [(names[it.device.resource.id], it.machine) for it in outlets if it.node == node.name]
        devices = list(dict.fromkeys(name for name, _ in own))
        levels = [it.devices for it in spec.fencing.levels if node.name in it.nodes or not it.nodes]
        ways = levels or [(name,) for name in devices]
        counts = {len({outlet for name, outlet in own if name in way}) for way in ways}
        if counts - {0, len({outlet for _, outlet in own})}:
            message = (
                f"{node.name} has outlets on {' and '.join(devices)}, but would count as fenced "
                "while one is still on"
            )
            hint = f"list them all in one level of {node.name}, or remove another host's outlet"
            yield Problem("fencing.levels", message, hint, "FENCING_OUTLETS_APART")


@rule("fencing.devices[].params", "fencing.devices[].ports")
def plugs_are_set_once(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a plug in ``params`` that differs from ``ports``: Pacemaker would ignore ``ports``."""
    for index, device in enumerate(spec.fencing.devices):
        argument = device.params.get("pcmk_host_argument", "plug")
        ports = {str(port) for port in device.ports.values()}
        for name in ("plug", "port") if argument in ("plug", "port") else (str(argument),):
            plug = str(device.params.get(name, "dynamic"))
            if len(ports) == 1 and plug not in (*ports, "dynamic"):
                place = f"fencing.devices[{index}].params.{name}"
                yield Problem(place, "differs from ports", "remove it", "FENCING_PARAMETER")


def _is_named_after(target: Target, node: str) -> bool:
    short = node.lower().partition(".")[0]
    if not target.is_board:
        return not short.isdecimal() and target.plug.lower() in (node.lower(), short)
    label = "" if ":" in target.address else target.address.partition(".")[0]
    pattern = rf"(?<![a-z0-9]){re.escape(short)}(?![a-z0-9])"
    return not label.isdecimal() and re.search(pattern, label) is not None
