"""The scheduler's scores, from ``crm_simulate --show-scores --output-as=xml``.

With ``--show-utilization`` also what is left on each node. Without ``--output-as`` nothing of it
could be read safely; it is there since Pacemaker 2.1.0.
"""

from __future__ import annotations

from typing import Any

from kvmha.core.errors import output_of
from kvmha.core.immutable import immutable
from kvmha.stack.pacemaker import format_crm_simulate
from kvmha.stack.pacemaker.cib.read import amount, number


@immutable
class Scores:
    """``scores`` {resource: {node: score}}; instances of clones are ``ID:N``.

    ``left`` {node: {attribute: amount}} is what is left when all is placed; ``now`` and ``then``
    {resource: nodes} are where resources are, and will be when the cluster has done what it is
    to do. ``states`` {node: {flag: bool}} are crm_mon's words.
    """

    scores: dict[str, dict[str, int]]
    left: dict[str, dict[str, int]]
    now: dict[str, tuple[str, ...]]
    then: dict[str, tuple[str, ...]]
    states: dict[str, dict[str, bool]]


@output_of("crm_simulate")
def parse(root: Any) -> Scores:
    """Return what a simulation says, from the root element of its XML."""
    scores: dict[str, dict[str, int]] = {}
    # The last word counts: a clone's instances are first weighed together, then one by one.
    for weight in root.iter("node_weight"):
        scores.setdefault(weight.get("id"), {})[weight.get("node")] = number(weight.get("score"))
    left = {
        capacity.get("node"): {attribute.tag: amount(attribute.text) for attribute in capacity}
        | _attributes(capacity)
        for capacity in root.iter("capacity")
        if capacity.get("comment") == "Remaining"
    }
    return Scores(
        scores,
        left,
        format_crm_simulate.running(root.find("cluster_status")),
        format_crm_simulate.expected(root),
        {
            node.get("name"): {key: value == "true" for key, value in node.items()}
            for node in root.iterfind("cluster_status/nodes/node")
        },
    )


def _attributes(capacity: Any) -> dict[str, int]:
    """Return the amounts that later releases write as attributes."""
    return {
        name: amount(value)
        for name, value in capacity.items()
        if name not in ("node", "comment", "resource")
    }
