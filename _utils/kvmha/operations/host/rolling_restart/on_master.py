"""Restarting the cluster services of all nodes, one node after the other."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core.errors import KvmhaError, texts
from kvmha.core.plan import Plan
from kvmha.core.unknown import Unknown
from kvmha.jobs import excuses, incidents
from kvmha.jobs.health import latest
from kvmha.jobs.job import Job
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.runner import JobStep, perform
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.problems import gates, sickness
from kvmha.observing.problems.stopping import resets
from kvmha.operations.host.maintenance.on_node import plan_standby
from kvmha.operations.host.rolling_restart import on_node
from kvmha.operations.plans.decisions import Move
from kvmha.operations.steps.state_runs import leader_of_run
from kvmha.operations.vm.migration.moves import moves
from kvmha.operations.vm.migration.on_master import check_moves
from kvmha.operations.vm.migration.starts import failing_returns
from kvmha.stack.pillar import allowance
from kvmha.stack.services import desired_restarts

_NEEDS = gates.gate("vms").needs


def plan(master: Master, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the restart of the cluster services on each node that needs it for new settings.

    If the user has not allowed *cluster_stop*, no restart is planned. The plan then has notes that
    name the nodes, and the command that restarts their services.

    With diskless SBD, the cluster waits for a lost node's watchdog to reset that node. Where it is
    safe, the plan's last change shortens this wait.
    """
    return _plans(master, *master.cluster(spec))[0].to_dict()


