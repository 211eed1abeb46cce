"""Explanations as text, and those of several partitions in one."""

from __future__ import annotations

from collections.abc import Mapping
from textwrap import wrap
from typing import Any

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError
from kvmha.core.typed_values import INFINITY, score_text
from kvmha.health.explain import Explanation
from kvmha.health.explain_nodes import NodeReason

WIDTH = 96  # salt-run indents by four
Answers = Mapping[str, Mapping[str, Any] | None]


def text(explanation: Explanation) -> str:
    """Return an explanation as lines: the headline, what holds everywhere, each node."""
    lines = _wrap(f"{explanation.headline}.", "", "  ")
    for reason in explanation.reasons:
        lines += _wrap(reason, "  - ", "    ")
    width = max((len(node.name) for node in explanation.nodes), default=0)
    for node in explanation.nodes:
        lines += _node_lines(node, width)
    return "\n".join(lines) + "\n"


def joined(vm: str, answers: Answers) -> dict[str, Any]:
    """Return what the nodes that were asked say, the quorate partition first.

    Keys: ``vm``, ``text``, ``explanations`` (plain data of each partition's, with ``by``, who
    says it, and ``quorate``), ``silent``. Raises KvmhaError when nobody can say.
    """
    explained = {
        name: answer for name, answer in answers.items() if answer and "headline" in answer
    }
    if not explained:
        raise KvmhaError(_unexplained_text(vm, answers), hint="see: salt-run kvmha.status")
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
    runs = ", runs there" if node.runs else ""
    head = f"  {label}{runs}"
    if not reasons:
        return [head]
    indent = " " * (width + 4)
    lines = _wrap(f"{head.strip()}: {reasons[0]}", "  ", f"{indent}  ")
    for reason in reasons[1:]:
        lines += _wrap(reason, indent, f"{indent}  ")
    return lines


def _wrap(sentence: str, first: str, indent: str) -> list[str]:
    return wrap(
        sentence,
        WIDTH,
        initial_indent=first,
        subsequent_indent=indent,
        break_long_words=False,
        break_on_hyphens=False,
    )


def _unexplained_text(vm: str, answers: Answers) -> str:
    reasons = [
        f"{name}: {'no response' if answer is None else answer.get('error', 'no Pacemaker')}"
        for name, answer in answers.items()
    ]
    return f"cannot explain the placement of {vm}: {'; '.join(reasons)}"
