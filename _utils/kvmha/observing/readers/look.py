"""The argument of every reader of an aspect."""

from __future__ import annotations

import threading
from dataclasses import field
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.core.in_parallel import Tasks, at_once
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vms.libvirt.client import Domain, Libvirt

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
    _listed: list[dict[str, Domain]] = field(default_factory=list)
    _listing: threading.Lock = field(default_factory=threading.Lock)

    @property
    def runner(self) -> Runner:
        """The node's runner."""
        return self.here.runner

    def domains(self) -> dict[str, Domain]:
        """Return libvirt's domains. The readers of one look share this query."""
        with self._listing:
            if not self._listed:
                self._listed.append(Libvirt(self.runner, self.here.uri).domains(traffic=self.usage))
            return self._listed[0]

    def parts(self, readers: Tasks) -> tuple[dict[str, Any], dict[str, str]]:
        """Read parts that can hang one by one; return the results, and why others have none."""
        return at_once(readers, self.seconds + 0.5, IF_LATE)
