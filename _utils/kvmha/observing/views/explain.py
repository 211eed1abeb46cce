"""Why a resource runs where it does, or does not run: the scheduler's scores put into words."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.core.names import is_vm_resource, vm_resource
from kvmha.core.serialize import to_dict
from kvmha.core.typed_values import INFINITY, score_text
from kvmha.core.values import canonical
from kvmha.observing.views.explain_nodes import NodeReason, on_node
from kvmha.stack.pacemaker.cib.read import Reading
from kvmha.stack.pacemaker.format_scores import Scores, parse
from kvmha.stack.pacemaker.transitions import begun
from kvmha.stack.resources.domains import configs, file_name

_POLICIES = {
    "freeze": "active resources keep running, but none are started",
    "stop": "all resources are stopped",
    "demote": "promoted resources are demoted, all others are stopped",
    "suicide": "its nodes are fenced",
    "fence": "its nodes are fenced",
}


@immutable
class Explanation:
    """Why ``resource`` is on ``now`` and will be on ``then``; ``headline`` is the short of it.

    ``reasons`` hold everywhere, ``nodes`` tell the rest node by node.
    """

    resource: str
    headline: str
    now: tuple[str, ...] = ()
    then: tuple[str, ...] = ()
    reasons: tuple[str, ...] = ()
    nodes: tuple[NodeReason, ...] = ()


@immutable
class Placement:
    """A node's answer: its ``dc``, and an ``explanation`` if it has run the scheduler."""

    dc: str
    explanation: Explanation | None = None
    quorate: bool = False

    def as_data(self) -> dict[str, Any]:
        """Return the result of ``kvmha_observe.explain``."""
        if self.explanation is None:
            return {"dc": self.dc}
        return {**to_dict(self.explanation), "quorate": self.quorate}


def explain(cib: Any, simulation: Any, vm: str) -> Explanation:
    """Return why ``vm`` runs where it does.

    ``vm`` is the name of a VM or the id of a resource, ``cib`` the root of a CIB with its
    status, ``simulation`` that of crm_simulate's answer (see ``format_scores``).
    """
    reading, scores = Reading(cib), parse(simulation)
    by_config = (resource for resource, path in configs(cib).items() if file_name(path) == vm)
    names = (vm_resource(vm), vm, *by_config)
    name = next((name for name in names if reading.resource(name) is not None), "")
    if not name:
        known = [resource for resource in scores.now if is_vm_resource(resource)]
        hint = f"choose from {', '.join(known)}; " if known else ""
        hint += "salt-run kvmha.deploy adds a VM that is new in the pillar"
        return Explanation(vm, f"the cluster has no resource {vm_resource(vm)} (hint: {hint})")
    inside = reading.primitives(name)
    if inside != [name]:
        return Explanation(
            name, f"{name} contains other resources: specify one of {', '.join(inside)}"
        )
    now, then = scores.now.get(name, ()), scores.then.get(name, ())
    reasons = tuple(_everywhere(reading, scores, name))
    nodes = tuple(on_node(reading, scores, name, node) for node in reading.nodes())
    lost = bool(now) and not any(scores.states.get(node, {}).get("online") for node in now)
    headline = _headline(name, now, then, lost) + _because(reading, name, then, reasons, nodes)
    if not lost and (transition := begun(simulation).get(name)):
        headline = transition.text(name) + (f": {reasons[0]}" if reasons else "")
    return Explanation(name, headline, now, then, reasons, nodes)


def _headline(name: str, now: Sequence[str], then: Sequence[str], lost: bool) -> str:
    here, there = " and ".join(now), " and ".join(then)
    if lost:
        text = f"{name} was last seen on {here}"
        return text if now == then or not then else f"{text}, and will start on {there}"
    if now and now == then:
        return f"{name} runs on {here}"
    if now and then:
        return f"{name} runs on {here}, and the cluster is about to move it to {there}"
    if now:
        return f"{name} runs on {here}, and the cluster is about to stop it"
    return f"{name} is about to start on {there}" if then else f"{name} is not running"