def apply(
    master: Master, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Restart the cluster services of one node after the other, as planned by ``plan``.

    The next node's turn comes when the one before is online, all nodes have quorum, and
    filesystems and VMs are no worse than before. Raises KvmhaError, with the other nodes untouched,
    when that takes longer than ``deadlines.resources``. The next run continues.
    """
    pillar, cluster = master.cluster(spec)
    todo, nodes = _plans(master, pillar, cluster)
    todo.refuse_stale(expect)
    turns = list(filter(None, map(desired_restarts.node_of, todo.changes)))
    if turns:
        _restart(Job.of(master, spec, _NEEDS), {node: nodes[node] for node in turns})
    if desired_restarts.shortens(todo):
        leader, allow = leader_of_run(master, pillar, cluster), allowance(master.pillar).to_dict()
        Nodes.of(master, pillar, cluster).ask(leader, on_node.shorten_wait, allow)
    return replace(todo, impact=()).to_dict()


def _plans(master: Master, pillar: str, cluster: ClusterSpec) -> tuple[Plan, dict[str, Plan]]:
    """Return the plan of the cluster, and those of its nodes."""
    names = master.in_service(cluster)
    nodes = Nodes.of(master, pillar, cluster).ask_each(names, on_node.plan_restart)
    return of_nodes(master, pillar, cluster, nodes), nodes


def of_nodes(master: Master, pillar: str, cluster: ClusterSpec, nodes: Mapping[str, Plan]) -> Plan:
    """Combine the restart plans of the ``nodes`` (``kvmha.restart_plan``) into one plan."""
    if out := master.run.out:
        text = f"the restart of its cluster services waits until {', '.join(out)} is back"
        return Plan(notes=tuple(f"{node}: {text}" for node, plan in nodes.items() if plan))
    plan = desired_restarts.of_cluster(cluster, nodes, allowance(master.pillar))
    if plan:
        job = Job(master, pillar, cluster, latest(master, pillar))
        turns = [desired_restarts.node_of(change) for change in plan.changes]
        if reasons := resets(job.snapshot, turns) + _harmed(job, turns):
            text = f"no cluster services restart; correct this, then: {desired_restarts.COMMAND}"
            return Plan(notes=(text, *reasons))
        for node in turns:
            if reasons := _failing_moves(job, node):  # a later stage may fix the cause
                text = f"no cluster services restart, because VMs could not leave {node}"
                return Plan(
                    notes=(f"{text}; correct this, then: {desired_restarts.COMMAND}", *reasons)
                )
    if not cluster.fencing.diskless or len(plan.changes) < sum(map(bool, nodes.values())):
        return plan
    # The CIB may get the shorter wait only once every node has the pillar's watchdog timeout.
    shorter = _fencing(master, pillar, cluster)
    if desired_restarts.shortens(shorter):
        plan = replace(Plan.joined([plan, shorter]), notes=plan.notes)
    return plan


def _fencing(master: Master, pillar: str, cluster: ClusterSpec) -> Plan:
    """Return the changes to the CIB's fencing settings that are safe after the restarts.

    If they cannot be planned, the result is empty. The deployment's fencing stage reports that
    error.
    """
    leader = leader_of_run(master, pillar, cluster)
    nodes = Nodes.of(master, pillar, cluster)
    answer = nodes.try_each([leader], on_node.plan_shorter_wait)[leader]
    return Plan() if isinstance(answer, Unknown) else answer


def _restart(job: Job, nodes: dict[str, Plan]) -> None:
    master, cluster = job.master, job.cluster
    limit = gates.gate("vms").deadline(cluster).total_seconds()
    interval = gates.gate("vms").interval(cluster)
    reasons, known = _check_gates(job)
    if reasons:
        raise KvmhaError(
            "\n".join(["cannot restart a node while another is unavailable:", *reasons])
        )

    def blamed() -> str:
        return "\n".join(excuses.blamed(master, job.look(_NEEDS)))

    if excuses.blamed(master, job.snapshot):  # the VMs of the last turn may still be starting
        master.wait(blamed, timeout=limit, interval=interval)
        known = _check_gates(job)[1]

    def missing() -> str:
        job.look(_NEEDS)
        away, others = _check_gates(job)
        return "\n".join([*away, *(line for line in others if line not in known)])

    def restart(node: str) -> None:
        if reasons := _harmed(job, [node]):  # the turns before have moved VMs
            raise KvmhaError("\n".join([f"{node} was not restarted:", *reasons]))
        job.ask(node, on_node.restart_services, nodes[node].digest)
        master.wait(missing, timeout=limit, interval=interval)

    steps = [
        JobStep(todo, partial(restart, node), f"  {todo.impact[0]}") for node, todo in nodes.items()
    ]
    with incidents.told_with_errors(master):
        perform(job, steps)
    if cluster.corosync.quorum.device.model:  # its settings had to wait for the longer watchdog
        job.ask_each([node.name for node in cluster.nodes], on_node.update_corosync)


def _harmed(job: Job, nodes: Collection[str]) -> list[str]:
    return texts(sickness.harmed(job.cluster, job.snapshot, nodes, later=True))


def _failing_moves(job: Job, node: str) -> list[str]:
    """Return why a VM would not run again after Pacemaker stops on ``node``."""
    snapshot = job.snapshot
    vms = {vm.name: vm for vm in job.cluster.vms if node in snapshot.hosts(vm.name)}
    if not vms:
        return []
    try:
        standby = job.ask(job.leader(), plan_standby, [node], "maintenance")
        planned = [move for move in moves(standby, snapshot) if move.vm in vms]
    except KvmhaError:  # a VM that has no other host prevents a standby, but not a restart
        planned = [
            Move(name, snapshot.resource_of(name), node, other.name, is_live=True)
            for name, vm in vms.items()
            if vm.migrate
            for other in job.cluster.nodes
            if other.name not in (node, *vm.avoid) and not snapshot.is_parked(other.name)
        ]
    return check_moves(job.master, planned) + texts(failing_returns(job, [node]))


def _check_gates(job: Job) -> tuple[list[str], list[str]]:
    """Return the cluster's membership problems, and its other health problems."""
    away = gates.gate("quorate").problems(job.cluster, job.snapshot)
    others = gates.gate("vms").problems(job.cluster, job.snapshot)  # includes the other gates
    return texts(away), texts(problem for problem in others if problem not in away)
