"""Stopping and starting the whole cluster.

DLM blocks without quorum, so nodes cannot stop one by one: the last could not unmount, and would be
fenced. All resources stop first, then Pacemaker on all nodes, and only then corosync.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.deployment import restarts
from kvmha.health import guests
from kvmha.health.stopping import resets
from kvmha.jobs.absence import needs_start_delay
from kvmha.jobs.system_job import Job, refuse
from kvmha.jobs.system_runner import Step, Work, run
from kvmha.jobs.system_sick_vms import beside_sick_vms
from kvmha.operations.maintenance.system_master import end_command
from kvmha.salt_adapter.system_salt_master import Master

CHANGING = "stop.json"  # the record of a deployment's stop, on the master


def stop(master: Master, *, confirm: str = "", test: bool = False) -> dict[str, Any]:
    """Shut down all VMs and the cluster services of all nodes; see ``salt-run kvmha.stop``."""
    work = beside_sick_vms("stop", _stop, test=test)
    return run(master, "its stop", work, confirm=confirm, test=test)


def start(master: Master, *, confirm: str = "", test: bool = False) -> dict[str, Any]:
    """Start the cluster services of all nodes, then all VMs; see ``salt-run kvmha.start``."""
    work = beside_sick_vms("start", _start, test=test)
    return run(master, "its start", work, confirm=confirm, test=test)


def _stop(job: Job) -> Work:
    name, nodes = job.cluster.cluster.name, job.snapshot.nodes
    _refuse_missing(job)
    again = f"to start the cluster: salt-run kvmha.start confirm={name}"
    names = [node.name for node in nodes if not node.held]
    if not names:
        return Work(notes=["the cluster is already stopped", again])
    refuse(resets(job.snapshot, names))

    def closing() -> list[str]:
        job.look()  # for power cuts
        return ["the hosts may be switched off", again]

    is_active = any(any(node.resources.values()) for node in nodes)
    return Work(
        [*([stop_resources(job)] if is_active else []), stop_services(job, names)],
        confirm=name,
        effect="shuts down all VMs and stops the cluster",
        backup="before a cluster stop",
        closing=closing,
    )


def _start(job: Job) -> Work:
    _refuse_missing(job)
    services = start_services(job)
    is_stopped = any(node.options.get("stop_all_resources") for node in job.snapshot.nodes)
    if not services.plan and not is_stopped:
        return Work(notes=["the cluster is already running"])
    return Work(
        [services, start_resources(job, gate="vms")],
        confirm=job.cluster.cluster.name,
        effect="starts the cluster and all VMs",
        closing=lambda: guests.summary(job.cluster, job.snapshot, job.snapshot),
    )


def stop_resources(job: Job) -> Step:
    """Return the step that stops all resources."""
    todo = job.plan(job.leader(), "stop_all")

    def act() -> Plan:
        done = job.apply(job.leader(), "stop_all", todo)
        return Plan(done.changes, placement=done.placement)

    return Step(todo, act, "shutting down the VMs, and unmounting the shared storage")


def stop_services(job: Job, nodes: Collection[str]) -> Step:
    """Return the step that stops and masks the cluster services of the idle ``nodes``."""

    def act() -> None:
        job.order(nodes, "stop_pacemaker")
        job.order(nodes, "hold")

    text = f"stop and mask Pacemaker and corosync on {', '.join(nodes)}"
    change = Change(Action.RUN, "cluster:stop", None, text, Disruption.CLUSTER_STOP)
    return Step(Plan((change,)), act, "stopping the cluster services")


def start_services(job: Job) -> Step:
    """Return the step that starts the cluster services wherever they do not run."""
    names = [node.name for node in job.snapshot.nodes if node.held or not node.pacemaker]
    if not names:
        return Step(Plan(), Plan, gate="quorate")

    def act() -> None:
        delay = any(needs_start_delay(job.snapshot, name) for name in names)
        job.order(names, "start", delay=delay)

    text = f"start the cluster services on {', '.join(names)}"
    change = Change(Action.RUN, "cluster:services", None, text)
    return Step(Plan((change,)), act, "starting the cluster services", gate="quorate")


def start_resources(job: Job, gate: str = "") -> Step:
    """Return the step that lets all resources start, and waits until Pacemaker is idle."""

    def act() -> Plan:
        leader = job.leader()
        todo = job.plan(leader, "stop_all", stopped=False)
        done = job.apply(leader, "stop_all", todo, stopped=False)
        return Plan((change,), placement=done.placement)

    change = Change(Action.RUN, "cluster:start", None, "start storage and VMs")
    return Step(Plan((change,)), act, "mounting the shared storage, and starting the VMs", gate)


def is_changing(job: Job) -> bool:
    """Tell whether a deployment has begun to stop the cluster, and not started it again."""
    return (job.master.folder_of(job.cluster) / CHANGING).exists()


def _refuse_missing(job: Job) -> None:
    """A cluster that starts fences the nodes that it does not see."""
    half = f"a deployment stopped the cluster, and was interrupted (hint: {restarts.COMMAND})"
    reasons = [half] * is_changing(job)
    for node in job.snapshot.nodes:
        if job.snapshot.reason_of(node.name):
            reasons.append(f"{node.name} is in maintenance (hint: {end_command(node.name)})")
        elif not node.answered or node.is_unobserved("pacemaker"):
            hint = "docs/how-to/maintenance.md#without-one-host"
            reasons.append(
                f"{node.name} does not respond, and would be fenced at the start (hint: {hint})"
            )
    refuse(reasons or job.undeployed_votes())
