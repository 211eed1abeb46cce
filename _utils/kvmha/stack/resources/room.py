"""Each host measures its memory, and records its capacity in the CIB.

Without capacities, a failover can overload a host until its VMs die. But Pacemaker gives no VM to a
node without one, and in a highstate no node knows another's memory. These records also distinguish
a new cluster from an existing one, so the master needs no file for that.
"""

from __future__ import annotations

from functools import partial

from kvmha.core import xml_text
from kvmha.core.plan import Change, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host import host
from kvmha.stack.pacemaker import live_cib
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import room
from kvmha.stack.resources import placement
from kvmha.stack.resources.transition.proposal import Proposal, allowing
from kvmha.stack.resources.transition.simulation import preview
from kvmha.stack.resources.transition.transition import transition

_TOLERANCE = 32  # a measurement within this fraction of the record changes nothing


def ordinary_memory() -> int:
    """Return the bytes of this host's memory, without those set aside as huge pages."""
    return host.memory() - host.memory("Hugetlb")


def plan(runner: Runner, spec: ClusterSpec, name: str, memory: int) -> Plan:
    """Plan to record the memory capacity of this node, ``name``, which has ``memory`` bytes."""
    if not placement.is_measured(spec):
        return Plan()
    if base := live_cib.query(runner):
        return propose(runner, spec, name, memory, base).plan
    mib = placement.capacity(spec, name, memory) >> 20
    begins = placement.is_measured_if_new(spec) and not host.was_node()
    return Plan((_change(name, None, mib),) if begins else ())


def apply(
    runner: Runner, spec: ClusterSpec, name: str, memory: int, expect: str | None = None
) -> Plan:
    """Record the memory capacity of node ``name`` in the CIB; all nodes may do so in parallel."""
    edit = partial(propose, runner, spec, name, memory)
    return transition(runner, edit, allowing(expect=expect), only_moves=True)


def propose(runner: Runner, spec: ClusterSpec, name: str, memory: int, base: str) -> Proposal:
    """Return the CIB ``base`` with the node's capacity, if the cluster places VMs by memory.

    A cluster that has no resources yet gets the placement default of a new cluster. A larger
    capacity is planned without any disruption, just like the return of a host.
    """
    root = cib.parse(base)
    configuration = root.find("configuration")
    begins = configuration.find("resources/*") is None and placement.is_measured_if_new(spec)
    is_wanted = begins or spec.placement.counts or room.is_measured(configuration)
    nodes = configuration.xpath("nodes/node[@uname=$name]", name=name)
    if not (placement.is_measured(spec) and is_wanted and nodes and memory):
        return Proposal(base)
    old, new = room.amount(nodes[0]), placement.capacity(spec, name, memory) >> 20
    is_declared = any(node.capacity for node in spec.nodes if node.name == name)
    if old is not None and abs(new - old) <= (0 if is_declared else old // _TOLERANCE):
        return Proposal(base)
    room.record(nodes[0], new)
    text, change = xml_text.text_of(root), _change(name, old, new)
    if old is None or new > old:
        return Proposal(text, Plan((change,)))
    return preview(runner, base, text).priced([change])


def _change(name: str, old: int | None, new: int) -> Change:
    before = None if old is None else f"{old}MiB"
    return Change.between(f"cib:node/{name}/utilization/memory", before, f"{new}MiB")
