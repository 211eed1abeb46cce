"""State runs on the nodes, as steps of an orchestration."""

from __future__ import annotations

from typing import Any

from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.jobs.health import latest
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter import node_states
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.leader import seen_by
from kvmha.operations.plans import report
from kvmha.operations.plans.decisions import decisions
from kvmha.stack.pillar.document import PLANNED


def run_states(
    master: Master,
    minions: list[str] | None = None,
    sls: str = "",
    pillar: dict[str, Any] | None = None,
) -> dict[str, Any]:
    """Run ``sls`` on ``minions``; return the combined ``result``, ``changes`` and ``comment``.

    This replaces the state ``salt.state``, whose answers any minion can forge. ``pillar`` is merged
    with each minion's own pillar. ``minions`` defaults to the leader, the node that runs the
    cluster-level steps.

    Only the steps that the deployment's plan has selected are run. Changes that were made without
    being planned are listed as notes under the result's key ``plan``. A node refuses to run if its
    pillar differs from the master's, or if it would cause more disruption than was planned.
    """
    master.require_pillar(f"applying {sls}")
    digest, cluster = master.cluster(None)
    decided = decisions(master.run)
    due = decided.due.steps.get(sls) if decided.due else None
    names = master.in_service(cluster)
    if due is not None:
        names = [name for name in names if any(name in nodes for nodes in due.values())]
    if not minions:
        chosen = leader_of_run(master, digest, cluster)
        minions = [node.minion_id for node in cluster.nodes if node.name == chosen]
    minions = [item for item in minions if cluster.name_of_minion(item) in names]
    limit = None if decided.limit is None else decided.limit.to_dict()
    planned: dict[str, Any] = {
        "pillar": digest,
        "allow": limit,
        "leader": decided.leader,
        "due": due,
    }
    planned |= {"moves": decided.targets} if decided.targets else {}
    planned |= {"new": True} if master.run.is_new else {}
    planned |= {"deferred": [vm.name for vm in master.run.deferred]} if master.run.deferred else {}
    kwargs = {"mods": sls, "pillar": {**(pillar or {}), PLANNED: planned}}
    nodes = Nodes.of(master, digest, cluster)
    replies = nodes.replies([*map(cluster.name_of_minion, minions)], "state.sls", kwargs)
    answers = {nodes.minions[node]: reply for node, reply in replies.items()}
    joined = node_states.joined(minions, sls, printable.data(answers))
    made = Plan.joined(node_states.plans(joined).values()).changes
    decided.unreported.difference_update(change.address for change in made)
    notes = [
        f"the cluster changed after planning; also applied: {line}"
        for minion, plans in node_states.plans(joined).items()
        for line in _unplanned(master, cluster.name_of_minion(minion), plans)
    ]
    for note in notes:
        master.progress(f"  {note}")
    return joined | {"plan": Plan(notes=tuple(notes)).to_dict()}


def leader_of_run(master: Master, pillar: str, cluster: ClusterSpec) -> str:
    """Return the leader that this run's plan has chosen, or else the one that the nodes report."""
    if chosen := decisions(master.run).leader:
        return chosen
    trusted = latest(master, pillar).trusted
    return seen_by(cluster, trusted[0]) if trusted else cluster.nodes[0].name


def require_states(
    master: Master, minions: list[str] | None, sls: str, pillar: dict[str, Any] | None = None
) -> dict[str, Plan]:
    """Run ``sls`` on ``minions``; return minion -> changes, or raise KvmhaError on a failure."""
    result = run_states(master, minions, sls, pillar)
    if not result["result"]:
        raise KvmhaError("\n".join(report.failures({"__id__": sls} | result)))
    return node_states.plans(result)


def _unplanned(master: Master, node: str, done: Plan) -> list[str]:
    plan = decisions(master.run).plan
    return plan.unplanned(node, done) if plan else []
