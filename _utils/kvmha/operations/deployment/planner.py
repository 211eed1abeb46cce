"""The plan of a deployment: one call to each node, and the master's own steps."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from kvmha.core.allowance import Allowance
from kvmha.core.errors import KvmhaError, Problem, Refused, texts
from kvmha.core.memo import seldom_collected
from kvmha.core.names import vm_resource
from kvmha.core.plan import Change, Disruption, Plan
from kvmha.core.printable import counted
from kvmha.jobs import absence, attendant, excuses, incidents, lock, silence
from kvmha.jobs.deployed import note_if_new
from kvmha.jobs.health import latest
from kvmha.jobs.job import Job
from kvmha.jobs.salt_adapter import members
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.master_pillar import doubtful
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Configuration, Tasks
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import gates
from kvmha.observing.problems.checks import problems
from kvmha.observing.problems.grouping import by_node
from kvmha.observing.problems.status import combined
from kvmha.operations.cluster.cluster_wide import on_master as cluster_wide_master
from kvmha.operations.cluster.fencing_change import on_master as fencing_change
from kvmha.operations.cluster.key import on_master as cluster_key
from kvmha.operations.deployment import failover_test, installations, kept, reinstalled, running_vms
from kvmha.operations.deployment import qdevice as deployment_qdevice
from kvmha.operations.host.removal import on_master as removal
from kvmha.operations.host.rolling_restart import on_master as restart
from kvmha.operations.plans import cluster_plan, cluster_wide, preview
from kvmha.operations.plans.cluster_plan import CLUSTER, Part
from kvmha.operations.plans.decisions import Deployment, decide_anew, decisions
from kvmha.operations.plans.survey import Answers, Survey
from kvmha.operations.steps import default_leases, preflight, surveying
from kvmha.operations.steps.due import due, everything
from kvmha.operations.steps.stages import rows, steps
from kvmha.operations.storage.filesystem_removal import on_master as filesystem_removal
from kvmha.operations.storage.storage_growth import on_master as growth
from kvmha.operations.vm.migration import joining_hosts
from kvmha.operations.vm.migration import on_master as migration
from kvmha.operations.vm.migration.moves import moves
from kvmha.operations.vm.migration.starts import failing_restarts
from kvmha.stack.corosync.warnings import single_link
from kvmha.stack.pillar import allowance
from kvmha.stack.services.desired_restarts import node_of
from kvmha.stack.stages.node_steps import MEMORY, RESTART
from kvmha.stack.stages.steps import Kind, NodeSls, NodeStep
from kvmha.stack.vms.files.tasks.record import under_tasks

_SHOWN = 6  # lines of the plan in the progress of state.orchestrate, which has no summary
_MASTER = "master"  # the owner of the master's changes


@seldom_collected()
def plan(
    master: Master,
    spec: dict[str, Any] | None = None,
    allow: str | dict[str, Any] | None = None,
    *,
    skip_dead: bool = False,
) -> dict[str, Any]:
    """Return the changes of a deployment: see ``kvmha.operations.plans.preview.of_plan``.

    ``allow`` is the disruption that the user permits for this run. The master's Salt modules are
    synchronized to the nodes; nothing else is changed.

    ``skip_dead`` leaves dead hosts out of the plan. Only a preview may set it, because after a real
    deployment such a host would rejoin without the changes.
    """
    if allow:
        master = replace(master, pillar={**master.pillar, "kvmha_allow": allow})
    pillar, cluster = master.cluster(spec)
    decided = decide_anew(master.run, Deployment())
    master.run.out = ()
    seen, unwanted = reinstalled.recognise(
        master, cluster, surveying.observe(master, cluster, pillar)
    )
    cluster_key.refuse_other_key(master, cluster, seen.answers)
    listed, snapshot = steps(cluster), seen.snapshot
    incidents.remember(master, snapshot)
    dead = [name for name in absence.dead(snapshot) if name not in snapshot.out_of_service]
    out = master.run.out = (*snapshot.out_of_service, *(dead if skip_dead else ()))
    seen, names = seen.without(out), master.in_service(cluster)
    unready = preflight.check(cluster, seen.answers, window=seen.window)
    failures = [
        replace(it, hint=_dead_node_hint(it.place)) if it.place in dead else it
        for it in seen.failures
    ]
    unready = by_node([*failures, *unready], names) + silence.causes(master, cluster, snapshot)
    job = Job(master, pillar, cluster, snapshot)
    if rest := cluster_wide_master.unfinished(job):
        _excuse_unhealthy_vms(job, {})
        return _continuation(job, rest, unready)
    fresh = [node for node, answer in seen.answers.items() if not answer.was_node]
    unfit, awaited = joining_hosts.plan(master, spec, snapshot, fresh)
    planned, obstacles = _after_cluster_wide(job, listed, seen.answers)
    leader = decided.leader = cluster_plan.chosen(planned)
    unknown = list(cluster_plan.unplanned(listed, planned))
    of_nodes = cluster_plan.parts(listed, planned)
    if not cluster.placement.counts and _ignores_memory(snapshot):
        # A bare host cannot know that, and has planned as for a new cluster.
        plans = of_nodes[MEMORY.id].plans
        of_nodes[MEMORY.id] = Part({node: plans[node] for node in plans if node not in fresh})
    own = _MasterPlans(job, planned, cluster_plan.in_order(cluster, listed, of_nodes))
    parts = dict(own.all_rows())
    whole = cluster_plan.joined(parts.values(), allowance(master.pillar))
    decided.moves = moves(whole.whole, snapshot)
    snapshot = _excuse_unhealthy_vms(job, of_nodes)
    refused, later, broken = (
        by_node((problem for problem in unknown if problem.code == kind), names)
        for kind in (cluster_plan.REFUSED, cluster_plan.LATER, cluster_plan.VM_BROKEN)
    )
    # If a cluster-wide change is refused, the nodes have planned without it: their hints mislead.
    refused = [] if any(it.code == cluster_plan.REFUSED for it in obstacles) else refused
    status = combined(cluster, snapshot)
    restarts = of_nodes.pop(RESTART.id)
    needed = [change for part in of_nodes.values() for change in part.disruptions]
    is_up = any(node.runs_pacemaker for node in snapshot.nodes)
    if is_up:  # an incomplete plan may gain changes, but never more disruption
        decided.plan = None if later or own.later else whole
        decided.limit = allowance(master.pillar).limited_to(needed)
    decided.unreported = {it.address for part in of_nodes.values() for it in part.changes}
    decided.expected = [
        (step, node, answer.of(step).plan)
        for step in listed
        for node, answer in planned.items()
        if step.kind is not Kind.RESTART and (node == leader or not step.is_once)
        if answer.of(step).plan and answer.of(step).error is None
    ]
    master.run.deferred = installations.deferred(master, cluster, snapshot)
    decided.due = (
        due(cluster, parts, snapshot, leader, _recorded(planned))
        if leader and not (later or own.later or broken)
        else everything(cluster, parts)
    )
    master.run.idle = decided.due.idle
    # The leader reads the VMs' locks again before it changes the CIB.
    jobs = {vm: work for tasks in snapshot.each(Tasks).values() for vm, work in tasks.jobs.items()}
    waiting = running_vms.waiting(snapshot, whole.whole.changes)
    awaits_leases = members.awaits_leases(master.config_folder, cluster)
    return preview.of_plan(
        whole,
        [node.name for node in cluster.nodes],
        problems=[
            *unready,
            *unfit,
            *unwanted,
            *default_leases.problems(cluster, seen.answers),
            *obstacles,
            # The steps' own plans report a host or a disk that cannot be read.
            *(
                it
                for it in problems(cluster, status, ["held", "erased", "checked"])
                if it.code != "UNOBSERVED"
            ),
            *_stops_during_maintenance(snapshot.out_of_service, needed),
            *refused,
            *running_vms.disks_in_use(snapshot, whole.whole.changes),
            *under_tasks(whole.whole, lambda vm: jobs.get(vm, "")),
            *_failing_restarts(job, whole.whole, of_nodes),
            *own.problems,
        ],
        later=[*texts(later), *own.later],
        notes=[
            *map(str, doubtful(master.pillar, spec)),
            *preflight.notes(cluster, planned, snapshot),
            *(default_leases.notes(cluster, seen.answers) if awaits_leases else ()),
            *map(str, single_link(cluster)),
            *(*awaited, *status.marks, *_waiting(snapshot.out_of_service), *own.notes),
            *(
                f"{name} is down, and is not in this plan; {_dead_node_hint(name)}"
                for name in dead
                if skip_dead
            ),
        ],
        kept=_kept(planned, whole.whole),
        pending=[vm for vm, _ in waiting],
        running=[
            *(line.text(planned) for line in cluster_plan.joined([restarts], Allowance()).lines),
            *(f"running VM: {change.text()}" for _, change in waiting),
        ],
        unsure=cluster_plan.unplanned_vms(listed, planned),
        health=[*broken, *(_health(cluster, seen, names) if is_up else ())],
        cluster=cluster,
    )


def with_vm_hosts(
    master: Master, spec: dict[str, Any] | None = None, allow: str | dict[str, Any] | None = None
) -> dict[str, Any]:
    """Return the result of ``plan``, plus ``vms``: where each VM of a healthy cluster runs."""
    data = plan(master, spec, allow)
    places = {} if data["problems"] or data["health"] else latest(master, spec).places
    sentences = (f"{vm} runs on {', '.join(hosts)}" for vm, hosts in places.items())
    return data | {"vms": "; ".join(sentences)}


def _failing_restarts(job: Job, todo: Plan, parts: Mapping[str, Part]) -> list[Problem]:
    """Return a problem for each VM that the plan restarts and that would fail to start.

    VMs with new XML are skipped, since their own plan checks them.
    """
    vms = {vm for part in parts.values() for change in part.disruptions for vm in change.hits}
    if decisions(job.master.run).cluster_wide.disruption is Disruption.CLUSTER_STOP:
        vms |= job.snapshot.places.keys()
    if not vms:
        return []
    domains = (step for step in steps(job.cluster) if step.kind is Kind.DOMAIN and step.id in parts)
    vms -= {step.arguments["vm"] for step in domains if parts[step.id].changes}
    return failing_restarts(job, todo, vms, brings_storage=True)


def _kept(planned: Answers, todo: Plan) -> list[str]:
    """Return lines for the objects that are not in the pillar, and that ``todo`` leaves alone."""
    changed = {change.address for change in todo.changes}
    return kept.lines(it for answer in planned.values() for it in answer.kept if it not in changed)


def _recorded(planned: Answers) -> list[str]:
    return [node for node, answer in planned.items() if answer.is_recorded]


def _ignores_memory(snapshot: Snapshot) -> bool:
    cibs = snapshot.each(Configuration)
    used = (cibs[node] for node, view in snapshot.views.items() if view.resources and node in cibs)
    return any(not cib.room.capacities for cib in used)


def _excuse_unhealthy_vms(job: Job, parts: Mapping[str, Part]) -> Snapshot:
    """Return the snapshot, marked with the unhealthy VMs that this deployment does not wait for."""
    domains = (step for step in steps(job.cluster) if step.kind is Kind.DOMAIN and step.id in parts)
    changed = [vm_resource(step.arguments["vm"]) for step in domains if parts[step.id].pending]
    started = [
        name
        for part in parts.values()
        for plan in part.plans.values()
        for name, (before, _) in plan.placement.items()
        if not before and not job.snapshot.transition(name)
    ]
    spec = (job.pillar, job.cluster)
    return excuses.begin(job.master, "deploy", job.snapshot, spec, changed=changed, started=started)


def _health(cluster: ClusterSpec, seen: Survey, nodes: Sequence[str]) -> Sequence[Problem]:
    """Return the cluster's problems, except those of VMs and hosts that this run would add."""
    unused = {node for node, answer in seen.answers.items() if not answer.in_use}
    names = [node for node in nodes if node not in unused or seen.snapshot.is_member(node)]
    return gates.gate("validated").quick.problems_among(cluster, seen.snapshot, names)