def _because(
    reading: Reading,
    name: str,
    then: Sequence[str],
    reasons: Sequence[str],
    nodes: Sequence[NodeReason],
) -> str:
    """Return the deciding reason as the second half of the headline."""
    if reasons:
        return f": {reasons[0]}"
    if not then:
        firsts = {node.bars[0] if node.bars else "" for node in nodes}
        common = firsts.pop() if len(firsts) == 1 else ""
        return f": on every node, {common}" if common else ": no node may run it"
    chosen = next((node for node in nodes if node.name == then[0]), None)
    if chosen is None or len(reading.chain(name)) > 1:
        return ""  # of clones and groups the scores are not the primitive's own
    others = [node.score for node in nodes if node is not chosen and node.score > -INFINITY]
    return f": {_choice(reading, chosen, others)}"


def _choice(reading: Reading, chosen: NodeReason, others: Sequence[int]) -> str:
    """Return why it is ``chosen`` and none with the scores of ``others``, who might be."""
    if not others:
        return "no other node may run it"
    best = max(others)
    if chosen.score > best and chosen.wishes:
        return "; ".join(chosen.wishes)
    if chosen.score == best:
        ties = {"balanced": "the one with the most free capacity", "minimal": "the first of them"}
        tie = ties.get(reading.option("placement-strategy", "default"), "one with fewer resources")
        same = sum(score == best for score in others) + 1
        return f"{same} nodes have the same score, and the scheduler picks {tie}"
    return f"its score is {score_text(chosen.score)}, the next best is {score_text(best)}"


def _everywhere(reading: Reading, scores: Scores, name: str) -> Iterator[str]:
    """Yield what counts on all nodes, the worst first."""
    if reading.root.get("have-quorum") == "0":
        policy = reading.option("no-quorum-policy", "stop")
        effect = _POLICIES.get(policy, "the policy is obsolete")
        yield f"this partition has no quorum, and no-quorum-policy is {policy}: {effect}"
    role, by = reading.meta(name, "target-role")
    if role.lower() == "stopped":
        yield f"it was stopped on purpose: target-role is Stopped{_set_by(by, name)}"
    for option, text in (
        ("stop-all-resources", "all resources were stopped on purpose: stop-all-resources"),
        (
            "maintenance-mode",
            "the cluster is in maintenance mode: nothing is started, moved or stopped",
        ),
    ):
        if _is_true(reading.option(option)):
            yield text
    managed, by = reading.meta(name, "is-managed")
    if managed and not _is_true(managed):
        yield (f"it is unmanaged: is-managed is false{_set_by(by, name)}")
    if _is_true(reading.meta(name, "maintenance")[0]):
        yield "it is in maintenance mode, so the cluster does not manage it"
    unclean = [node for node, flags in scores.states.items() if flags.get("unclean")]
    if unclean:
        yield f"{' and '.join(unclean)} must be fenced before resources can be recovered elsewhere"
    yield from _waits(reading, scores, name)


def _waits(reading: Reading, scores: Scores, name: str) -> Iterator[str]:
    """Yield what it starts after, or runs beside, and that will run nowhere."""
    ids = {element.get("id") for element in reading.chain(name)}
    any_of: dict[str, list[str]] = {}
    for pair in (*reading.orders(), *reading.colocations()):
        if pair.rsc not in ids or pair.score < INFINITY:
            continue
        if pair.any_of:
            any_of.setdefault(pair.any_of, []).append(pair.other)
        elif not _runs(reading, scores, pair.other):
            yield f"it needs {pair.other}, which is not running ({pair.id})"
    for identity, bases in any_of.items():
        if not any(_runs(reading, scores, base) for base in bases):
            yield (
                f"it starts after one of {', '.join(bases)}, but none of them is running "
                f"({identity})"
            )


def _runs(reading: Reading, scores: Scores, name: str) -> bool:
    return all(scores.then.get(primitive) for primitive in reading.primitives(name))


def _set_by(by: str, name: str) -> str:
    return "" if by == name else f", set by {by}"


def _is_true(value: str) -> bool:
    return canonical(value) in ("true", "1")
