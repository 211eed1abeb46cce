"""What a deployment would do: one question to each node, and the master's own part."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from kvmha.core.allowance import Allowance
from kvmha.core.errors import KvmhaError, texts
from kvmha.core.plan import Change, Disruption, Plan
from kvmha.deployment import cluster_plan, cluster_wide, kept, preview, running_vms
from kvmha.deployment import system_failover as failover
from kvmha.deployment import system_joining as joining
from kvmha.deployment import system_qdevice as qdevice
from kvmha.deployment.cluster_plan import CLUSTER, Part
from kvmha.deployment.due import due
from kvmha.deployment.stages import RESTART, rows, steps
from kvmha.deployment.steps import NodeSls, Step
from kvmha.health import answers, gates
from kvmha.health.migration import moves
from kvmha.health.problems import problems
from kvmha.health.snapshot import Snapshot
from kvmha.health.status import combined
from kvmha.jobs import system_lock as lock
from kvmha.jobs import system_preflight as preflight
from kvmha.jobs import system_silence as silence
from kvmha.jobs.system_health import remember
from kvmha.jobs.system_job import Job
from kvmha.jobs.system_states import DUE, LEADER, LIMIT, PLAN, UNREPORTED
from kvmha.migration import system_master as migration
from kvmha.operations.cluster_key import system_master as cluster_key
from kvmha.operations.cluster_wide import system_master as cluster_wide_master
from kvmha.operations.node_removal import system_master as removal
from kvmha.operations.rolling_restart import system_master as restart
from kvmha.salt_adapter.modules import allowance
from kvmha.salt_adapter.states import IDLE
from kvmha.salt_adapter.system_salt_master import OUT, Master
from kvmha.spec.cluster import ClusterSpec

_MASTER = "master"  # who has what is done on the master


def plan(
    master: Master,
    spec: dict[str, Any] | None = None,
    allow: str | dict[str, Any] | None = None,
) -> dict[str, Any]:
    """Return what a deployment would change, see ``kvmha.deployment.preview.of_plan``.

    ``allow`` is what the run would permit. Nodes get the master's modules; nothing else is changed.
    """
    if allow:
        master = replace(master, pillar={**master.pillar, "kvmha_allow": allow})
    pillar, cluster = master.cluster(spec)
    for key in (OUT, DUE, IDLE, UNREPORTED):
        master.context.pop(key, None)
    listed = steps(cluster)
    observed, window = preflight.observe(master, cluster, pillar, partial(rehearse, cluster))
    snapshot = preflight.snapshot_of(master, cluster, observed)
    remember(master, snapshot)
    out = master.context[OUT] = snapshot.out_of_service
    observed = {node: answer for node, answer in observed.items() if node not in out}
    ready = preflight.check(master, spec, observed, window)
    ready["problems"] += texts(silence.causes(master, cluster, snapshot))
    job = Job(master, pillar, cluster, snapshot)
    if rest := cluster_wide_master.unfinished(job):
        return _continuation(job, rest, ready["problems"])
    unfit, awaited = joining.plan(master, spec, snapshot, observed)
    planned, obstacles = _after_cluster_wide(job, listed, cluster_plan.planned(observed))
    leader = master.context[LEADER] = cluster_plan.chosen(planned)
    unknown = list(cluster_plan.unplanned(listed, planned))
    own = _MasterSteps(master, cluster, pillar, snapshot)
    parts = dict(own.between(listed, planned))
    whole = cluster_plan.joined(parts.values(), allowance(master.pillar))
    master.context[migration.MOVES] = moves(whole.whole, snapshot)
    refused, later, broken = (
        answers.grouped((problem for problem in unknown if problem.code == kind), observed)
        for kind in (cluster_plan.REFUSED, cluster_plan.LATER, cluster_plan.VM_BROKEN)
    )
    status = combined(cluster, snapshot)
    stopped = texts(problems(cluster, status, ["held", "erased"]))
    needed = list(cluster_plan.disruptions(listed, planned))
    is_up = any(node.pacemaker for node in snapshot.nodes)
    health = _health(cluster, snapshot, observed) if is_up else []
    if is_up:  # where not all can be planned, more changes are no surprise; more disruption is
        master.context[PLAN] = None if later or own.later else whole
        master.context[LIMIT] = allowance(master.pillar).limited_to(needed).to_dict()
    of_nodes = (parts[step.id] for step in listed if step.function != RESTART)
    changes = Plan.joined(plan for part in of_nodes for plan in part.plans.values()).changes
    master.context[UNREPORTED] = {change.address for change in changes}
    is_known = is_up and leader and not (later or own.later or broken)
    if is_known and (todo := due(cluster, parts, snapshot, leader)):
        master.context.update({DUE: todo.steps, IDLE: todo.idle})
    waiting = running_vms.waiting(snapshot, whole.whole)
    return preview.of_plan(
        whole,
        [node.name for node in cluster.nodes],
        problems=[
            *ready["problems"],
            *unfit,
            *obstacles,
            *stopped,
            *_not_without(out, needed),
            *refused,
            *running_vms.disks_in_use(snapshot, whole.whole),
            *own.problems,
        ],
        later=[*later, *own.later],
        notes=[*ready["notes"], *awaited, *status.marks, *_waiting(out), *own.notes],
        kept=ready["kept"],
        pending=list(waiting),
        running=list(_running(listed, planned, waiting)),
        unsure=cluster_plan.unplanned_vms(listed, planned),
        health=broken + health,
        cluster=cluster,
    )


def _health(cluster: ClusterSpec, snapshot: Snapshot, observed: answers.Observations) -> list[str]:
    """Return the cluster's problems, except those of VMs and hosts that this run would add."""
    unused = {node for node, answer in observed.items() if answer and answer.get("in_use") == []}
    names = [node for node in observed if node not in unused or snapshot.is_member(node)]
    return texts(gates.gate("validated").problems_among(cluster, snapshot, names))


