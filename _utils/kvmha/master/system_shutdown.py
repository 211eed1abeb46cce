"""Stopping and starting the whole cluster.

DLM blocks without quorum, so nodes cannot stop one by one: the last could not unmount, and would be
fenced. All resources stop first, then Pacemaker on all nodes, and only then corosync.
"""

from __future__ import annotations

from typing import Any

from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.master.system_job import Job, refuse
from kvmha.master.system_maintenance import command_for
from kvmha.master.system_salt import Master
from kvmha.salt_adapter.modules import refuse_unconfirmed


def stop(master: Master, *, confirm: str = "", test: bool = False) -> dict[str, Any]:
    """Shut down all VMs and the cluster services of all nodes; see ``salt-run kvmha.stop``."""
    job = Job.begin(master, "its stop", test=test)
    name, nodes = job.cluster.cluster.name, job.snapshot.nodes
    _refuse_missing(job)
    again = f"to start the cluster: salt-run kvmha.start confirm={name}"
    names = [node.name for node in nodes if not node.held]
    if not names:
        return Plan(notes=("the cluster is stopped already", again)).to_dict()
    able = job.able() if any(any(node.resources.values()) for node in nodes) else ""
    resources = job.plan(able, "stop_all") if able else Plan()
    text = f"stop and mask Pacemaker and corosync on {', '.join(names)}"
    change = Change(Action.RUN, "cluster:stop", None, text, Disruption.CLUSTER_STOP)
    todo = Plan.joined([resources, Plan((change,))])
    if test:
        return todo.noted(f"to do it, say confirm={name}").to_dict()
    refuse_unconfirmed(confirm, name, "shuts down all VMs and stops the cluster")
    if able:
        master.progress("shutting down the VMs, and unmounting the shared storage")
        job.apply(able, "stop_all", resources)
    master.progress("stopping the cluster services")
    job.call(names, "stop_pacemaker", confirm=name)
    job.call(names, "hold", confirm=name)
    return Plan(todo.changes, notes=("the hosts may be switched off", again)).to_dict()


def start(master: Master, *, confirm: str = "", test: bool = False) -> dict[str, Any]:
    """Start the cluster services of all nodes, then all VMs; see ``salt-run kvmha.start``."""
    job = Job.begin(master, "its start", test=test)
    name, nodes = job.cluster.cluster.name, job.snapshot.nodes
    _refuse_missing(job)
    names = [node.name for node in nodes if node.held or not node.pacemaker]
    if not names and not any(node.options.get("stop_all_resources") for node in nodes):
        return Plan(notes=("the cluster runs already",)).to_dict()
    services = f"the cluster services on {', '.join(names)}, then " if names else ""
    todo = Plan((Change(Action.RUN, "cluster:start", None, f"start {services}storage and VMs"),))
    if test:
        return todo.noted(f"to do it, say confirm={name}").to_dict()
    refuse_unconfirmed(confirm, name, "starts the cluster and all VMs")
    if names:
        master.progress("starting the cluster services")
        job.call(names, "start", confirm=name)
    job.wait("quorate")
    master.progress("mounting the shared storage, and starting the VMs")
    able = job.able()
    job.apply(able, "stop_all", job.plan(able, "stop_all", stopped=False), stopped=False)
    job.wait()
    places = (f"{vm} runs on {', '.join(hosts)}" for vm, hosts in job.snapshot.places.items())
    return todo.noted(*places).to_dict()


def _refuse_missing(job: Job) -> None:
    """A cluster that starts fences the nodes that it does not see."""
    reasons = []
    for node in job.snapshot.nodes:
        if job.snapshot.reason_of(node.name):
            reasons.append(
                f"{node.name} is in maintenance (hint: {command_for(node.name, end=True)})"
            )
        elif not node.answered or node.is_unobserved("pacemaker"):
            hint = "docs/how-to/maintenance.md#without-one-host"
            reasons.append(
                f"{node.name} does not answer, and would be fenced at the start (hint: {hint})"
            )
    refuse(reasons)
