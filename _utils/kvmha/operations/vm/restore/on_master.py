"""The job that restores a VM from a backup."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core import printable
from kvmha.core.allowance import AllowanceLike
from kvmha.core.names import vm_resource
from kvmha.core.plan import Action, Plan
from kvmha.jobs import saved_entries
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, command_line, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.observing.facts.aspects import BASIC
from kvmha.operations.vm.restore import on_node
from kvmha.operations.vm.restore.survey import Request
from kvmha.stack.resources import lvm
from kvmha.stack.vm_backup.store.source import require_name


def apply(
    master: Master,
    request: Request,
    *,
    allow: AllowanceLike = "",
    confirm: str = "",
    test: bool = False,
) -> dict[str, Any]:
    """Restore a VM; see ``salt-run kvmha.restore_vm``."""
    require_name(request.name)
    entry: dict[str, Any] = {}
    work, title = partial(_plan, request=request, entry=entry), f"the restore of {request.name}"
    allow = {"data_loss": [request.name]} if test else allow  # every preview would be refused
    done = run(
        master,
        title,
        work,
        allow=allow,
        confirm=confirm,
        test=test,
        needs=BASIC,
        scope=Scope((request.name,)),
    )
    return done | {"entry": entry}


def _check(job: Job, name: str) -> None:
    """Raise Refused if a domain ``name`` runs outside of the cluster's control."""
    snapshot = job.snapshot
    is_listed = any(vm.name == name for vm in job.cluster.vms)
    managed = snapshot.active_on(vm_resource(name)) if is_listed else ()
    hint = "(hint: shut it down there, or restore with to=NAME)"
    others = [host for host in snapshot.hosts(name) if host not in managed]
    refuse([f"{name} runs on {host}, and not as a VM of the pillar {hint}" for host in others])


def _plan(job: Job, request: Request, entry: dict[str, Any]) -> Work:
    name = request.name
    _check(job, name)
    node = node_with_storage(job, name)
    seen = job.ask(node, on_node.preview, request)
    todo, request = seen.plan, replace(request, backup=printable.line(seen.backup))
    entry |= printable.data(seen.entry, printable.line)
    closing = saved_entries.next_steps(job, name, entry)
    if not todo:
        return saved_entries.saving(job, Work(notes=[*todo.notes, *closing]), name, entry)

    def _perform() -> Plan:
        for note in todo.notes:  # while it can still be cancelled
            job.master.progress(f"  {note}")
        return Plan(todo.changes, notes=job.task(node, on_node.restore, request, todo.digest).notes)

    command = ("restore_vm", *request.words())
    consent = f" confirm={name} allow='{{data_loss: [{name}]}}'" if todo.disruption else ""
    drops = any(change.action is Action.DELETE for change in todo.changes)
    lost = ", and deletes its snapshots" if drops else ""
    work = Work(
        [JobStep(todo, _perform)],
        confirm=name if todo.disruption else "",
        effect=f"replaces the data of {name} with backup {request.backup}{lost}",
        command=command,
        proceed=f"to do it: {command_line(*command)}{consent}",
        closing=lambda: closing,
        is_task=True,
    )
    return saved_entries.saving(job, work, name, entry)


def node_with_storage(job: Job, name: str) -> str:
    """Return the host of the VM ``name``, or else a node that has all of its storage."""
    cluster, snapshot = job.cluster, job.snapshot
    if job.hosts([name]):
        return job.node_for(name)
    vm = next((vm for vm in cluster.vms if vm.name == name), None)
    homes = [cluster.filesystem_of(vm)] if vm else cluster.storage.filesystems[:1]
    mounts = {home.mount for home in homes if home}
    volumes = [lvm.base(cluster, disk.volume) for disk in (vm.disks if vm else ()) if disk.volume]
    holders = [hosts for volume in volumes if volume and (hosts := snapshot.active_on(volume))]
    unfit = [
        node.name
        for node in snapshot.nodes
        if not all(map(node.has_mounted, mounts))
        or any(node.name not in hosts for hosts in holders)
    ]
    return job.leader(without=unfit if len(unfit) < len(snapshot.nodes) else ())
