"""Whether the hosts' memory suffices for the virtual machines, a host being lost included.

These are estimates from memory alone, because a simulation for each host would slow down every
status. ``pacemaker.capacity`` asks the scheduler, which heeds everything else too. ``memory`` has
the bytes of each host by node name, without huge pages.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping

from kvmha.core.errors import Problem
from kvmha.core.values import rounded_size, size
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.observing.facts.aspects import Configuration, known
from kvmha.observing.facts.host_facts import HostFacts
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.stack.resources import placement


def check(spec: ClusterSpec, total: Mapping[str, int]) -> list[Problem]:
    """Return a problem for every VM that is larger than each host it may run on.

    ``total`` is node name -> all bytes of the host; a VM with a host of unknown size passes. So
    does a host; one that has less than its ``capacity`` says is told too.
    """
    problems = list(_overstated(spec, total))
    memory = {**total, **{node.name: node.capacity.memory for node in spec.nodes if node.capacity}}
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


def of_new_cluster(spec: ClusterSpec, hosts: Mapping[str, HostFacts]) -> list[Problem]:
    """Return the VMs that a new cluster could not start; a running one asks its scheduler."""
    room = _room(spec, of_hosts(hosts))
    is_new = len(hosts) == len(room) == len(spec.nodes)
    is_new = is_new and not any(it.was_node for it in hosts.values())
    if not (is_new and placement.is_measured_if_new(spec)):
        return []
    offered = ", ".join(f"{name} {rounded_size(amount)}" for name, amount in room.items())
    return [
        Problem(
            vm.name,
            f"needs {rounded_size(placement.need(spec, vm))} with QEMU's overhead, which no host "
            f"has left; memory for all VMs: {offered}",
            "lower vms[].memory, or set nodes[].capacity to reserve less for the hosts",
            "MEMORY_SHORT",
        )
        for vm in unplaced(spec, (vm for vm in spec.vms if not vm.stopped), room)
    ]


def of_hosts(hosts: Mapping[str, HostFacts]) -> dict[str, int]:
    """Return the ``memory`` of ``hosts``."""
    return {name: host.memory - host.huge_pages for name, host in hosts.items()}


def notes(
    spec: ClusterSpec, memory: Mapping[str, int], snapshot: Snapshot | None = None
) -> list[Problem]:
    """Return a note for every host in service whose loss leaves VMs without room.

    VMs that run on the other hosts stay there, as they would in a failover.
    """
    snapshot = snapshot or Snapshot(0, ())
    away = {name for name in memory if snapshot.is_parked(name)}
    known = _room(spec, memory)
    room = {name: amount for name, amount in known.items() if name not in away}
    if len(known) < len(memory) or len(room) < 2:
        return []
    wanted = [vm for vm in spec.vms if not (vm.stopped or snapshot.is_stopped(vm.resource))]
    places, listed = snapshot.places, []
    for lost in room:
        remaining = {name: amount for name, amount in room.items() if name != lost}
        able = [vm for vm in wanted if spec.only_host(vm) in ("", *remaining)]
        if homeless := unplaced(spec, able, remaining, places):
            names = ", ".join(f"{vm.name} ({size(vm.memory)})" for vm in homeless)
            text = (
                f"if {lost} fails, there may not be enough memory for {names}: the other "
                f"hosts have {rounded_size(sum(remaining.values()))} for all VMs"
            )
            listed.append(Problem("", text, "shrink the VMs or add memory", "NO_FAILOVER_ROOM"))
    return listed


def of_status(spec: ClusterSpec, snapshot: Snapshot) -> Iterator[Problem]:
    """Yield the ``notes`` of a running cluster, and its hosts that Pacemaker gives no VM."""
    hosts = snapshot.each(Configuration)
    for observer, view in list(snapshot.views.items())[:1]:
        listed = [node.name for node in spec.nodes if node.name in view.online]
        if hosts.keys() >= set(listed):
            yield from notes(spec, {name: hosts[name].memory for name in listed}, snapshot)
        for name in listed if observer in hosts else ():
            if (room := hosts[observer].room).needs and name not in room.capacities:
                text = "takes no VM until its memory is recorded"
                yield Problem(name, text, "salt-run kvmha.deploy", "MEMORY_UNRECORDED")


def shortage(snapshot: Snapshot, resource: str) -> str:
    """Return why Pacemaker has no memory for ``resource``; empty if memory is not the cause."""
    for node in snapshot.trusted:
        if node.is_quorate and (configuration := known(node.configuration)):
            view = snapshot.views[node.name]
            hosts = (name for name in view.online if not view.flags.get(name))
            return configuration.room.shortage(resource, view.resources, hosts)
    return ""


def unplaced(
    spec: ClusterSpec,
    vms: Iterable[Vm],
    room: Mapping[str, int],
    places: Mapping[str, Collection[str]] | None = None,
) -> list[Vm]:
    """Return the VMs without room: first fit by priority, then running first, then by size."""
    free, homeless = dict(room), []
    homes = {vm: [it for it in hosts if it in room] for vm, hosts in (places or {}).items()}
    homes |= {vm: [host] for vm, host in spec.pins.items() if host in room}
    for vm in sorted(vms, key=lambda vm: (-(vm.priority or 0), not homes.get(vm.name), -vm.memory)):
        need, hosts = placement.need(spec, vm), _allowed(vm, (*homes.get(vm.name, ()), *room))
        host = next((host for host in hosts if free[host] >= need), None)
        if host is None:
            homeless.append(vm)
        else:
            free[host] -= need
    return homeless


def _room(spec: ClusterSpec, memory: Mapping[str, int]) -> dict[str, int]:
    """Return the memory for VMs on each host of which it is known."""
    room = {name: placement.capacity(spec, name, amount) for name, amount in memory.items()}
    return {name: amount for name, amount in room.items() if amount}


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
