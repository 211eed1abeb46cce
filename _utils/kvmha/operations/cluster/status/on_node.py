"""Asking Pacemaker's scheduler why a resource is where it is."""

from __future__ import annotations

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.observing.views.explain import Explanation, Placement, explain
from kvmha.stack.node_calls import Minion, NodeContext, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources.transition import simulation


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
