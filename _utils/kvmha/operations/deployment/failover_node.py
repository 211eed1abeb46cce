"""The node functions of the failover test."""

from __future__ import annotations

from kvmha.core.errors import KvmhaError
from kvmha.core.names import vm_resource
from kvmha.core.serialize import to_dict
from kvmha.operations.deployment import failover
from kvmha.stack.corosync import corosync
from kvmha.stack.fencing import fencer
from kvmha.stack.history import failover_result
from kvmha.stack.node_calls import NodeContext, acts
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.resources import retries
from kvmha.stack.storage import marks


@acts
def fence_and_measure(here: NodeContext, vm: str, node: str) -> failover.Times:
    """Fence ``node``, and wait up to ``deadlines.failover`` for ``vm`` to start elsewhere."""
    if node == here.node:
        raise KvmhaError(f"{node} cannot fence itself", hint="run this on another node")

    def hosts_now() -> list[str]:
        return retries.hosts(pacemaker.status(here.runner), vm_resource(vm))

    return failover.measure(
        fence=lambda: fencer.fence(here.runner, node),
        is_lost=lambda: node not in corosync.status(here.runner)["members"],
        hosts_now=hosts_now,
        node=node,
        timeout=here.cluster.deadlines.failover.total_seconds(),
    )


@acts
def keep_result(here: NodeContext, vm: str, result: failover_result.FailoverResult) -> None:
    """Store ``result`` on the filesystem of ``vm``."""
    marks.write_proof(here.cluster, vm, to_dict(result))
