"""The preflight check for DLM over TCP on nodes with several links."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.core.errors import Problem
from kvmha.spec.cluster import ClusterSpec


def check_tcp(spec: ClusterSpec, facts: Mapping[str, Mapping[str, Any]]) -> list[Problem]:
    """Return the nodes on which DLM would use TCP and then refuse to start.

    ``auto`` keeps the protocol of a running cluster, and means TCP if the first node has no SCTP.
    """
    protocol = spec.storage.dlm_protocol
    running = {node_facts.get("locks_over") for node_facts in facts.values()} - {None, ""}
    has_sctp = facts.get(spec.nodes[0].name, {}).get("sctp", True)
    falls_back = "tcp" in running if running else not has_sctp
    if protocol != "tcp" and not (protocol == "auto" and falls_back):
        return []
    text = "DLM over TCP with several links needs Linux 6.15 or a backport, which was not found"
    hint = "set storage.dlm_protocol: sctp, or update the kernel and its DLM module"
    if not has_sctp:
        hint = f"make `modprobe sctp` work on all nodes and {hint}"
    return [
        Problem(node, text, hint)
        for node, node_facts in facts.items()
        if not node_facts.get("tcp_over_links", True)
    ]
