"""The nodes' answers to one question, put together; who does not answer costs little time."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from kvmha.core import printable, serialize
from kvmha.health.snapshot import EVERYTHING, ObservedNode, Snapshot
from kvmha.salt_adapter.call_minions import call_minions_fast
from kvmha.spec.cluster import ClusterSpec

Publish = Callable[..., Iterable[Mapping[str, dict[str, Any]] | None]]
SILENT = 5.0
_OWN = 0.7  # of that a node's own look may take, so that it tells what hangs and is not silent


def observe_cluster(
    publish: Publish,
    clock: Callable[[], float],
    spec: ClusterSpec,
    pillar: str,
    now: float,
    *,
    silent: float = SILENT,
    awaits_members: bool = False,
    **options: Any,
) -> Snapshot:
    """Have all nodes look at once (``kvmha_observe.node``) and return what they say.

    ``publish`` and ``clock`` are those of ``call_minions_fast``, ``pillar`` the digest of the
    document that ``spec`` was loaded from, ``now`` the time by the master's clock, ``options``
    those of ``kvmha_observe.node``. A node that shows no sign of life is given up ``silent``
    seconds after the others; with ``awaits_members``, one that may be a member gets longer.
    """

    def members(answers: Sequence[Mapping[str, Any]]) -> Iterable[str]:
        return {name for answer in answers for name in _read_node("", answer).members}

    awaited = members if awaits_members else None
    arguments = {"spec": pillar, "seconds": round(silent * _OWN, 1), **options}
    answers = call_minions_fast(
        publish, spec, "kvmha_observe.node", arguments, silent=silent, clock=clock, awaited=awaited
    )
    return snapshot(spec, answers, now)


def snapshot(
    spec: ClusterSpec, answers: Mapping[str, Mapping[str, Any] | None], now: float
) -> Snapshot:
    """Return the cluster at ``now`` from its nodes' answers: node -> data, or None for silence.

    An answer that is an error (``{"error": why}``) is of a node that lives, and sees nothing; one
    that is ``unsigned`` is silence.
    """
    return Snapshot(
        now, tuple(_read_node(node.name, answers.get(node.name)) for node in spec.nodes)
    )


def _read_node(name: str, answer: Mapping[str, Any] | None) -> ObservedNode:
    if answer is None:
        return ObservedNode(name)
    if "error" in answer:
        reason = printable.line(str(answer["error"]))
        return ObservedNode(name, answered="unsigned" not in answer, errors={EVERYTHING: reason})
    try:
        return serialize.from_dict(
            ObservedNode, {**printable.data(answer, printable.line), "name": name}
        )
    except (TypeError, ValueError, AttributeError) as error:  # one node must not blind the rest
        return ObservedNode(name, answered=True, errors={EVERYTHING: f"invalid response: {error}"})
