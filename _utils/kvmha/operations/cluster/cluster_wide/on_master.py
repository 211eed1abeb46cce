"""Applying changes that all nodes must get at the same time, during one short cluster stop."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused, texts
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.values import utc
from kvmha.jobs.job import Job
from kvmha.jobs.runner import perform
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.aspects import BASIC, Aspect, Crm, Membership, SbdDisks
from kvmha.observing.problems import sickness
from kvmha.observing.problems.sickness import blocking_tasks
from kvmha.observing.problems.stopping import resets
from kvmha.operations.cluster.fencing_change import on_master as fencing_change
from kvmha.operations.cluster.shutdown import on_master as shutdown
from kvmha.operations.cluster.shutdown.on_node import plan_stop_all
from kvmha.operations.host.removal import on_master as removal
from kvmha.operations.plans import cluster_wide
from kvmha.operations.plans.decisions import decisions
from kvmha.operations.steps import cluster_wide_changes
from kvmha.operations.steps.state_runs import require_states
from kvmha.stack.services.desired_restarts import COMMAND, STOP

_TIMES = "outages.json"
# Outage in seconds as measured in the lab; used until the cluster has a measurement of its own.
_USUAL = {"resources": 60, "services": 150}


@immutable
class _Stop:
    """The saved state of a cluster stop in progress.

    ``written`` is the digest of the pillar whose settings all nodes have received.
    """

    began: float = 0.0
    addresses: tuple[str, ...] = ()
    vms: tuple[str, ...] = ()
    subject: str = ""
    written: str = ""

    @property
    def kind(self) -> str:
        """The extent of the stop: only ``resources``, or the cluster ``services`` too.

        If the changes are unknown, the services stop.
        """
        is_all = cluster_wide.needs_restart(self.addresses) or not self.addresses
        return "services" if is_all else "resources"


def with_impact(job: Job, changes: Sequence[Change]) -> tuple[Plan, list[str]]:
    """Return ``changes`` with their effect on the VMs, and the reasons to refuse them."""
    todo = Plan(tuple(changes))
    if todo.disruption is not STOP:
        return todo, []
    reasons = [
        *_missing_nodes(job),
        *_obstacles(job, todo),
        *texts(blocking_tasks(job.snapshot.nodes)),
    ]
    kind = _Stop(addresses=tuple(change.address for change in changes)).kind
    if kind == "services":
        reasons += resets(job.snapshot, [node.name for node in job.cluster.nodes])
    last = _times(job).get(kind)
    length = f"{last} s, as last time" if last else f"{_USUAL[kind]} s, plus the guest's shutdown"
    part = "cluster services" if kind == "services" else "shared storage"
    impact = (
        f"all VMs shut down in the order of their tiers, for a restart of the {part} on all nodes",
        *(f"{vm} is down for about {length}; then the guest boots" for vm in _running(job)),
        *_power_cuts(job),
    )
    # The stop affects all nodes, whichever node a changed value belongs to.
    stop = Change(Action.RUN, cluster_wide.STOP, None, f"stop and start the {part}", STOP)
    listed = (*(replace(change, disruption=Disruption.NONE) for change in changes), stop)
    return Plan(listed, impact=impact), reasons


def unfinished(job: Job) -> Plan:
    """Return the plan that resumes an interrupted cluster stop; empty if there is none."""
    if not shutdown.is_changing(job):
        return Plan()
    if (subject := _record(job).subject) not in ("", _subject(job)):
        text = f"the interrupted stop was planned for {subject}"
        raise Refused(text, hint="put that back into the pillar, and finish the stop first")
    text = f"resume the stop of {utc(_record(job).began)}, and start the cluster"
    impact = tuple(f"{vm} may be shut down and started again" for vm in _running(job))
    change = Change(Action.RUN, cluster_wide.STOP, None, text, STOP)
    return Plan((change,), impact=(*impact, *_power_cuts(job)))


def _power_cuts(job: Job) -> list[str]:
    text = "a guest that has not shut down within its stop_timeout loses its power"
    return [text] if _running(job) else []


def _subject(job: Job) -> str:
    """Return the names of the cluster, its nodes and its SBD disks, as one text.

    These names must not change while the cluster is stopped, because only a running cluster can
    check a new name, node or disk.
    """
    names = [*(node.name for node in job.cluster.nodes), *job.cluster.fencing.disks]
    return f"cluster {job.cluster.cluster.name} with {', '.join(names)}"


def _missing_nodes(job: Job) -> Iterator[str]:
    """Yield refusals if a node would miss the change, because it is down or partitioned.

    Hosts that have never joined do not count.
    """
    memberships = job.snapshot.each(Membership).values()
    if not memberships:
        yield from job.snapshot.unknown(Aspect.MEMBERSHIP)
        return
    expected = max(it.expected_votes for it in memberships)
    present = max(it.votes for it in memberships)
    names = job.away()
    if names and present < expected:
        yield (
            f"this change needs all nodes, but {', '.join(names)} is unavailable (hint: bring it "
            "back)"
        )
    if len(job.snapshot.partitions) > 1:
        yield "this change needs all nodes in one partition (hint: salt-run kvmha.status)"


def _obstacles(job: Job, todo: Plan) -> Iterator[str]:
    if removal.former_minions(job.master, job.cluster):
        yield "no node is removed in a run that stops the cluster (hint: deploy them separately)"
    members = [node.name for node in job.cluster.nodes if job.snapshot.is_member(node.name)]
    yield from job.snapshot.unknown(Aspect.HYPERVISOR, members)
    for vm in set(job.snapshot.places) - set(_running(job)) if job.snapshot.trusted else ():
        yield f"{vm} runs outside the cluster, and could lose its storage (hint: shut it down)"
    for problem in sickness.of_vms(job.cluster, job.snapshot):
        if problem.code == "VM_PAUSED":  # it cannot shut down, and would lose its pending writes
            yield problem.text()
    ours = {node.name for node in job.cluster.nodes} | set(removal.retired_ids(job).values())
    for disk in sorted(cluster_wide.disks(todo.to_dict()) & set(job.cluster.fencing.disks)):
        read = [it.slots[disk] for it in job.snapshot.each(SbdDisks).values() if disk in it.slots]
        if not read:
            yield f"{disk}: no node could read its slots (hint: salt-run kvmha.status)"
        slots = {name for names in read for name in names}
        if others := ", ".join(sorted(slots - ours)):
            page = "docs/how-to/fencing.md#change-the-watchdog-timeout"
            yield f"{disk} has slots of {others} (hint: {page})"
    try:
        job.ask(job.leader(), plan_stop_all, stopped=True)
    except KvmhaError as error:
        yield str(error)


def _running(job: Job) -> list[str]:
    """Return the VMs that Pacemaker runs."""
    snapshot = job.snapshot
    return [vm for vm in snapshot.places if snapshot.active_on(snapshot.resource_of(vm))]


def as_state(master: Master, name: str, allow: str) -> dict[str, Any]:
    """Apply the cluster-wide changes as the Salt state ``name``, and return its result.

    The result has an extra key, ``of_nodes``. It maps each minion to the changes that its own Salt
    states made while the cluster was stopped.
    """
    of_nodes: dict[str, Plan] = {}

    def apply(master: Master, expect: str | None = None) -> dict[str, Any]:
        whole, by_minion = _apply(master, expect)
        of_nodes.update(by_minion)
        return Plan.joined([whole, *by_minion.values()]).to_dict()

    result = master.converged(name, plan, apply, allow=allow)
    return result | {"of_nodes": {minion: own.to_dict() for minion, own in of_nodes.items()}}


def plan(master: Master) -> dict[str, Any]:
    """Return this deployment's remaining cluster-wide changes."""
    return decisions(master.run).cluster_wide.to_dict()


