"""Stand-ins for a node's answer, written in the flat form: what is not given is known and empty."""

from collections.abc import Iterable, Mapping
from typing import Any

from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.core.unknown import Unknown
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.facts.crm import of_crm_mon
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.readers.on_node import observe
from kvmha.stack.node_calls import Minion, NodeContext, result


def observed(name: str, answered: bool = True, **flat: Any) -> ObservedNode:
    return ObservedNode.from_dict({"name": name, "answered": answered, **to_dict(flat)})


def changed(node: ObservedNode, **flat: Any) -> ObservedNode:
    return ObservedNode.from_dict(node.to_dict() | to_dict(flat))


def snapshot_from(spec: ClusterSpec, answers: Mapping[str, Any], now: float) -> Snapshot:
    """Read flat ``answers`` as the master does. None is silence, ``{"error": why}`` a failure."""

    def node(name: str) -> ObservedNode:
        if (answer := answers.get(name)) is None:
            return ObservedNode.unseen(name)
        found = result(observe, {"result": {"answered": True, **to_dict(answer), "name": name}})
        if "error" in answer:
            found = Unknown(answer["error"])
        is_failure = isinstance(found, Unknown)
        return ObservedNode.unseen(name, found, answered=True) if is_failure else found

    return Snapshot(now, tuple(node(it.name) for it in spec.nodes))


def flat_crm(status: Mapping[str, Any]) -> dict[str, Any]:
    """Return Pacemaker's fields of the flat form, from the result of ``crm_mon.parse``."""
    fields = vars(of_crm_mon(status)).copy()
    return {"pacemaker": fields.pop("running"), **fields}


def look_at(
    runner: Runner, spec: ClusterSpec, aspects: Iterable[Aspect], **options: Any
) -> ObservedNode:
    """Run the real readers as ha-host1, with a stand-in for Salt that has no jobs."""
    salt = {"saltutil.is_running": lambda _: []}
    here = NodeContext(runner, spec, "ha-host1", minion=Minion(runner, salt=salt))
    return observe(here, frozenset(aspects), **options)
