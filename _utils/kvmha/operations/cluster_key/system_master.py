"""The key of corosync, made on the master, and who gets it."""

from __future__ import annotations

from typing import Any

from kvmha.core.plan import Plan
from kvmha.corosync import system_node_key as node_key
from kvmha.health import answers
from kvmha.jobs.system_preflight import IN_USE
from kvmha.salt_adapter import system_members as members
from kvmha.salt_adapter.call_minions import call_minions
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.spec.cluster import ClusterSpec


def plan(master: Master, spec: dict[str, Any] | str | None = None) -> dict[str, Any]:
    """Return whether corosync's key must still be made on this master, and who is to get it.

    Raises Refused for nodes of another cluster, and for nodes none of which has the key that
    this master keeps for a cluster of the same name.
    """
    return _plan(master, *master.cluster(spec)).to_dict()


def apply(
    master: Master, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Make corosync's key on this master, never an existing one anew; keep who its nodes are.

    Readable for nobody else; the nodes get it with their pillar.
    """
    pillar, cluster = master.cluster(spec)
    todo = _plan(master, pillar, cluster)
    todo.refuse_stale(expect)
    members.apply(master.config_folder, cluster, todo, owner=master.opts.get("user", ""))
    return todo.to_dict()


def current(master: Master, cluster: ClusterSpec) -> bytes | None:
    """Return the key that the nodes get; None where the master does not have it."""
    if encoded := master.pillar.get("kvmha_authkey"):
        return node_key.decoded(encoded)
    path = master.folder_of(cluster) / "authkey"
    return path.read_bytes() if path.exists() else None


def _plan(master: Master, pillar: str, cluster: ClusterSpec) -> Plan:
    minions = {node.name: node.minion_id for node in cluster.nodes}

    def proofs(challenge: str) -> dict[str, str]:
        kwargs = {"challenge": challenge, "spec": pillar}
        seconds = cluster.deadlines.answer / 1000
        replies = call_minions(
            master.cmd, cluster, "corosync.authkey_proof", kwargs, timeout=seconds
        )
        return {minions[node]: proof for node, proof in answers.values(replies, "proof")}

    unused = master.context.get(IN_USE) == []
    return members.plan(
        master.config_folder, cluster, master.pillar, proofs, are_hosts_unused=unused
    )
