"""Node functions for the cluster's status, and to explain the placement of a resource."""

from __future__ import annotations

from contextlib import suppress

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.observing.facts.aspects import Aspect, known
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.observing.readers import on_node as readers
from kvmha.observing.views.explain import Explanation, Placement, explain
from kvmha.stack.migration import on_node as migration
from kvmha.stack.migration.offers import Offer, Question
from kvmha.stack.node_calls import Minion, NodeContext, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources.transition import simulation


@immutable
class Report:
    """The facts of a ``node``, and its report (``offer``) on which running VMs it could start."""

    node: ObservedNode
    offer: Offer | None = None


@looks
def report(minion: Minion, aspects: frozenset[Aspect], seconds: float, all_drift: bool) -> Report:
    """Return this node's facts, and whether it could start the running VMs, in one Salt job.

    See ``observe`` for the arguments.
    """
    node = readers.observe(minion, aspects, seconds=seconds, all_drift=all_drift)
    if (crm := known(node.crm)) and node.is_responsive:
        with suppress(Exception):  # the master asks for an offer that it lacks, and gets the error
            here = minion.as_node()
            vms = tuple(vm.name for vm in here.cluster.vms if crm.resources.get(vm.resource))
            if vms:
                return Report(node, migration.offer(here, Question(vms, is_for_failover=True)))
    return Report(node)


def explained(runner: Runner, vm: str, here: str = "") -> Placement:
    """Explain the placement of ``vm`` from the live CIB; raise KvmhaError without Pacemaker.

    ``here`` is optionally this node's name. If it is given and this node is not the DC, the result
    holds only the DC's name. That case runs one external program; a full explanation runs a
    simulation of the scheduler as well.
    """
    text = pacemaker.query(runner)
    if text is None:
        raise KvmhaError(pacemaker.NOT_RUNNING_HERE)
    root = cib.parse(text)
    uuid = root.get("dc-uuid") or ""
    dc = str(root.xpath("string(configuration/nodes/node[@id=$id]/@uname)", id=uuid))
    if here and dc != here:
        return Placement(dc)
    return Placement(dc, of_cib(runner, text, vm), root.get("have-quorum") == "1")


@looks
def placement(here: NodeContext, vm: str) -> Placement:
    """Explain the placement of ``vm`` if this node is the DC; otherwise only name the DC."""
    return explained(here.runner, vm, here.node)


@looks
def own_placement(minion: Minion, vm: str) -> Placement:
    """Explain the placement of ``vm`` from this node's CIB, regardless of its pillar."""
    return explained(minion.runner, vm)


def of_cib(runner: Runner, text: str, vm: str) -> Explanation:
    """Explain the placement of ``vm`` in the CIB XML ``text``, by simulating the scheduler.

    Runs one or two programs. Raises KvmhaError if the simulation fails.
    """
    return explain(cib.parse(text), simulation.explained(runner, text), vm)
