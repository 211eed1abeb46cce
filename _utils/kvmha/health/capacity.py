"""Whether the hosts' memory suffices for the virtual machines, a host being lost included.

This is reckoned before there is a cluster, from what the pillar says of a host (``capacity``), or
else from all the memory it has. Once the cluster stands its own scheduler answers, which heeds
everything else too: ``kvmha.pacemaker.system_simulation``, ``pacemaker.capacity``.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

from kvmha.core.errors import Problem
from kvmha.core.values import rounded_size, size
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.schema import Vm


def check(spec: ClusterSpec, memory: Mapping[str, int]) -> list[Problem]:
    """Return a problem for every VM that is larger than each host it may run on.

    ``memory`` is node name -> bytes of the host; a VM with a host of unknown size passes. So
    does a host; one that has less than its ``capacity`` says is told too.
    """
    problems = list(_overstated(spec, memory))
    memory = _room(spec, memory)
    for vm in spec.vms:
        hosts = _allowed(vm, (node.name for node in spec.nodes))
        if hosts and all(host in memory for host in hosts):
            largest = max(hosts, key=lambda host: memory[host])
            if vm.memory > memory[largest]:
                text = (
                    f"needs {size(vm.memory)} of memory, but the largest host it may run on, "
                    f"{largest}, has {rounded_size(memory[largest])}"
                )
                problems.append(Problem(vm.name, text, "vms[].memory", "MEMORY_SHORT"))
    return problems


def notes(spec: ClusterSpec, memory: Mapping[str, int]) -> list[Problem]:
    """Return a note for every host whose loss leaves VMs without room.

    All is laid out anew on the hosts that are left, the largest VM first, each on the first
    host with room that it may run on. That is neither what Pacemaker does nor the densest
    packing, and hosts can be overcommitted: so it is advice, and speaks against nothing.
    """
    memory = _room(spec, memory)
    if not all(node.name in memory for node in spec.nodes):
        return []
    listed = []
    for node in spec.nodes:
        remaining = {other.name: memory[other.name] for other in spec.nodes if other != node}
        homeless = unplaced(spec.vms, remaining)
        if homeless:
            names = ", ".join(f"{vm.name} ({size(vm.memory)})" for vm in homeless)
            text = (
                f"if {node.name} fails, there may not be enough memory for {names}: the other "
                f"hosts have {rounded_size(sum(remaining.values()))}"
            )
            listed.append(Problem("", text, "shrink the VMs or add memory"))
    return listed


def unplaced(vms: Iterable[Vm], room: Mapping[str, int]) -> list[Vm]:
    """Return the VMs for which no host has room left: first fit, in decreasing size."""
    free = dict(room)
    homeless = []
    for vm in sorted(vms, key=lambda vm: vm.memory, reverse=True):
        host = next((host for host in _allowed(vm, free) if free[host] >= vm.memory), None)
        if host is None:
            homeless.append(vm)
        else:
            free[host] -= vm.memory
    return homeless


def _room(spec: ClusterSpec, memory: Mapping[str, int]) -> dict[str, int]:
    """Return the memory for VMs on each host of which it is known."""
    capacities = {node.name: node.capacity.memory for node in spec.nodes if node.capacity}
    return {**memory, **capacities}


def _overstated(spec: ClusterSpec, memory: Mapping[str, int]) -> Iterator[Problem]:
    for node in spec.nodes:
        if node.capacity and node.capacity.memory > memory.get(node.name, node.capacity.memory):
            text = (
                f"capacity.memory is {size(node.capacity.memory)}, but the host has "
                f"{rounded_size(memory[node.name])}"
            )
            yield Problem(node.name, text, "nodes[].capacity", "MEMORY_SHORT")


def _allowed(vm: Vm, hosts: Iterable[str]) -> list[str]:
    return [host for host in hosts if host not in vm.avoid]
