"""The master's side of the restore of a VM, and of the proof of a backup."""

from __future__ import annotations

import math
from dataclasses import replace
from functools import partial
from typing import Any

import yaml

from kvmha.core import printable
from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import DEPLOY, Action, Change, Plan
from kvmha.jobs.system_job import Job, plan_of, refuse
from kvmha.jobs.system_node_calls import vm_named
from kvmha.jobs.system_runner import Step, Work, command_line, run
from kvmha.pacemaker.resources import lvm
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.vm_backup.proof import system as system_proof
from kvmha.vm_backup.restore import system_node
from kvmha.vm_backup.restore.system_survey import Request
from kvmha.vm_backup.store.system_source import require_name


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
    work, title = partial(_restore, request=request, entry=entry), f"the restore of {request.name}"
    allow = {"data_loss": [request.name]} if test else allow  # every preview would be refused
    return run(master, title, work, allow=allow, confirm=confirm, test=test) | {"entry": entry}


def prove_apply(
    master: Master, vm: str, *, backup: str = "", node: str = "", test: bool = False
) -> dict[str, Any]:
    """Boot a backup of ``vm``; see ``salt-run kvmha.prove_backup``."""
    vm_named(master.cluster(None)[1], vm)
    work = partial(_prove, vm=vm, backup=backup, node=node)
    return run(master, f"the proof of a backup of {vm}", work, confirm="", test=test, node=node)


def _restore(job: Job, request: Request, entry: dict[str, Any]) -> Work:
    name, snapshot = request.name, job.snapshot
    is_listed = any(vm.name == name for vm in job.cluster.vms)
    managed = snapshot.active_on(f"vm-{name}") if is_listed else ()
    hint = "(hint: shut it down there, or restore with to=NAME)"
    others = [host for host in snapshot.hosts(name) if host not in managed]
    refuse([f"{name} runs on {host}, and not as a VM of the pillar {hint}" for host in others])
    node = _node(job, name)
    seen = job.ask(node, system_node.preview, request)
    todo, request = plan_of(node, seen.plan), replace(request, backup=printable.line(seen.backup))
    entry |= printable.data(seen.entry, printable.line)
    line = yaml.safe_dump(entry, default_flow_style=True, sort_keys=False, width=math.inf).strip()
    adding = [f"for the pillar, under vms: {line}"] if entry else []
    closing = [*adding, f"add that entry, then: {DEPLOY}"] if entry else []
    if not todo:
        return Work(notes=[*todo.notes, *closing])

    def restore() -> Plan:
        done = job.ask(node, system_node.restore, request, todo.digest)
        return Plan(todo.changes, notes=(*todo.notes, *done.notes))

    command = ("restore_vm", *request.words())
    consent = f" confirm={name} allow='{{data_loss: [{name}]}}'" if todo.disruption else ""
    return Work(
        [Step(todo, restore)],
        confirm=name if todo.disruption else "",
        effect=f"replaces the data of {name} with backup {request.backup}",
        command=command,
        notes=adding,
        proceed=f"to do it: {command_line(*command)}{consent}",
        closing=lambda: closing,
    )


def _node(job: Job, name: str) -> str:
    """Return the host of the VM ``name``, or else a node that has all of its storage."""
    cluster, snapshot = job.cluster, job.snapshot
    if snapshot.hosts(name):
        return job.node_for(name)
    vm = next((vm for vm in cluster.vms if vm.name == name), None)
    homes = [cluster.filesystem_of(vm)] if vm else cluster.storage.filesystems[:1]
    mounts = {home.mount for home in homes if home}
    volumes = [lvm.base(cluster, disk.volume) for disk in (vm.disks if vm else ()) if disk.volume]
    holders = [hosts for volume in volumes if volume and (hosts := snapshot.active_on(volume))]
    unfit = [
        node.name
        for node in snapshot.nodes
        if not mounts <= {*node.mounts} or any(node.name not in hosts for hosts in holders)
    ]
    return job.leader(without=unfit if len(unfit) < len(snapshot.nodes) else ())


def _least_loaded(job: Job, name: str) -> str:
    """Return the node whose VMs have the least memory, of those with the folder of ``name``."""
    cluster, snapshot = job.cluster, job.snapshot
    home = cluster.filesystem_of(vm_named(cluster, name))
    used = {
        node.name: sum(vm.memory for vm in cluster.vms if node.name in snapshot.hosts(vm.name))
        for node in snapshot.nodes
        if node.quorate and home and home.mount in node.mounts
    }
    return min(used, key=used.__getitem__) if used else job.leader()


def _prove(job: Job, vm: str, backup: str, node: str) -> Work:
    node = node or _least_loaded(job, vm)
    backup = printable.line(job.ask(node, system_proof.provable, vm, backup))
    todo = Plan(
        (Change(Action.RUN, f"vm:{vm}", None, f"boot backup {backup} on {node}, isolated"),)
    )

    def prove() -> Plan:
        if error := job.ask(node, system_proof.prove, vm, backup).error:
            raise KvmhaError(f"backup {backup} of {vm} is not proven: {error}")
        return Plan(todo.changes, notes=(f"backup {backup} of {vm} boots: the guest answered",))

    return Work([Step(todo, prove)])