def _apply(master: Master, expect: str | None) -> tuple[Plan, dict[str, Plan]]:
    """Apply the cluster-wide changes, and return two values.

    The first is the applied plan, with a note on each VM's outage. The second maps each minion to
    the changes that its own Salt states made while the cluster was stopped.
    """
    job, todo = (
        Job.of(master, needs=BASIC | {Aspect.ADOPTION, Aspect.TASKS}),
        decisions(master.run).cluster_wide,
    )
    todo.refuse_stale(expect)
    try:
        _add_journals(job, todo)
        outages, of_nodes = _stop(job, todo) if todo.disruption is STOP else ((), {})
    except KvmhaError as error:
        command = COMMAND if todo.disruption is STOP else "salt-run kvmha.deploy"
        raise KvmhaError(
            f"{error}\nThe change is half done. Fix the cause, then: {command}"
        ) from None
    decisions(master.run).cluster_wide = Plan()
    return Plan(todo.changes, notes=outages), of_nodes


def _add_journals(job: Job, todo: Plan) -> None:
    addresses = {change.address for change in todo.changes}
    for item in job.cluster.storage.filesystems:
        if f"gfs2:{item.device}{cluster_wide.JOURNALS}" in addresses:
            hosts = [node.name for node in job.snapshot.nodes if node.has_mounted(item.mount)]
            job.ask(
                hosts[0] if hosts else job.leader(), cluster_wide_changes.add_journals, item.name
            )


