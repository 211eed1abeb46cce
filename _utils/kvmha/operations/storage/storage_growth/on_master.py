"""Growing physical volumes and filesystems on one host, once all hosts see the larger device."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.jobs.job import Job
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.host_facts import HostFacts
from kvmha.operations.plans.decisions import decisions
from kvmha.operations.storage.storage_growth import on_node
from kvmha.stack.storage.growth.desired import FILESYSTEM, PHYSICAL_VOLUME, Growth, growth


def announce(job: Job, hosts: Mapping[str, HostFacts], kind: str) -> Plan:
    """Plan the growth for a deployment's preview, assuming that its disk rescans succeed.

    The plan is recorded, so that the deployment grows nothing else.
    """
    seen = {name: host.layers for name, host in hosts.items()}
    todo = growth(kind, [node.name for node in job.cluster.nodes], seen).plan
    decided = decisions(job.master.run)
    decided.growth = {*(decided.growth or ()), *(change.address for change in todo.changes)}
    return todo


def plan(master: Master, kind: str) -> dict[str, Any]:
    """Plan the growth of filesystems or physical volumes (``kind``) from current device sizes."""
    return _growth(master, kind).plan.to_dict()


def apply(master: Master, kind: str, expect: str | None = None) -> dict[str, Any]:
    """Query the device sizes again, and grow the filesystems or physical volumes (``kind``)."""
    todo = _growth(master, kind)
    todo.plan.refuse_stale(expect)
    for host, layer in todo.work:
        master.progress(f"  {host} grows {layer.title}")
        Nodes.of(master, *master.cluster(None)).ask_each([host], on_node.grow, layer)
    return todo.plan.to_dict()


def _growth(master: Master, kind: str) -> Growth:
    if kind not in (FILESYSTEM, PHYSICAL_VOLUME):
        raise KvmhaError(f"unknown kind {kind!r}", hint=f"use {FILESYSTEM} or {PHYSICAL_VOLUME}")
    pillar, cluster = master.cluster(None)
    nodes = Nodes.of(master, pillar, cluster)
    seen = nodes.ask_each(master.in_service(cluster), on_node.layers)
    return growth(kind, [node.name for node in cluster.nodes], seen, decisions(master.run).growth)
