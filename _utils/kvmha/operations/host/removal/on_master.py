"""Removing the nodes that have left the pillar: move their VMs, stop them, and retire their IDs.

This is the first step of a deployment, while the master still knows their minions. The remaining
nodes drop them from their configuration later, in their own states.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from kvmha.core import records
from kvmha.core.errors import Refused, texts
from kvmha.core.names import vm_name_of
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.unknown import Unknown
from kvmha.jobs import incidents
from kvmha.jobs.absence import is_fenced
from kvmha.jobs.health import observe
from kvmha.jobs.job import Job
from kvmha.jobs.nodes import Nodes, Wait, is_silent
from kvmha.jobs.runner import JobStep, perform, preview
from kvmha.jobs.salt_adapter import members
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import BASIC, Aspect, Membership
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.host.maintenance.on_master import NEEDS, obstacles
from kvmha.operations.host.maintenance.on_node import plan_standby, set_standby
from kvmha.operations.steps.former_nodes import Departure, depart, former_ids, plan_departure
from kvmha.operations.vm.migration.on_master import failing_moves
from kvmha.operations.vm.tasks.on_node import listed
from kvmha.stack.fencing.desired_watchdog import reset
from kvmha.stack.pillar.warnings import implied_pins
from kvmha.stack.services import desired_restarts
from kvmha.stack.vms.files.tasks.record import RUNNING, busy, is_blocking

_RETIRED = "retired_ids.json"


@dataclass
class _Removal:
    """The nodes to remove from the cluster, and the plans for their removal.

    ``ids`` maps the name of each such node to its node ID. ``running`` lists the nodes that are
    still cluster members, and ``standby`` is the plan that moves their VMs away. ``leaves`` maps
    each minion that responds to its own plan for leaving the cluster.
    """

    ids: dict[str, str] = field(default_factory=dict)
    running: list[str] = field(default_factory=list)
    standby: Plan = field(default_factory=Plan)
    leaves: dict[str, Plan] = field(default_factory=dict)


def plan(master: Master, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the removal of the nodes that have left the pillar, if any."""
    pillar, cluster = master.cluster(spec)
    if not former_minions(master, cluster):
        return Plan().to_dict()
    return of_snapshot(master, pillar, cluster, observe(master, cluster, pillar, NEEDS)).to_dict()


def of_snapshot(master: Master, pillar: str, cluster: ClusterSpec, snapshot: Snapshot) -> Plan:
    """Plan the removal of nodes from ``snapshot``; raise Refused if the new node list is unsafe."""
    return preview(_steps(Job(master, pillar, cluster, snapshot)))


