"""Stopping and starting the whole cluster.

DLM blocks without quorum, so nodes cannot stop one by one: the last could not unmount, and would be
fenced. All resources stop first, then Pacemaker on all nodes, and only then corosync.
"""

from __future__ import annotations

from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core import files
from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.jobs.absence import dead, is_down, needs_start_delay
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.sick_vms import beside_sick_vms
from kvmha.observing.facts.aspects import BASIC, Aspect, Crm, known
from kvmha.observing.problems import guests, sickness
from kvmha.observing.problems.cluster import end_maintenance_command
from kvmha.observing.problems.stopping import resets
from kvmha.observing.problems.waiting import waits_for_all
from kvmha.operations.cluster.shutdown.on_node import plan_stop_all, stop_all, stop_waiting
from kvmha.operations.config_backup.on_master import around_change
from kvmha.operations.host.maintenance import on_node as maintenance_node
from kvmha.operations.host.maintenance.on_master import busy_vms, is_held
from kvmha.operations.vm.tasks.on_node import vacate
from kvmha.stack.services import desired_restarts

CHANGING = "stop.json"  # the record of a deployment's stop, on the master
ABSENT = "stopped-without.json"


@immutable
class Absent:
    """The ``hosts`` that were dead when the cluster stopped; saved for the next start."""

    hosts: tuple[str, ...] = ()


def stop(
    master: Master, *, allow: AllowanceLike = "", confirm: str = "", test: bool = False
) -> dict[str, Any]:
    """Shut down all VMs and the cluster services of all nodes; see ``salt-run kvmha.stop``."""
    master.run.skips_fenced = True  # power may be running out
    work = beside_sick_vms("stop", _plan_stop, test=test)
    needs = sickness.NEEDS | {Aspect.WATCHDOG}
    return run(master, "its stop", work, allow=allow, confirm=confirm, test=test, needs=needs)


def start(
    master: Master, *, allow: AllowanceLike = "", confirm: str = "", test: bool = False
) -> dict[str, Any]:
    """Start the cluster services of all nodes, then all VMs; see ``salt-run kvmha.start``."""
    work = beside_sick_vms("start", _plan_start, test=test)
    needs = sickness.NEEDS | guests.NEEDS
    return run(master, "its start", work, allow=allow, confirm=confirm, test=test, needs=needs)


def _check_stop(job: Job, names: list[str]) -> None:
    """Raise Refused if a host in ``names`` might be reset by its watchdog once SBD stops."""
    refuse(resets(job.snapshot, names))


def _plan_stop(job: Job) -> Work:
    name, nodes = job.cluster.cluster.name, job.snapshot.nodes
    absent = _check_hosts(job)
    again = f"to start the cluster: salt-run kvmha.start confirm={name}"
    names = [node.name for node in nodes if not is_held(job, node.name) and node.name not in absent]
    if not names:
        return Work(notes=["the cluster is already stopped", again])
    _check_stop(job, names)

    def closing() -> list[str]:
        job.look(BASIC)  # to learn which guests were forced off
        return [*_skipped(absent), "the hosts may be switched off", again]

    is_active = any(any(crm.resources.values()) for crm in job.snapshot.each(Crm).values())
    return Work(
        [
            JobStep(Plan(), lambda: _save_absent(job, absent)),
            *([stop_resources(job)] if is_active else []),
            stop_services(job, names),
        ],
        notes=_skipped(absent),
        confirm=name,
        effect="shuts down all VMs and stops the cluster",
        backup=partial(around_change, reason="before a cluster stop"),
        closing=closing,
    )


def _plan_start(job: Job) -> Work:
    absent = _check_hosts(job)
    services = start_services(job)
    is_stopped = any(it.options.get("stop_all_resources") for it in job.snapshot.each(Crm).values())
    if not services.plan and not is_stopped:
        return Work(notes=["the cluster is already running"])
    steps = [replace(services, gate=""), _fencing_step(job, absent)] if absent else [services]
    return Work(
        [*steps, JobStep(Plan(), lambda: _save_absent(job, ())), start_resources(job, gate="vms")],
        confirm=job.cluster.cluster.name,
        effect="starts the cluster and all VMs",
        closing=lambda: guests.summary(job.cluster, job.snapshot, job.snapshot),
    )


def _skipped(absent: Collection[str]) -> list[str]:
    return [
        f"{name} is down, and is skipped; the start fences it unless it is back" for name in absent
    ]


def _save_absent(job: Job, absent: Collection[str]) -> None:
    if absent:
        job.master.keep(job.cluster, ABSENT, Absent(tuple(absent)))
    else:
        files.remove(job.master.folder_of(job.cluster) / ABSENT)