def _after_cluster_wide(
    job: Job, listed: Sequence[Step], planned: cluster_plan.Answers
) -> tuple[cluster_plan.Answers, list[str]]:
    """Plan what all nodes take together; return what is left for each, and the obstacles."""
    todo, reasons = cluster_wide_master.priced(job, cluster_wide.of_answers(planned))
    job.master.context[cluster_wide_master.TODO] = todo
    reasons += answers.grouped(answers.broken(planned, "cluster_wide"), planned)
    return cluster_wide.remaining(listed, planned, todo), reasons


def _continuation(job: Job, rest: Plan, problems: Sequence[str]) -> dict[str, Any]:
    """Return the plan for a cluster that a deployment has left stopped: little else can be seen."""
    allowed = allowance(job.master.pillar)
    job.master.context.update(
        {cluster_wide_master.TODO: rest, LIMIT: allowed.limited_to(()).to_dict()}
    )
    whole = cluster_plan.joined([Part({CLUSTER: rest})], allowed)
    later = ["all other changes; those that interrupt a VM need another run"]
    return preview.of_plan(whole, [], problems=problems, later=later, cluster=job.cluster)


def _running(
    listed: Sequence[Step], planned: cluster_plan.Answers, waiting: Mapping[str, list[str]]
) -> Iterator[str]:
    """Yield what services and guests run with, and take from the pillar only when they restart."""
    place = [step.function for step in listed].index(RESTART)
    restarts = cluster_plan.parts(listed, planned)[place]
    yield from (line.text(planned) for line in cluster_plan.joined([restarts], Allowance()).lines)
    yield from (f"running VM: {line}" for lines in waiting.values() for line in lines)


def rehearse(cluster: ClusterSpec, observed: answers.Observations) -> None:
    """Read all that a plan reads of the answers, so that nonsense is put down to its node."""
    listed, planned = steps(cluster), cluster_plan.planned(observed)
    list(cluster_plan.unplanned(listed, planned))
    cluster_wide.remaining(listed, planned, Plan(cluster_wide.of_answers(planned)))
    whole = cluster_plan.joined(cluster_plan.parts(listed, planned), Allowance())
    preview.text(preview.of_plan(whole, []))
    kept.lines(address for answer in planned.values() for address in answer.get("kept", ()))


