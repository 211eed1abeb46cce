"""The list of VMs: ``salt-run kvmha.vms``."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from kvmha.core import printable, values
from kvmha.health.snapshot import Snapshot
from kvmha.health.text import table
from kvmha.jobs.system_job import Job
from kvmha.jobs.system_node_calls import vms_named
from kvmha.operations.vm_list.system_node import Details, details
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.vms.schema import Vm

_COLUMNS = ("vm", "state", "host", "addresses", "memory", "disks (used/size)", "last backup")


def listing(master: Master, vms: Sequence[str]) -> dict[str, Any]:
    """Return the ``time``, and the facts of ``vms`` by name; without any, of all in the pillar."""
    job = Job.begin(master, "the list of VMs", test=True)
    named = vms_named(job.cluster, vms) if vms else job.cluster.vms
    snapshot, asked = job.snapshot, {}
    for vm in named:
        filesystem = job.cluster.filesystem_of(vm)
        mounted = (n.name for n in snapshot.nodes if filesystem and filesystem.mount in n.mounts)
        if nodes := [*snapshot.hosts(vm.name), *mounted]:
            asked[vm.name] = nodes[0]
    answers = job.ask_each(sorted(set(asked.values())), details, asked)
    found = {vm: answers[node].get(vm, Details()) for vm, node in asked.items()}
    rows = {vm.name: _row(snapshot, vm, found.get(vm.name, Details())) for vm in named}
    return {"time": snapshot.time, "vms": rows}


def _row(snapshot: Snapshot, vm: Vm, found: Details) -> dict[str, Any]:
    history = snapshot.backups_of(vm.name)
    return {
        "state": _state(snapshot, vm.name),
        "hosts": list(snapshot.hosts(vm.name)),
        "addresses": list(found.addresses),
        "memory": vm.memory,
        "disk_size": sum(disk.size for disk in vm.disks),
        "disk_used": found.used,
        "last_backup": (history.backups.good.time or None) if history else None,
    }


def _state(snapshot: Snapshot, vm: str) -> str:
    resource = snapshot.resource_of(vm)
    if transition := snapshot.transition(resource):
        return transition.state
    if hosts := snapshot.hosts(vm):
        return "paused" if hosts == snapshot.paused(vm) else "running"
    if snapshot.is_stopped(resource):
        return "stopped"
    is_seen = snapshot.has_marks and any(node.quorate and node.pacemaker for node in snapshot.nodes)
    return "down" if is_seen and not snapshot.active_on(resource) else "unknown"


def text(answer: Mapping[str, Any]) -> str:
    """Return ``listing`` as a table."""
    rows = [
        (
            name,
            vm["state"],
            ", ".join(vm["hosts"]) or "-",
            printable.some(vm["addresses"], 2) or "-",
            values.rounded_size(vm["memory"]),
            f"{'?' if vm['disk_used'] is None else values.rounded_size(vm['disk_used'])}"
            f"/{values.rounded_size(vm['disk_size'])}",
            f"{values.age(answer['time'] - vm['last_backup'])} ago" if vm["last_backup"] else "-",
        )
        for name, vm in answer["vms"].items()
    ]
    return "\n".join(table([_COLUMNS, *rows])) if rows else "The pillar has no VMs."