def _stop(job: Job, todo: Plan) -> tuple[tuple[str, ...], dict[str, Plan]]:
    """Stop the cluster, write the changes, and start it again.

    Returns a note on each VM's outage, and each minion's other changes.
    """
    master, cluster, is_fresh = job.master, job.cluster, not shutdown.is_changing(job)
    addresses = tuple(change.address for change in todo.changes[:-1])
    stop = (
        _Stop(job.master.world.now(), addresses, tuple(_running(job)), _subject(job))
        if is_fresh
        else _record(job)
    )
    made: list[tuple[str, Plan]] = []
    if stop.written != job.pillar:
        master.keep(cluster, shutdown.CHANGING, replace(stop, written=""))
        made += _write(job, stop).items()
        master.keep(cluster, shutdown.CHANGING, replace(stop, written=job.pillar))
        job.look(BASIC)
    if stop.kind == "services":
        perform(job, [shutdown.start_services(job)])
        made += require_states(master, None, "kvmha.node.fencing").items()  # before anything runs
    perform(job, [shutdown.start_resources(job)])
    seconds = round(job.master.world.now() - stop.began)
    files.remove(master.folder_of(cluster) / shutdown.CHANGING)
    if is_fresh:
        master.keep(cluster, _TIMES, _times(job) | {stop.kind: seconds})
    now = job.look(BASIC | {Aspect.ADOPTION})
    places = {vm for vm in stop.vms if now.hosts(vm) or now.unconfirmed(now.resource_of(vm))}
    notes = tuple(
        f"{vm} was down for at most {seconds} s" if vm in places else f"{vm} did not start again"
        for vm in stop.vms
    )
    shown = {change.address for change in todo.changes}
    of_nodes: dict[str, Plan] = {}
    for minion, done in made:
        more = tuple(change for change in done.changes if change.address not in shown)
        of_nodes[minion] = Plan(of_nodes.get(minion, Plan()).changes + more)
    return notes, of_nodes


def _write(job: Job, stop: _Stop) -> dict[str, Plan]:
    """Stop the resources or services, and write the changes. Each step is safe to repeat."""
    names, addresses = [node.name for node in job.cluster.nodes], list(stop.addresses)
    if any(node.runs_pacemaker and node.is_quorate for node in job.snapshot.nodes):
        perform(job, [shutdown.stop_resources(job)])
        job.ask(job.leader(), cluster_wide_changes.write_storage, addresses)
    else:  # the step may be skipped only in a cluster that is known to be stopped
        for node in job.snapshot.nodes:
            node.require(Membership)
            node.require(Crm)
    if stop.kind == "services":
        perform(job, [shutdown.stop_services(job, names)])
        job.master.progress("writing the new settings")
        job.ask(names[0], cluster_wide_changes.write_disks, addresses)
        minions = [node.minion_id for node in job.cluster.nodes]
        is_unknown = not addresses and {"sbd", "fencing"}.isdisjoint(job.cluster.as_found)
        has_new_disks = cluster_wide.SBD_DISKS in addresses or is_unknown
        switched = fencing_change.switch_stopped(job.master, names) if has_new_disks else Plan()
        made = require_states(job.master, minions, "kvmha.node.configured")
        return made | {minions[0]: Plan.joined([switched, made.get(minions[0], Plan())])}
    return {}


def _record(job: Job) -> _Stop:
    """Return the saved state of the stop in progress; raise KvmhaError if it is damaged.

    The error's hint is a command that rewrites the damaged state file. The file must not be
    deleted: the nodes may already have different settings, so the stop must be finished.
    """
    path = shlex.quote(str(job.master.folder_of(job.cluster) / shutdown.CHANGING))
    hint = (
        "to stop everything and write the settings again: "
        f"""echo '{{"began": {job.master.world.now():.0f}}}' > {path}; then {COMMAND}"""
    )
    return job.master.record(job.cluster, shutdown.CHANGING, _Stop, hint) or _Stop()


def _times(job: Job) -> dict[str, int]:
    """Return the seconds that the last stop of each kind took."""
    return job.master.cached(job.cluster, _TIMES, dict[str, int]) or {}
