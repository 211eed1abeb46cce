"""A node's answers for the status, and to the question why a resource is where it is."""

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
    """The facts of a ``node``, and its ``offer`` to start the VMs that run."""

    node: ObservedNode
    offer: Offer | None = None


@looks
def report(minion: Minion, aspects: frozenset[Aspect], seconds: float, all_drift: bool) -> Report:
    """Answer both questions of the status in one Salt job; see ``observe`` for the arguments."""
    node = readers.observe(minion, aspects, seconds=seconds, all_drift=all_drift)
    if (crm := known(node.crm)) and node.is_responsive:
        with suppress(Exception):  # the master asks for an offer that it lacks, and gets the error
            here = minion.as_node()
            vms = tuple(vm.name for vm in here.cluster.vms if crm.resources.get(vm.resource))
            if vms:
                return Report(node, migration.offer(here, Question(vms, compares_disks=True)))
    return Report(node)


def explained(runner: Runner, vm: str, here: str = "") -> Placement:
    """Return why ``vm`` runs where it does; two programs. Raises KvmhaError without Pacemaker.

    With ``here``, the name of this node, only the DC explains; others name it, with one program.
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
    """Explain ``vm`` if this node is the DC."""
    return explained(here.runner, vm, here.node)


@looks
def own_placement(minion: Minion, vm: str) -> Placement:
    """Explain ``vm`` by this node's CIB, whichever pillar it has."""
    return explained(minion.runner, vm)


def of_cib(runner: Runner, text: str, vm: str) -> Explanation:
    """Return why ``vm`` runs where it does in the CIB that ``text`` is; one program, or two.

    Raises KvmhaError where the scheduler's answer cannot be had.
    """
    return explain(cib.parse(text), simulation.explained(runner, text), vm)
