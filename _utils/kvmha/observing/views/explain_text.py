"""Explanations as text, and those of several partitions in one."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.typed_values import INFINITY, score_text
from kvmha.core.unknown import Unknown
from kvmha.observing.views.explain import Explanation, Placement
from kvmha.observing.views.explain_nodes import NodeReason
from kvmha.observing.views.text import wrapped


def text(explanation: Explanation) -> str:
    """Return an explanation as lines: the headline, what holds everywhere, each node."""
    lines = wrapped(f"{explanation.headline}.", "", "  ")
    for reason in explanation.reasons:
        lines += wrapped(reason, "  - ", "    ")
    width = max((len(node.name) for node in explanation.nodes), default=0)
    for node in explanation.nodes:
        lines += _node_lines(node, width)
    return "\n".join(lines) + "\n"


def joined(
    vm: str, answers: Mapping[str, Placement | Unknown], silent: Sequence[str]
) -> dict[str, Any]:
    """Return the nodes' explanations, the quorate partition first; raise KvmhaError without any.

    Keys: ``vm``, ``text``, ``explanations`` (each with ``by`` and ``quorate``) and ``silent``.
    """
    first: dict[Placement, str] = {}  # nodes of one partition say the same
    for name, answer in answers.items():
        if isinstance(answer, Placement) and answer.explanation:
            first.setdefault(answer, name)
    if not first:
        why = "; ".join(
            f"{name}: {'no response' if name in silent else answer.reason}"
            for name, answer in answers.items()
            if isinstance(answer, Unknown)
        )
        message = f"cannot explain the placement of {vm}: {why}"
        raise KvmhaError(message, hint="see: salt-run kvmha.status")
    order = sorted(first, key=lambda answer: not answer.quorate)
    parts = [
        (f"According to {first[it]}:\n" if len(order) > 1 else "") + text(it.explanation)
        for it in order
        if it.explanation
    ]
    if silent:
        parts.append(f"no response: {', '.join(silent)}\n")
    explanations = [{**it.as_data(), "by": first[it]} for it in order]
    return {"vm": vm, "text": "".join(parts), "explanations": explanations, "silent": list(silent)}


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