def as_state(master: Master, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return ``plan`` as a state's result: its changes are what is to be done.

    A cluster that has problems is looked at by the gates of a deployment, though nothing is to be
    changed: they wait for what is on its way. Outside of test mode the cluster is locked first.
    """
    if not master.opts["test"]:
        lock.acquire(master, master.cluster(spec)[1], "a deployment")
    data = plan(master, spec)
    count, result = data["changes"], data["result"]
    changes: dict[str, Any] = {
        item["address"]: {"old": item["old"], "new": item["new"]} for item in data["plan"]
    }
    if result and not count and data["health"]:
        changes = {"cluster": {"old": "; ".join(data["health"]), "new": "checked again"}}
    if result and not master.opts["test"]:
        master.progress(f"  {count} change{'s' * (count != 1)} to be made")
        for line in data["impact"]:
            master.progress(f"  {line}")
    summary = Plan(notes=tuple(data["notes"]), pending=tuple(data["pending"]))
    if changes:  # the later stages tell the rest
        summary = Plan(notes=_waiting(master.context[OUT]))
    return {
        "result": None if result and changes and master.opts["test"] else result,
        "changes": changes if result else {},
        "comment": (preview.text if result or master.opts["test"] else preview.refusal)(data),
        "kept": data["kept"] if result else [],
        "for_report": preview.for_report(data, master.cluster(spec)[1]),
        "plan": (summary if result else Plan()).to_dict(),
    }


@dataclass
class _MasterSteps:
    """The steps of the master: what is in their way, and what is worth knowing."""

    master: Master
    cluster: ClusterSpec
    pillar: str
    snapshot: Snapshot
    problems: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    later: list[str] = field(default_factory=list)

    def between(
        self, listed: Sequence[Step], planned: cluster_plan.Answers
    ) -> Iterator[tuple[str, Part]]:
        """Yield the ID and the plans of each step of the table that has one."""
        parts = cluster_plan.in_order(self.cluster, listed, cluster_plan.parts(listed, planned))
        of_nodes = {step.id: part for step, part in zip(listed, parts, strict=True)}
        for row in rows(self.cluster):
            if isinstance(row, NodeSls):
                yield from ((step.id, of_nodes[step.id]) for step in row.steps if step.function)
            elif part := self._plan(row.state, of_nodes.get(row.id, Part({})), planned):
                yield row.id, part

    def _plan(self, state: str, of_nodes: Part, planned: cluster_plan.Answers) -> Part | None:
        """Return the plan of the master's ``state``; None if it only checks or records."""
        has_all = len(planned) == len(self.master.in_service(self.cluster))
        part = None
        match state:
            case "kvmha_maintenance.nodes_retired":
                part = self._part(CLUSTER, self._removal)
            case "kvmha.authkey_made":
                part = self._keys(cluster_key.plan)
            case "kvmha_maintenance.qdevice_certified":
                part = self._part(CLUSTER, partial(qdevice.plan, self.master, self.pillar))
            case "kvmha_maintenance.changed_together":
                part = self._part(CLUSTER, partial(cluster_wide_master.plan, self.master))
            case "kvmha.restarted":
                part = self._part(CLUSTER, partial(self._restarts, of_nodes.plans))
            case "kvmha.migration_keys_known" if has_all:
                part = self._keys(partial(migration.of_answers, planned=planned))
            case "kvmha.failover_proven":
                part = replace(self._part(CLUSTER, self._failover), allow="resource_restart")
        return part

    def _part(self, who: str, make: Callable[[], Mapping[str, Any]]) -> Part:
        try:
            plan = Plan.from_dict(make())
        except KvmhaError as error:
            self.problems.append(str(error))
            return Part({})
        self.notes += plan.notes
        return Part({who: plan})

    def _keys(self, make: Callable[[Master, str], Mapping[str, Any]]) -> Part:
        """Return a plan for keys, which nodes cannot plan for until their pillar has them."""
        part = self._part(_MASTER, lambda: make(self.master, self.pillar))
        if any(plan or plan.notes for plan in part.plans.values()):
            self.later[:] = ["the keys that the master distributes to the nodes"]
        return part

    def _removal(self) -> dict[str, Any]:
        return removal.of_snapshot(self.master, self.pillar, self.cluster, self.snapshot).to_dict()

    def _restarts(self, nodes: Mapping[str, Plan]) -> dict[str, Any]:
        return restart.of_nodes(self.master, self.pillar, self.cluster, nodes).to_dict()

    def _failover(self) -> dict[str, Any]:
        plan = failover.of_snapshot(self.master, self.cluster, self.snapshot, deploying=True)
        return plan.to_dict()


def _not_without(out: Sequence[str], changes: Sequence[Change]) -> list[str]:
    """Return what a node in maintenance would start with while the others run without it."""
    stops = (change.address for change in changes if change.disruption is Disruption.CLUSTER_STOP)
    hint = f"end the maintenance of {', '.join(out)} first"
    return [f"{address} needs all nodes (hint: {hint})" for address in dict.fromkeys(stops) if out]


def _waiting(out: Sequence[str]) -> tuple[str, ...]:
    return tuple(
        f"{node} is skipped: its changes are applied when its maintenance ends" for node in out
    )
