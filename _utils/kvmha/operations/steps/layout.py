"""The data for rendering a node's SLS files: the table of steps, and the node's situation."""

from __future__ import annotations

import functools
from collections.abc import Mapping
from typing import Any

from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.leader import leader
from kvmha.observing.readers import host
from kvmha.operations.steps import sls
from kvmha.stack.host import services
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar.document import PLANNED


def node_layout(
    spec: ClusterSpec | None, name: str, opts: Mapping[str, Any], pillar: Mapping[str, Any]
) -> dict[str, Any]:
    """Return the data to render the SLS ``name`` with; ``spec`` is None for an invalid pillar.

    This is the result of ``kvmha.layout``.
    """
    if spec is None:
        own = {"valid": False, "first": False, "held": False, "awaited": []}
        return own | {"states": sls.of_invalid_pillar(name) if name else {}}
    own_name, planned = spec.name_of_minion(opts["id"]), pillar.get(PLANNED, {})
    awaited = host.disks_awaited(spec) if opts.get("test") else []
    node = sls.Node(
        own_name,
        functools.cache(lambda: own_name == (planned.get("leader") or highstate_leader(spec))),
        is_held=services.is_masked("pacemaker"),
        awaits_disks=bool(awaited),
        due=planned.get("due"),
    )
    is_first = spec.nodes[0].name == own_name
    own = {"valid": True, "first": is_first, "held": node.is_held, "awaited": awaited}
    return own | {"states": sls.of_node(spec, node, name) if name else {}}


def highstate_leader(spec: ClusterSpec) -> str:
    """Return the node that runs the cluster-level steps of a highstate, where no master picks one.

    The choice treats every node as online. In a new cluster, a node that has not joined yet may
    already be about to format the disks, so no other node may take over its role.
    """
    names = [node.name for node in spec.nodes]
    flags = {
        name: [flag for flag in ("standby", "maintenance") if state[flag]]
        for name, state in pacemaker.status(Runner())["nodes"].items()
    }
    return leader(names, names, flags)