def _after_cluster_wide(
    job: Job, listed: Sequence[NodeStep], planned: Answers
) -> tuple[Answers, list[Problem]]:
    """Plan the cluster-wide changes; return each node's other changes, and the obstacles."""
    changes = list(cluster_wide.of_answers(planned))
    with suppress(Refused):  # reported by the step that switches the disks
        changes += fencing_change.for_stop(job.cluster, fencing_change.setups_in(planned), changes)
    todo, reasons = cluster_wide_master.with_impact(job, changes)
    decisions(job.master.run).cluster_wide = todo
    obstacles = [Problem("", reason, code="STOP_REFUSED") for reason in reasons]
    errors = (
        Problem(node, answer.cluster_wide.error, code=cluster_plan.REFUSED)
        for node, answer in planned.items()
        if answer.cluster_wide.error is not None
    )
    return cluster_wide.remaining(listed, planned, todo), obstacles + by_node(errors, planned)


def _continuation(job: Job, rest: Plan, problems: Sequence[Problem]) -> dict[str, Any]:
    """Return the plan that finishes a cluster-wide change which left the cluster stopped.

    Little else can be planned while the cluster is stopped.
    """
    allowed = allowance(job.master.pillar)
    limit = allowed.limited_to(())
    decide_anew(job.master.run, Deployment(cluster_wide=rest, limit=limit, growth=set()))
    whole = cluster_plan.joined([Part({CLUSTER: rest})], allowed)
    later = ["all other changes; those that interrupt a VM need another run"]
    return preview.of_plan(whole, [], problems=problems, later=later, cluster=job.cluster)


