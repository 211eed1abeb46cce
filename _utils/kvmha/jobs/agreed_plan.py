"""Decides whether a plan still holds after the user has agreed to it. See ADR 99."""

from __future__ import annotations

from kvmha.jobs import gather, lock
from kvmha.jobs.nodes import Nodes
from kvmha.observing.facts.aspects import BASIC, known
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot

_MOST_SECONDS = 300  # the quick look misses changes of files and free space


def still_holds(nodes: Nodes, planned: Snapshot, turn: lock.Ticket | None) -> bool:
    """Return True if a plan from the snapshot ``planned`` in an earlier ``turn`` can run now.

    The plan must be recent, no other command may have run, and the nodes that answered for it must
    still have the same members, resources, VMs and mounts.
    """
    if not (0 <= nodes.master.world.now() - planned.time < _MOST_SECONDS):
        return False
    heard = [node for node in planned.nodes if node.answered]
    if not (heard and turn and lock.follows(turn)):
        return False
    now = gather.observe_cluster(nodes, BASIC, names=[node.name for node in heard])
    return all(_essence(node) == _essence(now.node(node.name)) for node in heard)


def _essence(node: ObservedNode) -> object:
    libvirt, host, minion = known(node.hypervisor), known(node.host), known(node.minion)
    return (
        node.membership,
        node.crm,
        libvirt and libvirt.domains,
        host and host.mounts,
        bool(minion and minion.busy),
    )
