"""The first look of a command for a few VMs, which also answers its next questions.

Such a command waits only for the nodes that it needs, and so may not notice a highstate on another.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import field, replace
from typing import Any, Concatenate, ParamSpec

from kvmha.core.errors import KvmhaError, of_system
from kvmha.core.immutable import immutable
from kvmha.core.names import vm_resource
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Aspect, Crm
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.readers import on_node as readers
from kvmha.stack import node_calls
from kvmha.stack.node_calls import NodeContext, looks

P = ParamSpec("P")


@immutable
class Focus:
    """The ``vms`` of a command, and the ``requests`` that it expects to send to their host.

    With ``any_node``, any node with their filesystems will do for VMs that do not run. Otherwise
    all members are heard then, since one might run such a VM outside the cluster.
    The ``target`` of a move answers the last request too. A move can do without the VMs' hosts.
    With ``all_nodes``, the requests are for every node whose storage cannot block.
    """

    vms: tuple[str, ...] = ()
    any_node: bool = False
    all_nodes: bool = False
    target: str = ""
    requests: tuple[Mapping[str, Any], ...] = ()

    def asking(
        self,
        function: Callable[Concatenate[NodeContext, P], object],
        /,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> Focus:
        """Add a request to a function that ``looks``."""
        _, request = node_calls.request(function, *args, **kwargs)
        return replace(self, requests=(*self.requests, request))

    def is_served_by(self, cluster: ClusterSpec, node: ObservedNode) -> bool:
        """Return True if the command could send its requests to ``node``."""
        if not (node.is_quorate and node.runs_pacemaker):
            return False
        if self.all_nodes:
            flags = node.require(Crm).flags.values()
            return node.is_responsive and not any("unclean" in its for its in flags)
        places = [node.require(Crm).resources.get(vm_resource(vm), ()) for vm in self.vms]
        if places and all(places):
            return all(node.name in hosts for hosts in places)
        homes = [cluster.filesystem_of(vm) for vm in cluster.vms if vm.name in self.vms]
        mounts = (it.mount for it in homes or cluster.storage.filesystems if it)
        return self.any_node and all(map(node.has_mounted, mounts))

    def needed(self, cluster: ClusterSpec, snapshot: Snapshot) -> set[str]:
        """Return the nodes that the command must hear, given the answers so far."""
        resources = [vm_resource(vm) for vm in self.vms]
        is_found = self.vms and all(map(snapshot.hosts, self.vms))
        is_served = self.any_node and any(self.is_served_by(cluster, it) for it in snapshot.nodes)
        is_settled = snapshot.quorate_view and not any(map(snapshot.transition, resources))
        if is_settled and (is_found or is_served) and not self.all_nodes:
            return {host for resource in resources for host in snapshot.active_on(resource)}
        return {node.name for node in cluster.nodes}


@immutable
class FirstLook:
    """A ``node``'s facts, and its ``responses`` by function; a failed one has ``error``."""

    node: ObservedNode
    responses: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)


@looks
def first_look(here: NodeContext, aspects: frozenset[Aspect], focus: Focus) -> FirstLook:
    """Observe this node, and answer those requests of ``focus`` that are meant for it."""
    node = readers.observe(here, aspects, vms=focus.vms or None)
    requests = focus.requests[-1:] if here.node == focus.target and node.is_quorate else ()
    if focus.is_served_by(here.cluster, node):
        requests = focus.requests
    return FirstLook(node, {it["name"]: _response(here, it) for it in requests})


def _response(here: NodeContext, request: Mapping[str, Any]) -> dict[str, Any]:
    try:
        return node_calls.answer(here, "look", request["name"], request["arguments"])
    except (KvmhaError, OSError) as error:
        return {"error": str(of_system(error) if isinstance(error, OSError) else error)}