def apply(
    master: Master, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Remove the nodes that have left the pillar, one at a time, so that the rest keeps quorum."""
    job = Job.of(master, spec, NEEDS)
    steps = _steps(job)
    preview(steps).refuse_stale(expect)
    perform(job, steps)
    return preview(steps).to_dict()


def _removal(job: Job) -> _Removal:
    removal, minions = _Removal(), former_minions(job.master, job.cluster)
    present = {name for it in job.snapshot.each(Membership).values() for name in it.members}
    removal.running = sorted(present - {node.name for node in job.cluster.nodes})
    if minions and any(node.runs_pacemaker for node in job.snapshot.nodes):
        removal.ids = job.ask(job.leader(), former_ids)
    elif minions and (
        doubts := job.snapshot.unknown(Aspect.CRM, sorted(present - {*removal.running}))
    ):
        raise Refused("\n".join(doubts), hint="salt-run kvmha.status")
    silent = job.master.run.absent
    fenced = {name for name in removal.ids if is_fenced(job.snapshot, name)}
    # Only the minion of a host that responds can report its node's name.
    dead = {*minions} if fenced == {*removal.ids} else {*minions} & fenced
    asked = [minion for minion in minions if removal.ids and minion not in silent]
    reasons = []
    for minion, answer in _departures(job, asked, dead).items():
        if is_silent(answer):
            silent.add(minion)
        elif not isinstance(answer, Unknown) and (name := answer.plan.base) in removal.ids:
            removal.leaves[minion] = answer.plan
            incidents.remember_answer(job.master, minion, {"power_cuts": answer.power_cuts})
            reasons += [reset(name, answer.nowayout)] if answer.nowayout else []
            reasons += _paused(job, name, answer.paused)
    reasons += [
        *_objections(job, removal),
        *_reused_ids(job, removal.ids),
        *_too_many_new_nodes(job),
    ]
    reasons += _tasks(job, removal.running)
    if removal.ids:  # the removal may be what leaves a VM with one node
        reasons += texts(implied_pins(job.cluster))
    reasons = reasons or [
        line for name in removal.running for line in obstacles(job, name, "fencing")
    ]
    if reasons:
        raise Refused("\n".join(dict.fromkeys(reasons)))
    if removal.running:
        removal.standby = job.ask(job.leader(), plan_standby, removal.running, "maintenance")
        pinned = _pinned(removal.standby, removal.running)
        if reasons := pinned or failing_moves(job, removal.standby):
            raise Refused("\n".join(reasons))
    return removal


def _steps(job: Job) -> list[JobStep]:
    removal = _removal(job)
    hosts, standby = removal.running, removal.standby

    def empty() -> Plan:
        job.announce(standby)
        return job.ask(job.leader(), set_standby, hosts, "maintenance", standby.digest)

    title = f"removal: moving the VMs away from {', '.join(hosts)}"
    steps = [JobStep(Plan(standby.changes, impact=standby.impact), empty, title)] if hosts else []
    steps += [
        _leave(job, minion, leave, is_running=leave.base in hosts)
        for minion, leave in removal.leaves.items()
        if leave
    ]
    return [*steps, _retire(job, removal)]


def _leave(job: Job, minion: str, leave: Plan, *, is_running: bool) -> JobStep:
    def act() -> None:
        cluster, user = job.cluster.cluster.name, job.cluster.libvirt.migration.user
        _former(job, [minion]).ask(minion, depart, cluster, leave.digest, user)

    cost = Disruption.CLUSTER_STOP if is_running else Disruption.NONE
    changes = (replace(change, disruption=cost, hits=(leave.base,)) for change in leave.changes)
    text = f"{leave.base} leaves without being fenced: the cluster stops on this host only"
    todo = Plan(tuple(changes), impact=(text,) if is_running else ())
    return JobStep(todo, act, f"removal: {leave.base} leaves the cluster")


def _retire(job: Job, removal: _Removal) -> JobStep:
    def still_there() -> str:  # as the remaining nodes see it
        now = job.look(BASIC)
        if not now.each(Membership):
            return "\n".join(now.unknown(Aspect.MEMBERSHIP))
        names = ", ".join(filter(now.is_member, removal.running))
        return f"{names}: still a member of the cluster" if names else ""

    def act() -> None:
        job.master.wait(still_there, timeout=job.cluster.deadlines.membership.total_seconds())
        ids = {number: name for name, number in removal.ids.items()}
        job.master.keep(job.cluster, _RETIRED, retired | ids)

    retired, reached = retired_ids(job), {leave.base for leave in removal.leaves.values()}
    new = {name: number for name, number in removal.ids.items() if number not in retired}
    changes = [
        Change(Action.CREATE, f"master:retired_id[{number}]", None, name)
        for name, number in new.items()
    ]
    notes = [
        f"after the removal, revoke the access of {name} to the SAN, and delete its Salt key"
        if name in reached
        else f"{name} cannot be reached and keeps the cluster's key: disconnect it from the SAN, "
        "and wipe it"
        for name in new
    ]
    return JobStep(Plan(tuple(changes), notes=tuple(notes)), act)


def _pinned(standby: Plan, nodes: Collection[str]) -> list[str]:
    """Return a refusal for each VM that can only run on one of the ``nodes`` being removed."""
    return [
        f"{vm_name_of(resource)} is still pinned to {before[0]} (hint: put that node back "
        "into nodes, and deploy the change of the VM first)"
        for resource, (before, after) in standby.placement.items()
        if not after and {*before} & {*nodes}
    ]


def _paused(job: Job, node: str, paused: Collection[str]) -> Iterator[str]:
    """Yield a refusal for each VM in ``paused`` that Pacemaker runs on ``node``.

    The caller must supply the paused VMs, because the snapshot has no libvirt data for a node that
    is no longer in the pillar.
    """
    for vm in paused if not job.snapshot.is_parked(node) else ():
        if node in job.snapshot.active_on(job.snapshot.resource_of(vm)):
            yield f"{vm} is paused on {node} (hint: run virsh resume {vm} there)"


def _tasks(job: Job, nodes: Collection[str]) -> Iterator[str]:
    """Yield a refusal for each running VM task that the removal of ``nodes`` would abort."""
    for filesystem in job.cluster.storage.filesystems if nodes else ():
        mount = filesystem.mount
        readers = [
            it.name
            for it in job.snapshot.nodes
            if it.is_quorate and it.has_mounted(mount) and mount not in it.failing_mounts
        ]
        for task in job.ask(readers[0], listed, mount) if readers else ():
            if task.node in nodes and task.state == RUNNING and is_blocking(task.job):
                yield str(busy(task.vm, task.job))


def _objections(job: Job, removal: _Removal) -> Iterator[str]:
    reached = {leave.base for leave in removal.leaves.values() if leave}
    for name in sorted(set(removal.running) - reached):
        yield (
            f"{name}: still runs in the cluster, but is no longer in nodes, and its minion is "
            "unreachable (hint: docs/how-to/nodes.md#a-node-that-salt-cannot-reach)"
        )
    for name in removal.ids:
        if any("unclean" in view.flags.get(name, ()) for view in job.snapshot.views.values()):
            yield f"{name}: is not fenced yet (hint: docs/how-to/nodes.md#a-host-has-died)"
    away = job.away()
    if removal.running and away:
        yield (
            f"cannot remove a running node while {', '.join(away)} is not a member (hint: add or "
            "bring back the missing node first)"
        )


def _reused_ids(job: Job, leaving: Mapping[str, str]) -> Iterator[str]:
    """Yield a refusal for each node that has the ID of a removed node.

    DLM and Pacemaker identify nodes by ID, and would take a new host for the old one.
    """
    taken = retired_ids(job) | {number: name for name, number in leaving.items()}
    used = [int(number) for number in taken if number.isdigit()]
    free = max([*used, *(node.id for node in job.cluster.nodes)]) + 1
    for node in job.cluster.nodes:
        if (former := taken.get(str(node.id), node.name)) != node.name:
            yield f"{node.name}: id {node.id} was used by {former} (hint: id: {free})"


def _too_many_new_nodes(job: Job) -> Iterator[str]:
    """Yield a refusal if adding this many nodes at once would cost the cluster its quorum.

    New nodes raise the expected votes before they join.
    """
    away = job.away()
    views = (node.crm for node in job.snapshot.nodes if node.is_quorate)
    in_use = any(isinstance(view, Unknown) or view.resources for view in views)
    if in_use and away and not desired_restarts.keeps_quorum(job.cluster, *away):
        yield (
            f"the cluster would lose quorum until {', '.join(away)} have joined (hint: add fewer"
            " nodes in one run)"
        )


def former_minions(master: Master, cluster: ClusterSpec) -> list[str]:
    """Return the minions that the master has recorded as nodes, but that have left the pillar."""
    known = members.read(master.config_folder).get(cluster.cluster.name, frozenset())
    return sorted(known - {node.minion_id for node in cluster.nodes})


def _former(job: Job, minions: list[str]) -> Nodes:
    """Return a client for ``minions`` that have left the cluster, and may lack a pillar."""
    return replace(job.nodes, minions={minion: minion for minion in minions}, pillar="")


def _departures(job: Job, minions: list[str], dead: set[str]) -> dict[str, Departure | Unknown]:
    """Ask each of the removed ``minions`` for its plan to leave the cluster.

    Deployments no longer update these minions, so they may have an older version of kvmha. A minion
    that responds with an error gets the master's modules, and is then asked again.
    """
    nodes, cluster = _former(job, minions), job.cluster.cluster.name
    waits = dict.fromkeys(dead, Wait.BRIEFLY)
    answers = nodes.try_until(lambda _: waits, minions, plan_departure, cluster)
    failed = [name for name, it in answers.items() if isinstance(it, Unknown) and not is_silent(it)]
    job.master.sync_minions(failed)
    return answers | nodes.try_each(failed, plan_departure, cluster)


def retired_ids(job: Job) -> dict[str, str]:
    """Return the names of the nodes that were removed, by their ids.

    Raises KvmhaError if the record is damaged: nothing else knows which ids must not be used again.
    """
    path = job.master.folder_of(job.cluster) / _RETIRED
    hint = (
        f'write the removed nodes into it, such as {{"4": "ha-host4"}}, or: {records.removal(path)}'
    )
    return job.master.record(job.cluster, _RETIRED, dict[str, str], hint) or {}
