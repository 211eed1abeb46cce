"""The argument of every reader of an aspect."""

from __future__ import annotations

from typing import Any

from kvmha.core.immutable import immutable
from kvmha.core.in_parallel import Tasks, at_once
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.node_calls import NodeContext

IF_LATE = "; if the host is only busy, raise deadlines.check in the pillar"


@immutable
class Look:
    """One request on this node: see ``on_node.observe``. ``spec`` has only the VMs asked for."""

    here: NodeContext
    spec: ClusterSpec
    seconds: float
    planned: bool = False
    all_drift: bool = False
    pillar_error: str = ""
    usage: bool = False

    @property
    def runner(self) -> Runner:
        """The node's runner."""
        return self.here.runner

    def parts(self, readers: Tasks) -> tuple[dict[str, Any], dict[str, str]]:
        """Read parts that can hang one by one; return the results, and why others have none."""
        return at_once(readers, self.seconds + 0.5, IF_LATE)
