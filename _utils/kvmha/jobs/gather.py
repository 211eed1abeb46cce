"""The nodes' answers to one question, put together; who does not answer costs little time."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from functools import partial

from kvmha.core import printable
from kvmha.core.unknown import Unknown
from kvmha.jobs import nodes as jobs_nodes
from kvmha.jobs.absence import is_fenced
from kvmha.jobs.nodes import Nodes, Wait, is_silent
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.readers.on_node import observe


def observe_cluster(
    nodes: Nodes,
    aspects: Collection[Aspect],
    *,
    names: Collection[str] | None = None,
    needed: Collection[str] = (),
    settle: float = 0.0,
    all_drift: bool = False,
    is_view: bool = False,
) -> Snapshot:
    """Return the ``aspects`` of all ``nodes``, or of ``names``; see ``observe`` and ``waits``."""
    asked, now = nodes.minions if names is None else names, nodes.master.world.now()
    answers = nodes.try_until(
        partial(waits, nodes, needed=needed, is_view=is_view),
        asked,
        observe,
        frozenset(aspects),
        seconds=nodes.deadline,
        settle=settle,
        all_drift=all_drift,
    )
    seen = snapshot_of(nodes, answers)
    remember_absent(nodes, seen, asked)
    return replace(seen, time=now)


def waits(
    nodes: Nodes,
    answers: Mapping[str, ObservedNode | Unknown],
    *,
    needed: Collection[str] = (),
    is_view: bool = False,
) -> dict[str, Wait]:
    """Return the nodes that need not get the full wait, given the ``answers`` so far.

    A host that the others report as offline may still be up, so it gets a brief chance, once in a
    command. One that is ``needed`` gets the full wait. So does a member, except with ``is_view``
    once a node with quorum has answered.
    """
    seen, absent = snapshot_of(nodes, answers), nodes.master.run.absent
    offline = set(seen.offline if seen.quorate_view else absent) if answers else set()
    skipped = {it for it in offline if nodes.master.run.skips_fenced and is_fenced(seen, it)}
    gone = (name for name in (offline & absent) | skipped if not seen.is_member(name))
    return (
        dict.fromkeys(nodes.minions if is_view and seen.quorate_view else (), Wait.LONGER)
        | dict.fromkeys(offline - {*needed}, Wait.BRIEFLY)
        | dict.fromkeys(gone, Wait.NO)
    )


def remember_absent(nodes: Nodes, seen: Snapshot, asked: Collection[str]) -> None:
    """Note the offline hosts that were ``asked`` in vain, so that later calls do not wait."""
    nodes.master.run.absent.difference_update(it for it in nodes.minions if seen.is_member(it))
    nodes.master.run.absent.update(
        it for it in seen.offline if it in asked and not seen.node(it).answered
    )


def snapshot_of(nodes: Nodes, answers: Mapping[str, ObservedNode | Unknown]) -> Snapshot:
    """Return the cluster by ``answers``. A node cannot answer under another name."""

    def node(name: str) -> ObservedNode:
        answer = answers.get(name, jobs_nodes.SILENT)
        if isinstance(answer, ObservedNode):
            return replace(answer, name=name)
        if answer == jobs_nodes.SILENT:
            return ObservedNode.unseen(name)
        why = Unknown(printable.line(answer.reason))
        return ObservedNode.unseen(name, why, answered=not is_silent(answer))

    return Snapshot(nodes.master.world.now(), tuple(map(node, nodes.minions)))
