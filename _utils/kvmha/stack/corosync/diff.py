"""What differs between two corosync.conf, each difference with its cost."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import replace
from itertools import product

from kvmha.core.plan import Action, Change, Disruption
from kvmha.core.secrets import HIDDEN
from kvmha.core.values import canonical
from kvmha.stack.corosync import cost as corosync_cost
from kvmha.stack.corosync.format_conf import (
    FILE,
    Section,
    flatten,
    identity,
    is_placeholder,
    nodes,
    parse,
    render,
    same_node,
)

_SECRET = "totem.key"


def diff(old: Section | None, new: Section, *, running: bool) -> tuple[Change, ...]:
    """Return what differs, each with its disruption; nothing of a secret.

    Without ``old``, when corosync does not run, or when it runs on a package's placeholder,
    nothing is disturbed by any change.
    """
    calm = old is None or not running or is_placeholder(old)
    before = old or Section()
    labels = {}
    left = nodes(before)
    for node in nodes(new):
        if mate := same_node(left, node):
            left = [other for other in left if other is not mate]
            labels[id(mate)] = identity("nodelist.node", node)
    current, desired = flatten(before, labels), flatten(new)
    _fold_lone_nodes(current, desired)
    transport = current.get("totem.transport", "knet")
    changes = []
    for address in [*desired, *(address for address in current if address not in desired)]:
        theirs, ours = current.get(address), desired.get(address)
        if ours == theirs or (ours and theirs and canonical(ours) == canonical(theirs)):
            continue
        action = Action.between(theirs, ours)
        cost = Disruption.NONE if calm else corosync_cost.disruption(address, action, transport)
        if address == _SECRET:
            theirs, ours = (value and HIDDEN for value in (theirs, ours))
        changes.append(Change(action, f"{FILE}:{address}", theirs, ours, cost))
    return tuple(changes)


def with_upgrade(changes: tuple[Change, ...]) -> tuple[Change, ...]:
    """Return ``changes`` of a corosync that is stopped, with a price on leaving corosync 2.

    Other nodes may run that still: two of three that are upgraded would begin a cluster of their
    own, and fence the third.
    """
    return tuple(
        replace(change, disruption=Disruption.CLUSTER_STOP) if leaves_2(change) else change
        for change in changes
    )


def is_departure(change: Change) -> bool:
    """Tell whether ``change`` takes a whole node out of the nodelist."""
    is_node = corosync_cost.bare(change.address) == f"{FILE}:nodelist.node"
    return is_node and change.action is Action.DELETE


def is_of_device(change: Change) -> bool:
    """Tell whether ``change`` is one of the qdevice."""
    return change.address.startswith(f"{FILE}:quorum.device.")


def links_leaving(changes: Iterable[Change]) -> set[int]:
    """Return the links beside link 0 that ``changes`` take away, or give other addresses."""
    addresses = " ".join(change.address for change in changes if change.old)
    return set(map(int, re.findall(r"\.ring([1-7])_addr", addresses)))


def without_moved_links(text: str, changes: Iterable[Change]) -> str:
    """Return corosync.conf without the links whose addresses change; nothing if there are none.

    A running corosync refuses another address, but lets a link go and come.
    """
    moved = links_leaving(change for change in changes if change.action is Action.UPDATE)
    document = parse(text)
    for node, number in product(nodes(document), moved):
        node.set(f"ring{number}_addr", None)
    for totem in document.sections("totem"):
        for interface in totem.sections("interface"):
            if interface.get("linknumber") in set(map(str, moved)):
                totem.drop(interface)
    return render(document) if moved else ""


def leaves_2(change: Change) -> bool:
    """Tell whether ``change`` goes from a transport of corosync 2 to knet, which that has not."""
    is_transport = change.address == f"{FILE}:totem.transport"
    return is_transport and change.old in ("udp", "udpu") and change.new == "knet"


def _fold_lone_nodes(current: dict[str, str], desired: dict[str, str]) -> None:
    """Make a node that only one side has a single value, so that it is a single change."""
    sides = (current, desired)
    names = [
        {key.rpartition(".")[0] for key in side if key.startswith("nodelist.node[")}
        for side in sides
    ]
    for side, lone in zip(sides, (names[0] - names[1], names[1] - names[0]), strict=True):
        for node in sorted(lone):
            keys = [key for key in side if key.rpartition(".")[0] == node]
            values = {key.rpartition(".")[2]: side.pop(key) for key in keys}
            side[node] = ", ".join(f"{key} {value}" for key, value in values.items())
