"""Explanations as text, and those of several partitions in one."""

from __future__ import annotations

from typing import Any

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError
from kvmha.core.typed_values import INFINITY, score_text
from kvmha.health.answers import Observations
from kvmha.health.explain import Explanation
from kvmha.health.explain_nodes import NodeReason
from kvmha.health.text import wrapped


def text(explanation: Explanation) -> str:
    """Return an explanation as lines: the headline, what holds everywhere, each node."""
    lines = wrapped(f"{explanation.headline}.", "", "  ")
    for reason in explanation.reasons:
        lines += wrapped(reason, "  - ", "    ")
    width = max((len(node.name) for node in explanation.nodes), default=0)
    for node in explanation.nodes:
        lines += _node_lines(node, width)
    return "\n".join(lines) + "\n"


def joined(vm: str, answers: Observations) -> dict[str, Any]:
    """Return what the nodes that were asked say, the quorate partition first.

    Keys: ``vm``, ``text``, ``explanations`` (plain data of each partition's, with ``by``, who
    says it, and ``quorate``), ``silent``. Raises KvmhaError when nobody can say.
    """
    explained = {
        name: answer for name, answer in answers.items() if answer and "headline" in answer
    }
    if not explained:
        why = "; ".join(
            f"{name}: {'no response' if answer is None else answer.get('error', 'no Pacemaker')}"
            for name, answer in answers.items()
        )
        message = f"cannot explain the placement of {vm}: {why}"
        raise KvmhaError(message, hint="see: salt-run kvmha.status")
    order = sorted(explained, key=lambda name: not explained[name].get("quorate"))
    # Nodes of one partition say the same; without a DC all of them were asked.
    order = [
        name for place, name in enumerate(order)
        if not any(explained[name] == explained[other] for other in order[:place])
    ]  # fmt: skip
    silent = [name for name, answer in answers.items() if answer is None]
    parts = []
    for name in order:
        head = "" if len(order) == 1 else f"According to {name}:\n"
        parts.append(head + text(serialize.from_dict(Explanation, explained[name])))
    if silent:
        parts.append(f"no response: {', '.join(silent)}\n")
    explanations = [{**explained[name], "by": name} for name in order]
    return {"vm": vm, "text": "".join(parts), "explanations": explanations, "silent": silent}


def _node_lines(node: NodeReason, width: int) -> list[str]:
    label = f"{node.name.ljust(width)}  score {score_text(node.score)}"
    reasons = [*node.bars, *(node.wishes if node.score > -INFINITY or not node.bars else ())]
    head = f"{label}, runs there" if node.runs else label
    if not reasons:
        return [f"  {head}"]
    indent = " " * (width + 4)
    lines = wrapped(f"{head}: {reasons[0]}", "  ", f"{indent}  ")
    for reason in reasons[1:]:
        lines += wrapped(reason, indent, f"{indent}  ")
    return lines
