"""The key of corosync, made on the master, and who gets it."""

from __future__ import annotations

from functools import partial
from typing import Any

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.core.unknown import Unknown
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter import members
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.cluster.key.on_node import prove_key
from kvmha.operations.plans.cluster_plan import KEY
from kvmha.operations.plans.survey import Answers
from kvmha.stack.corosync import authkey, node_key

_REPLACED = "authkey.replaced"  # the fingerprint of the key before the last rotation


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


def fingerprint(master: Master, cluster: ClusterSpec) -> str | None:
    """Return the fingerprint of that key."""
    key = current(master, cluster)
    return node_key.fingerprint(key) if key else None


def renew(master: Master, cluster: ClusterSpec) -> None:
    """Replace the master's key by a random one, and record that the nodes are meant to get it."""
    folder, owner = master.folder_of(cluster), master.opts.get("user", "")
    replaced = f"{fingerprint(master, cluster)}\n".encode()
    authkey.keep(folder / _REPLACED, replaced, mode=0o600, owner=owner)
    authkey.renew(folder / "authkey", owner=owner)


def refuse_other_key(master: Master, cluster: ClusterSpec, planned: Answers) -> None:
    """Raise Refused if the nodes use a key that this master would replace without being asked.

    That is a master without the key, or with another one, such as from an old copy of its files.
    """
    held = {answer.key for answer in planned.values()} - {""}
    if not held or "kvmha_authkey" in master.pillar:
        return
    own = fingerprint(master, cluster)
    steps = (step.plan for answer in planned.values() for step in answer.plans.values())
    offered = {change.new for step in steps for change in step.changes if change.address == KEY}
    replaced = files.read(master.folder_of(cluster) / _REPLACED) or ""
    is_known = own in held or replaced.strip() in held
    # If its key is not offered, the nodes' pillar has one of its own.
    if own and (is_known or own not in offered):
        return
    name = cluster.cluster.name
    has = f"has another one ({own})" if own else "does not have it"
    which = f" minion={cluster.nodes[0].minion_id}" if master.document_of_run() else ""
    raise Refused(
        f"the nodes of {name} use the corosync key {', '.join(sorted(held))}, and this master "
        f"{has}; nothing was changed",
        hint=f"to fetch it from the nodes: salt-run kvmha.take_over confirm={name}{which}",
    )


def proofs(master: Master, pillar: str, cluster: ClusterSpec, challenge: str) -> dict[str, str]:
    """Return minion -> its proof of its key, as ``members.plan`` needs them."""
    nodes = Nodes.of(master, pillar, cluster)
    answers = nodes.try_each(nodes.minions, prove_key, challenge)
    return {nodes.minions[node]: it for node, it in answers.items() if not isinstance(it, Unknown)}


def _plan(master: Master, pillar: str, cluster: ClusterSpec) -> Plan:
    ask, begins = partial(proofs, master, pillar, cluster), master.run.begins_leases
    return members.plan(master.config_folder, cluster, master.pillar, ask, begins_leases=begins)
