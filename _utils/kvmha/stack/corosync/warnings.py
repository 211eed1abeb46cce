"""Warnings about corosync settings that are valid but switch a protection off."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.core.values import MINUTE
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync.desired_network_wait import OUTAGE, obstacle
from kvmha.stack.corosync.quorum import votes_of


def single_link(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn that one switch may separate all hosts."""
    if len(spec.nodes) > 1 and any(len(node.links) == 1 for node in spec.nodes):
        message = "corosync has a single link: an outage of its switch restarts VMs"
        if not obstacle(spec):
            message += f" if it lasts more than {OUTAGE // MINUTE} minutes"
        hint = "add a link on another switch, unless this one is a bond across two"
        yield Problem("nodes[].links", message, hint, "LINK_SINGLE")


def fencing_loop(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of ``two_node`` without ``wait_for_all``: each node has quorum as soon as it boots.

    Source: votequorum(5). A qdevice or ``auto_tie_breaker`` replaces ``two_node``.
    """
    quorum = spec.corosync.quorum
    is_replaced = quorum.two_node is False or quorum.device.model or quorum.auto_tie_breaker
    if votes_of(spec) == [1, 1] and not is_replaced and quorum.wait_for_all is False:
        message = (
            "allows a fencing loop: while the network is down, a node that boots fences the "
            "other, which then boots and does the same"
        )
        hint = "remove the key; to let one node start alone, add a qdevice"
        yield Problem("corosync.quorum.wait_for_all", message, hint, "FENCING_LOOP")