def _fencing_step(job: Job, absent: Collection[str]) -> JobStep:
    """Return the step that waits for the started cluster to fence the ``absent`` hosts."""

    def missing() -> str:
        snapshot = job.look(job.needs)
        for node in snapshot.trusted:
            own = known(node.membership)
            if own and not own.quorate and waits_for_all(own.quorum_flags, own.votes, own.needed):
                job.ask(node.name, stop_waiting)
        return "; ".join(
            f"{name} is not fenced (hint: make sure that it is off, then on another host: "
            f"kvmha continue-without {name} --is-off)"
            for name in absent
            if not (is_down(snapshot, name) or snapshot.is_member(name))
        )

    def _perform() -> None:
        job.master.wait(
            missing, timeout=job.cluster.deadlines.resources.total_seconds(), interval=5
        )

    names = ", ".join(absent)
    change = Change(Action.RUN, "cluster:absent", None, f"fence {names}, which is still down")
    return JobStep(Plan((change,)), _perform, f"waiting for the fencing of {names}", gate="quorate")


def stop_resources(job: Job) -> JobStep:
    """Return the step that cancels the VMs' background tasks, and stops all resources."""
    todo = job.ask(job.leader(), plan_stop_all, stopped=True)
    busy = [node.name for node in job.snapshot.nodes if busy_vms(job, node.name)]
    ended = (line for node in busy for line in busy_vms(job, node))

    def _perform() -> Plan:
        with suppress(KvmhaError):  # power may be running out, and the unmount kills the rest
            job.ask_each(busy, vacate, "for the stop of the cluster", force=True)
        job.announce(todo)
        done = job.ask(job.leader(), stop_all, todo.digest, stopped=True)
        return Plan(done.changes, placement=done.placement)

    shown = replace(todo, impact=(*ended, *todo.impact))
    return JobStep(shown, _perform, "shutting down the VMs, and unmounting the shared storage")


def stop_services(job: Job, nodes: Collection[str]) -> JobStep:
    """Return the step that stops and masks the cluster services of the idle ``nodes``."""

    def _perform() -> None:
        job.ask_each(nodes, maintenance_node.stop_pacemaker)
        job.ask_each(nodes, maintenance_node.hold)

    text = f"stop and mask Pacemaker and corosync on {', '.join(nodes)}"
    change = Change(Action.RUN, "cluster:stop", None, text, Disruption.CLUSTER_STOP)
    return JobStep(Plan((change,)), _perform, "stopping the cluster services")


def start_services(job: Job) -> JobStep:
    """Return the step that starts the cluster services wherever they do not run."""
    nodes = map(job.snapshot.node, job.master.in_service(job.cluster))
    names = [node.name for node in nodes if is_held(job, node.name) or not node.runs_pacemaker]
    if not names:
        return JobStep.wait_for("quorate")

    def _perform() -> None:
        delay = any(needs_start_delay(job.snapshot, name) for name in names)
        job.ask_each(names, maintenance_node.start, delay=delay)

    text = f"start the cluster services on {', '.join(names)}"
    change = Change(Action.RUN, "cluster:services", None, text)
    return JobStep(Plan((change,)), _perform, "starting the cluster services", gate="quorate")


def start_resources(job: Job, gate: str = "") -> JobStep:
    """Return the step that lets all resources start, and waits until Pacemaker is idle."""

    def _perform() -> Plan:
        leader = job.leader()
        todo = job.ask(leader, plan_stop_all, stopped=False)
        job.announce(todo)
        done = job.ask(leader, stop_all, todo.digest, stopped=False)
        return Plan((change,), placement=done.placement)

    change = Change(Action.RUN, "cluster:start", None, "start storage and VMs")
    return JobStep(
        Plan((change,)), _perform, "mounting the shared storage, and starting the VMs", gate
    )


def is_changing(job: Job) -> bool:
    """Return True if a deployment has begun to stop the cluster, and not yet restarted it."""
    return (job.master.folder_of(job.cluster) / CHANGING).exists()


def _check_hosts(job: Job) -> list[str]:
    """Exclude the dead hosts from the job, and return their names.

    Raises Refused if one of the remaining hosts is in maintenance or does not respond, because
    starting the cluster would fence that host. Also raises Refused if a deployment has stopped the
    cluster and was then interrupted.
    """
    recorded = job.master.cached(job.cluster, ABSENT, Absent) or Absent()
    down = {*dead(job.snapshot), *recorded.hosts}
    absent = [it for it in job.away() if it in down and not job.snapshot.node(it).answered]
    job.leave_out(absent)
    half = (
        f"a deployment stopped the cluster, and was interrupted (hint: {desired_restarts.COMMAND})"
    )
    reasons = [half] if is_changing(job) else []
    for node in (node for node in job.snapshot.nodes if node.name not in absent):
        if job.snapshot.reason_of(node.name):
            reasons.append(
                f"{node.name} is in maintenance (hint: {end_maintenance_command(node.name)})"
            )
        elif not node.answered:
            hint = "docs/how-to/maintenance.md#without-one-host"
            reasons.append(
                f"{node.name} does not respond, and would be fenced at the start (hint: {hint})"
            )
        elif reason := node.unknown(Aspect.CRM):
            reasons.append(f"{node.name}: {reason} (hint: salt-run kvmha.status)")
    refuse(reasons or job.undeployed_votes())
    return absent
