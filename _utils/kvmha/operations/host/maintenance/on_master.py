"""Taking one host out of service and bringing it back.

Each step is planned from the cluster's state, so the same command continues an interrupted run.

That state is where the usual tools show it: a node attribute gives the reason for the standby. The
cluster services are masked, because highstates, package scripts and reboots would start them.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core.allowance import Allowance, AllowanceLike
from kvmha.core.errors import KvmhaError, Refused, texts
from kvmha.core.names import vm_resource
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.jobs import excuses
from kvmha.jobs.absence import needs_start_delay
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, command_line, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.sick_vms import beside_sick_vms
from kvmha.observing.facts.aspects import Aspect, Host, known
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import gates, sickness
from kvmha.observing.problems.checks import problems as problems_of
from kvmha.observing.problems.cluster import end_maintenance_command
from kvmha.observing.problems.status import combined
from kvmha.observing.problems.stopping import resets
from kvmha.operations.config_backup.on_master import around_change
from kvmha.operations.host.maintenance import on_node, way_back
from kvmha.operations.plans import cluster_plan
from kvmha.operations.steps import surveying
from kvmha.operations.steps.stages import steps
from kvmha.operations.steps.state_runs import require_states
from kvmha.operations.storage.filesystem_removal.on_node import on_cluster_mounts
from kvmha.operations.vm.migration.on_master import failing_moves
from kvmha.operations.vm.tasks.on_node import make_way, vacate
from kvmha.stack.host.desired_runtime import UPKEEP
from kvmha.stack.services import desired_restarts
from kvmha.stack.stages.steps import before_start
from kvmha.stack.vms.files.tasks.record import cancellation, gives_way, is_task

NEEDS = gates.gate("vms").needs | {Aspect.AUTHKEY, Aspect.REDUNDANCY}  # for a host to leave


def apply(
    master: Master,
    node: str,
    *,
    end: bool = False,
    move_back: bool = False,
    allow: AllowanceLike = "",
    confirm: str = "",
    test: bool = False,
    reason: str = "maintenance",
) -> dict[str, Any]:
    """Begin or ``end`` the maintenance of ``node``; see ``salt-run kvmha.maintenance``."""
    if move_back and not end:
        hint = command_line("maintenance", node, "end=True", "move_back=True", f"confirm={node}")
        raise Refused("VMs move back only at the end of a maintenance", hint=hint)
    title, work = f"the maintenance of {node}", partial(_plan_maintenance, reason=reason)
    if end:
        work = partial(_plan_return, move_back=move_back)
    name = f"{'return' if end else 'maintenance'} of {node}"
    return run(
        master,
        title,
        beside_sick_vms(name, lambda job: work(job, node), test=test),
        allow=allow,
        confirm=confirm,
        test=test,
        node=node or "?",
        needs=sickness.NEEDS if end else NEEDS,
    )


def _plan_maintenance(job: Job, node: str, reason: str) -> Work:
    def closing() -> list[str]:
        foreign, answering = (
            foreign_vms(job, node),
            [node] if job.snapshot.node(node).answered else [],
        )
        return [
            *(f"{vm} is not in the cluster and still runs there" for vm in foreign),
            *job.snapshot.unknown(Aspect.HYPERVISOR, answering),
            f"{node} may be switched off; afterwards: {end_maintenance_command(node)}",
        ]

    job.leave_out(set(job.snapshot.out_of_service) - {node})
    record = JobStep(Plan(), lambda: way_back.note_departure(job, node))
    return Work(
        [*([record] if reason == way_back.REASON else []), *leave_steps(job, node, reason)],
        confirm=node,
        effect=f"begins the maintenance of {node}",
        command=("maintenance", node),
        backup=partial(around_change, reason=f"before the maintenance of {node}"),
        closing=closing,
    )


def _plan_return(job: Job, node: str, move_back: bool) -> Work:
    observed = job.snapshot.node(node)
    command = ("maintenance", node, "end=True", *(["move_back=True"] if move_back else []))
    if not (job.snapshot.reason_of(node) or (observed.answered and observed.require(Host).held)):
        moves = way_back.step(job, node, Plan()) if move_back else JobStep(Plan(), Plan)
        if not moves.plan:
            return Work(notes=[f"{node} is not in maintenance", *moves.plan.notes])
        return Work([moves], confirm=node, effect=f"moves VMs back to {node}", command=command)
    job.leave_out(set(job.away()) - {node})  # a host that is down must not keep this one out
    if any(other.runs_pacemaker and other.is_quorate for other in job.snapshot.nodes):
        back = job.ask(job.leader(), on_node.plan_standby, [node], reason="")
    else:
        back = _regaining_quorum(job, node)
    ended = (cancellation(vm, work) for _, vm, work in _jobs_to_cancel(job, back))
    back = replace(back, impact=(*ended, *back.impact))
    *joining, serving = return_steps(job, node, _missed_settings(job, node)[0], back)
    services = JobStep(Plan(), lambda: _install_services(job, node))
    memory = JobStep(Plan(), lambda: _record_memory(job, node))
    record = JobStep(Plan(), lambda: way_back.note_return(job, node))
    last = [way_back.step(job, node, back)] if move_back else []

    def closing() -> list[str]:
        vms = "" if move_back else ", ".join(way_back.movable(job, node))
        how = command_line(*command, "move_back=True", f"confirm={node}")
        return [f"{node} is in service", *([f"to bring {vms} back: {how}"] if vms else [])]

    return Work(
        [*joining, services, memory, record, serving, *last],
        confirm=node,
        effect=f"ends the maintenance of {node}",
        command=command,
        closing=closing,
    )


def foreign_vms(job: Job, node: str) -> list[str]:
    """Return the VMs that run on ``node`` without Pacemaker."""
    here = (vm for vm, hosts in job.snapshot.places.items() if node in hosts)
    return [vm for vm in here if not job.snapshot.active_on(job.snapshot.resource_of(vm))]


def _foreign_vms_on_mounts(job: Job, node: str) -> list[str]:
    """Return a refusal for each VM on ``node`` that uses a cluster filesystem without Pacemaker.

    Pacemaker's unmount would kill these VMs. An interrupted adoption can leave one.
    """
    foreign = foreign_vms(job, node)
    return [
        f"{vm} uses a cluster filesystem, but is not in the cluster (hint: shut it down, or "
        f"{command_line('adopt_vm', vm, 'live=True', 'test=True')})"
        for vm in (job.ask(node, on_cluster_mounts) if foreign else ())
        if vm in foreign and not vm.startswith("proof@")
    ]


def leave_steps(job: Job, node: str, reason: str) -> list[JobStep]:
    """Return the steps that take ``node`` out of service; raise Refused with all obstacles.

    A host that is already down and fenced is only put in standby, so that deployments skip it.
    """
    observed, is_member, reasons = job.snapshot.node(node), job.snapshot.is_member(node), []
    if is_member:
        away = job.away()
        if not desired_restarts.keeps_quorum(job.cluster, node, *away):
            reasons.append(f"the other nodes would lose quorum without {', '.join([node, *away])}")
        reasons += [
            *job.undeployed_votes(),
            *obstacles(job, node),
            *_foreign_vms_on_mounts(job, node),
        ]
        reasons += texts(problems_of(job.cluster, combined(job.cluster, job.snapshot), ("key",)))
    try:
        todo = job.ask(job.leader(without=[node]), on_node.plan_standby, [node], reason)
        if is_member and not job.snapshot.is_parked(node):
            reasons += failing_moves(job, todo, waited_for=_jobs(job, node))
    except KvmhaError as error:
        reasons.append(str(error))
    refuse(reasons)

    has_vms = any(node in hosts for hosts in job.snapshot.places.values())
    title = f"{node}: {'moving its VMs away, and ' if has_vms else ''}leaving the shared storage"
    empty = JobStep(todo, lambda: _standby(job, node, reason), title)
    if not (is_member or observed.answered):
        return [empty]
    text = "stop and mask Pacemaker and corosync; SBD releases the watchdog"
    stop = Plan(
        () if is_held(job, node) else (Change(Action.RUN, f"cluster:{node}.stop", None, text),)
    )
    title = f"{node}: stopping the cluster services"
    leave = JobStep(stop, lambda: job.ask(node, on_node.hold), title, "vms" if is_member else "")
    return [*_end_jobs_steps(job, node), empty, leave]


def is_held(job: Job, node: str) -> bool:
    """Return True if the cluster services of ``node`` are known to be masked.

    Unknown counts as False, since masking them again does no harm.
    """
    return bool((host := known(job.snapshot.node(node).host)) and host.held)


def _jobs(job: Job, node: str) -> Mapping[str, str]:
    """Map each busy VM on ``node`` to its current job, such as a backup.

    The result is empty if the node cannot read them; ``sickness.blocking_tasks`` reports that.
    """
    return tasks.jobs if (tasks := known(job.snapshot.node(node).tasks)) else {}


def busy_vms(job: Job, node: str) -> tuple[str, ...]:
    """Return a line for each busy VM on ``node``: whether its job is cancelled or waited for."""
    return tuple(
        cancellation(vm, work)
        if is_task(work)
        else f"{vm} is busy with {work}, which is waited for"
        for vm, work in _jobs(job, node).items()
    )


def _jobs_to_cancel(job: Job, todo: Plan) -> list[tuple[str, str, str]]:
    """Return (node, VM, job) for each backup or backup test of a VM that ``todo`` moves."""
    found = (
        (it.name, vm, work) for it in job.cluster.nodes for vm, work in _jobs(job, it.name).items()
    )
    return [it for it in found if vm_resource(it[1]) in todo.placement and gives_way(it[2])]


def _end_jobs_steps(job: Job, node: str) -> list[JobStep]:
    """Return the step that cancels or waits for the jobs of the VMs on ``node``, if any.

    libvirt refuses to migrate a VM while it is backed up, or while its disks are merged.
    """

    def end_jobs() -> None:
        job.ask(node, vacate, f"for the maintenance of {node}")

    todo, title = Plan(impact=busy_vms(job, node)), f"{node}: ending or waiting for its VMs' jobs"
    return [JobStep(todo, end_jobs, title)] if todo.impact else []


def obstacles(job: Job, node: str, gate: str = "vms") -> list[str]:
    """Return the reasons why ``node`` cannot leave service.

    The cluster's health is not checked if the node is already in standby or maintenance mode.
    """
    unfit = []
    if not job.snapshot.is_parked(node):
        unfit += job.problems(gate) + excuses.blamed(job.master, job.snapshot)
        unfit += texts(sickness.harmed(job.cluster, job.snapshot, [node])) + behind(job, node)
    return unfit + resets(job.snapshot, [node])


def behind(job: Job, node: str) -> list[str]:
    """Return a refusal for each other host whose DRBD disks may still need data from ``node``."""
    hint = "wait until drbdadm status shows that it has synchronized"
    others = [it for it in job.snapshot.nodes if it.name != node]
    late = (it.name for it in others if (disks := known(it.redundancy)) and disks.is_behind)
    return [
        *(f"{name}: a DRBD disk is not up to date (hint: {hint})" for name in late),
        *job.snapshot.unknown(Aspect.REDUNDANCY, [it.name for it in others if it.runs_corosync]),
    ]


def return_steps(job: Job, node: str, missed: Plan, back: Plan) -> list[JobStep]:
    """Return the steps that bring ``node`` back into service.

    The steps update the node's settings, start its cluster services, and end its standby.
    ``missed`` is the plan for the settings, and ``back`` is the plan for ending the standby.
    """

    def start() -> None:
        delay = needs_start_delay(job.snapshot, node)
        after = ", after any SBD start delay" if delay else ""
        job.master.progress(f"{node}: starting the cluster services{after}")
        job.ask(node, on_node.start, delay=delay)

    change = Change(Action.RUN, f"cluster:{node}.start", None, "start corosync, SBD and Pacemaker")
    starts = Plan(() if job.snapshot.node(node).runs_pacemaker else (change,))
    gate = "fencing" if set(job.away()) - {node} else "quorate"  # a dead host is fenced first
    return [
        JobStep(missed, lambda: _catch_up(job, node)),
        JobStep(starts, start, gate=gate),
        JobStep(back, lambda: _standby(job, node, ""), gate="vms"),
    ]


def _regaining_quorum(job: Job, node: str) -> Plan:
    """Return the fencings that follow when the vote of ``node`` restores the quorum."""
    if not any(other.runs_pacemaker for other in job.snapshot.nodes):
        hint = f"salt-run kvmha.start confirm={job.cluster.cluster.name}"
        raise Refused("the cluster runs on no node", hint=hint)
    text = "is fenced when the cluster has quorum again"
    lost = [name for name in job.away() if name != node]
    stop = Disruption.CLUSTER_STOP
    fenced = (Change(Action.RUN, f"host:{name}", None, text, stop, (name,)) for name in lost)
    return Plan(tuple(fenced), impact=("the VMs that are down start",))


def _catch_up(job: Job, node: str) -> None:
    """Apply the settings that ``node`` has missed while it was out of service.

    This also refreshes ``job.snapshot``, so that the next step can see whether the node is being
    fenced.
    """
    missed, job.snapshot = _missed_settings(job, node)
    if missed:
        job.master.progress(f"{node}: bringing its settings up to date")
        minions = [other.minion_id for other in job.cluster.nodes if other.name == node]
        needs_key = any(change.address.startswith(cluster_plan.KEY) for change in missed.changes)
        pillar = {} if needs_key else {"kvmha_authkey": ""}  # the master's may not be in use yet
        for sls in ("kvmha.node.packages", "kvmha.node.configured"):
            require_states(job.master, minions, sls, pillar)


def _install_services(job: Job, node: str) -> Plan:
    """Install the services that ``node`` lacks, but only if another host has all of them.

    Such a host proves that the services were already deployed to the cluster.
    """
    todo = job.ask(node, on_node.plan_services)
    others = sorted(set(job.master.in_service(job.cluster)) - {node})
    is_deployed = todo and any(not job.ask(name, on_node.plan_services) for name in others)
    return job.ask(node, on_node.install_services, todo.digest) if is_deployed else Plan()


def _record_memory(job: Job, node: str) -> Plan:
    """Write the memory capacity of ``node`` to the CIB, if it is missing or outdated.

    The node can check that only after it has joined. If no host has a capacity yet, placement by
    memory is not deployed, and nothing is written.
    """

    def due(name: str) -> tuple[Change, ...]:
        return job.ask(name, on_node.plan_memory).changes

    hosts = job.master.in_service(job.cluster)
    if not due(node) or all(any(it.old is None for it in due(name)) for name in hosts):
        return Plan()
    minions = [other.minion_id for other in job.cluster.nodes if other.name == node]
    return Plan.joined(require_states(job.master, minions, "kvmha.node.memory").values())


def _standby(job: Job, node: str, reason: str) -> Plan:
    """Put ``node`` in standby, or end that if ``reason`` is empty.

    This is planned again, because VMs may have moved since the preview.
    """
    leader = job.leader(without=[node])
    todo = job.ask(leader, on_node.plan_standby, [node], reason)
    todo.refuse_above(job.allowed, job.command)
    for host, vm, _ in () if reason else _jobs_to_cancel(job, todo):
        job.ask(host, make_way, vm)
    if not reason and (reasons := failing_moves(job, todo)):
        text = f"{node} stays in standby, because VMs would move to it:"
        raise Refused("\n".join([text, *reasons]), hint=f"fix that, then: {job.command}")
    job.announce(todo)
    return job.ask(leader, on_node.set_standby, [node], reason, todo.digest)


def _missed_settings(job: Job, node: str) -> tuple[Plan, Snapshot]:
    """Return the settings that the other nodes got while ``node`` was away, and a new snapshot.

    Raises Refused if catching up would also apply pillar changes that the other nodes do not have
    yet. The node would then rejoin with settings that differ from theirs.
    """
    seen = surveying.observe(job.master, job.cluster, job.pillar, needed=node)
    if problems := texts(problem for problem in seen.failures if problem.place == node):
        raise Refused("\n".join(problems))
    parts = cluster_plan.parts(before_start(steps(job.cluster)), seen.answers)
    whole = cluster_plan.joined(parts.values(), Allowance())
    away = job.snapshot.out_of_service
    if missed := whole.missed_by(node, away) or _missed_runtime(whole, node, away):
        job.master.require_pillar(f"bringing the settings of {node} up to date")
    return missed, seen.snapshot


def _missed_runtime(whole: cluster_plan.ClusterPlan, node: str, away: Collection[str]) -> Plan:
    """Return the plan that installs those of kvmha's own program files that only ``node`` lacks.

    The plan is empty if the node has any other kind of pending change, because installing the files
    would apply that change too.
    """
    own = [line.change for line in whole.lines if node in line.who]
    if not all(change.address.startswith(UPKEEP) for change in own):
        return Plan()
    pending = {line.change.address for line in whole.lines if set(line.who) - {node, *away}}
    files = (change for change in own if change.address.startswith("file:"))
    return Plan(tuple(change for change in files if change.address not in pending))