def as_state(master: Master, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the deployment, and return a Salt state result that lists the planned changes.

    If the cluster has problems, the result shows a change even when the plan is empty. That makes
    the deployment run its health checks, which wait for actions that are under way. Outside of test
    mode, the cluster is locked first.
    """
    if not master.opts["test"]:
        lock.acquire(master, master.cluster(spec)[1], "a deployment")
    data = plan(master, spec)
    attendant.current().refuse_unseen(preview.effects(data))
    count, result = data["changes"], data["result"]
    changes: dict[str, Any] = {
        item["address"]: {"old": item["old"], "new": item["new"]} for item in data["plan"]
    }
    if result and not count and data["health"]:
        changes = {"cluster": {"old": "; ".join(data["health"]), "new": "checked again"}}
    if result and not master.opts["test"]:
        if changes:
            excuses.keep(master)
        else:
            excuses.end(master)
            if spec is None:
                note_if_new(master)
        master.progress(f"  {counted(count, 'change')} to be made")
        listed = data["outline"]["changed"] if master.opts.get("fun") != "kvmha.deploy" else []
        more = [f"... and {len(listed) - _SHOWN} more"] if len(listed) > _SHOWN else []
        for line in [*listed[:_SHOWN], *more, *_waiting(master.run.out), *data["impact"]]:
            master.progress(f"  {line}")
    summary = Plan(notes=tuple(data["notes"]), pending=tuple(data["pending"]))
    if changes:  # the later stages report the rest
        summary = Plan(notes=_waiting(master.run.out))
    return {
        "result": None if result and changes and master.opts["test"] else result,
        "changes": changes if result else {},
        "comment": (preview.text if result or master.opts["test"] else preview.refusal)(data),
        "kept": data["kept"] if result else [],
        "for_report": preview.for_report(data, master.cluster(spec)[1]),
        "plan": (summary if result else Plan()).to_dict(),
    }


@dataclass
class _MasterPlans:
    """The planner of the master's own deployment steps; it implements ``MasterPlanner``.

    It also collects the problems and notes of those steps. ``of_nodes`` maps the ID of each step
    that runs on the nodes to the plans for that step.
    """

    job: Job
    planned: Answers
    of_nodes: Mapping[str, Part]
    problems: list[Problem] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    later: list[str] = field(default_factory=list)
    restarted: list[str] = field(default_factory=list)

    def all_rows(self) -> Iterator[tuple[str, Part]]:
        """Yield the ID and the plans of each deployment step that has a plan, in order."""
        for row in rows(self.job.cluster):
            if isinstance(row, NodeSls):
                yield from ((step.id, self.of_nodes[step.id]) for step in row.steps if step.handler)
            elif row.plan and (part := row.plan(self)):
                yield row.id, part

    def former_nodes(self) -> Part:
        job = self.job
        return self._part(
            lambda: removal.of_snapshot(job.master, job.pillar, job.cluster, job.snapshot)
        )

    def corosync_key(self) -> Part:
        job = self.job
        return self._keys(lambda: Plan.from_dict(cluster_key.plan(job.master, job.pillar)))

    def qdevice(self) -> Part:
        job = self.job
        return self._part(lambda: Plan.from_dict(deployment_qdevice.plan(job.master, job.pillar)))

    def cluster_wide(self) -> Part:
        return self._part(lambda: Plan.from_dict(cluster_wide_master.plan(self.job.master)))

    def new_sbd_disks(self) -> Part:
        job, setups = self.job, fencing_change.setups_in(self.planned)
        return self._part(lambda: fencing_change.plan_begin(job.master, job.cluster, setups))

    def restarts(self) -> Part:
        job, plans = self.job, self.of_nodes[RESTART.id].plans
        part = self._part(lambda: restart.of_nodes(job.master, job.pillar, job.cluster, plans))
        self.restarted += map(node_of, part.changes)
        return part

    def old_sbd_disks(self) -> Part | None:
        if self.problems:
            return None
        job, setups = self.job, fencing_change.setups_in(self.planned)
        return self._part(
            lambda: fencing_change.foresee_end(job.master, job.cluster, setups, self.restarted)
        )

    def former_filesystems(self) -> Part:
        return self._part(lambda: filesystem_removal.of_job(self.job))

    def growth(self, kind: str) -> Part:
        return self._part(lambda: growth.announce(self.job, self.planned, kind=kind))

    def migration_keys(self) -> Part | None:
        master, cluster = self.job.master, self.job.cluster
        if len(self.planned) != len(master.in_service(cluster)):
            return None
        return self._keys(lambda: migration.of_answers(master, cluster, self.planned))

    def failover(self) -> Part:
        job = self.job
        proof = partial(
            failover_test.of_snapshot, job.master, job.cluster, job.snapshot, deploying=True
        )
        return replace(self._part(proof), allow="resource_restart")

    def _part(self, make: Callable[[], Plan], who: str = CLUSTER) -> Part:
        try:
            plan = make()
        except KvmhaError as error:
            self.problems.append(Problem("", str(error), code=cluster_plan.REFUSED))
            return Part({})
        self.notes += plan.notes
        return Part({who: plan})

    def _keys(self, make: Callable[[], Plan]) -> Part:
        """Plan a step that distributes keys to the nodes.

        The nodes cannot plan their resulting changes before they have the keys. If the step has
        changes or notes, ``later`` therefore records that the deployment's plan is incomplete.
        """
        part = self._part(make, _MASTER)
        if part.changes or part.notes:
            self.later[:] = ["the keys that the master distributes to the nodes"]
        return part


def _stops_during_maintenance(out: Sequence[str], changes: Sequence[Change]) -> list[Problem]:
    """Return a problem for each change that stops the cluster while a node is in maintenance."""
    stops = (change.address for change in changes if change.disruption is Disruption.CLUSTER_STOP)
    hint = f"end the maintenance of {', '.join(out)} first"
    needy = dict.fromkeys(stops if out else ())
    return [Problem("", f"{address} needs all nodes", hint, "STOP_REFUSED") for address in needy]


def _dead_node_hint(dead: str) -> str:
    return f"to deploy, start it, or first: salt-run kvmha.maintenance {dead} confirm={dead}"


def _waiting(out: Sequence[str]) -> tuple[str, ...]:
    return tuple(
        f"{node} is skipped: its changes are applied when its maintenance ends" for node in out
    )
