"""The steps that a deployment of some VMs needs, and the request that its first look answers."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from kvmha.core.secrets import REFERENCE
from kvmha.jobs.deployed import LastDocument
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.deployment.single_vms import scope
from kvmha.operations.deployment.single_vms.on_node import Request
from kvmha.operations.deployment.single_vms.scope import Document
from kvmha.operations.steps.stages import steps as steps_of
from kvmha.stack.pillar import load
from kvmha.stack.pillar.document import texts_in
from kvmha.stack.stages import node_steps
from kvmha.stack.stages.steps import Kind, NodeStep

HOST_COPIES = (node_steps.METRICS.id, node_steps.BACKUPS.id)  # these store the document


def needed(
    last: LastDocument, cluster: ClusterSpec, vms: Collection[str], removed: Iterable[str]
) -> list[NodeStep]:
    """Return the steps of the table that ``vms`` can need, in its order.

    ``removed`` are those of them that ``cluster`` lacks, and that still have a resource.
    """
    ids = {node_steps.LABELLED, node_steps.VMS_RUN, *HOST_COPIES}
    if scope.may_need_packages(load(last.document), cluster, vms):
        ids.add(node_steps.PACKAGES.id)
    listed = [
        step
        for step in steps_of(cluster)
        if step.id in ids or step.arguments.get("vm") in vms or step.kind in (Kind.DISKS, Kind.LIVE)
    ]
    return [*listed, *map(node_steps.absent_vm, removed)]


def expected(last: LastDocument, document: Document, vms: tuple[str, ...]) -> Request:
    """Return the request for the plans of ``vms``, supposing that the cluster is as deployed."""
    cluster, before = load(document), scope.entries(last.document)
    leaving = tuple(vm for vm in vms if vm not in scope.entries(document))
    new = tuple(vm.name for vm in cluster.vms if vm.name in vms and vm.name not in before)
    steps = needed(last, cluster, vms, (vm for vm in leaving if vm in before))
    has_host = any(vm.name in vms and not vm.stopped for vm in load(last.document).vms)
    leader = "" if has_host else cluster.nodes[0].name
    return Request(vms, tuple(it.id for it in steps), leader, leaving, new, last.unfinished)


def use_secrets(document: Document, vms: Collection[str]) -> bool:
    """Return True if the entry of one of ``vms`` refers to ``kvmha_secrets``."""
    own = [it for vm, it in scope.entries(document).items() if vm in vms]
    return any(REFERENCE in text for text in texts_in(own))
