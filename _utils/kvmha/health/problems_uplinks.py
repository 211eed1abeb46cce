"""Problems with the uplinks of the VMs' networks."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from kvmha.core.errors import Problem
from kvmha.spec.cluster import ClusterSpec

if TYPE_CHECKING:
    from kvmha.health.status import Status


def links_down(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the uplinks and the bond members that a host has lost."""
    hint = "check cable and switch port, and run ip link on the node"
    for node in status.snapshot.nodes:
        for fault in node.link_faults:
            text = f"{fault.link} is down, or was within the last minute"
            if fault.member:
                yield Problem(node.name, text, hint, "BOND_MEMBER_DOWN")
            else:
                yield Problem(node.name, text, hint, "UPLINK_DOWN")
