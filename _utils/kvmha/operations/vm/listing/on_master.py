"""The list of VMs: ``salt-run kvmha.vms``."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from kvmha.core import printable, serialize, values
from kvmha.core.errors import KvmhaError
from kvmha.core.printable import table
from kvmha.core.unknown import Unknown
from kvmha.jobs import vm_files
from kvmha.jobs.gather import snapshot_of
from kvmha.jobs.nodes import Nodes, Wait
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.observing.facts.aspects import Aspect, Crm, Hypervisor, known
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.vm.listing.on_node import Details, Overview, is_at_rest, overview
from kvmha.stack.node_calls import vm_named
from kvmha.stack.pillar import load
from kvmha.stack.vms.actions.usage.readings import VmUsage

_COLUMNS = ("vm", "state", "host", "addresses", "memory", "disks (used/size)", "last backup")
_USAGE = ("up on host", "resident", "CPUs busy", "disk I/O", "network", "average of")


def listing(master: Master, vms: Sequence[str]) -> dict[str, Any]:
    """Return the ``time``, and the facts of ``vms`` by name; without any, of all VMs.

    These are the pillar's VMs, and those that have only a saved entry.
    There are ``problems`` too if the state of a VM is unknown.
    """
    pillar, cluster = master.cluster(None)
    nodes, saved = Nodes.of(master, pillar, cluster), _saved_entries(master, cluster)
    named = [vm_named(cluster, vm) for vm in vms if vm not in saved] if vms else cluster.vms

    def snapshot(answers: Mapping[str, Overview | Unknown]) -> Snapshot:
        seen = {name: it if isinstance(it, Unknown) else it.node for name, it in answers.items()}
        return snapshot_of(nodes, seen)

    def waits(answers: Mapping[str, Overview | Unknown]) -> dict[str, Wait]:
        """Once Pacemaker's view is there, the other nodes only add details."""
        if not (view := (seen := snapshot(answers)).quorate_view):
            return {}
        hosts = {host for vm in named for host in seen.active_on(vm.resource)}
        idle = (vm for vm in named if not seen.active_on(vm.resource))
        if not is_at_rest(view, named) or any(
            _details(seen, answers, it).used is None for it in idle
        ):
            hosts = nodes.minions.keys() - {*seen.offline}
        return {name: Wait.BRIEFLY if name in hosts else Wait.NO for name in nodes.minions}

    answers = nodes.try_until(waits, nodes.minions, overview, tuple(vms))
    seen = snapshot(answers)
    rows = {vm.name: _row(seen, vm, _details(seen, answers, vm)) for vm in named}
    rows |= {vm: _saved_row(master, path) for vm, path in saved.items() if not vms or vm in vms}
    unknown = printable.some([vm for vm, row in rows.items() if row["state"] == "unknown"], 5)
    problem = f"the state of {unknown} is unknown (hint: salt-run kvmha.status)"
    return {"time": seen.time, "vms": rows} | ({"problems": [problem]} if unknown else {})


def _saved_entries(master: Master, cluster: ClusterSpec) -> dict[str, Path]:
    """Return the saved entry of each VM that the pillar does not have."""
    listed = {vm.name for vm in (*cluster.vms, *cluster.former_vms)}
    paths = vm_files.paths(master, cluster, vm_files.SAVED)
    return {path.stem: path for path in paths if path.stem not in listed}


def _saved_row(master: Master, path: Path) -> dict[str, Any]:
    """Return the row for the saved entry in ``path``, with the command that starts its VM."""
    document, vm, reasons = master.document(None), None, []
    try:
        cluster = load({**document, "vms": [*(document.get("vms") or ()), vm_files.read(path)]})
        vm = vm_named(cluster, path.stem)
    except KvmhaError:
        reasons.append(f"{path} is not a valid entry; its start reports the errors")
    minion = [f"minion={master.source}"] if master.source else []
    return {
        "state": "undeployed",
        "hosts": [],
        "addresses": [],
        "memory": vm.memory if vm else 0,
        "disk_size": sum(disk.size for disk in vm.disks) if vm else 0,
        "disk_used": None,
        "last_backup": None,
        "usage": None,
        "unknown": reasons,
        "tags": list(vm.tags) if vm else [],
        "description": vm.description if vm else "",
        "start": shlex.join(["salt-run", "kvmha.start_vm", path.stem, *minion]),
    }


def _details(snapshot: Snapshot, answers: Mapping[str, Overview | Unknown], vm: Vm) -> Details:
    """Return the details from the host of ``vm``; if it does not run, from any node."""
    hosts = _hosts(snapshot, vm.name)
    for name in hosts or answers:
        if (answer := known(answers.get(name))) and vm.name in answer.details:
            return answer.details[vm.name]
    unmounted = ["no node that responded has mounted its filesystem"]
    return Details(
        unknown=tuple(snapshot.unknown(Aspect.HYPERVISOR, hosts) if hosts else unmounted)
    )


def _hosts(snapshot: Snapshot, vm: str) -> tuple[str, ...]:
    return snapshot.hosts(vm) or snapshot.active_on(snapshot.resource_of(vm))


def _row(snapshot: Snapshot, vm: Vm, found: Details) -> dict[str, Any]:
    state, history = _state(snapshot, vm.name), snapshot.backups_of(vm.name)
    reasons = [state.reason] if isinstance(state, Unknown) else list(found.unknown)
    if not history:
        heard = (node.name for node in snapshot.nodes if node.answered and not node.failure)
        reasons += snapshot.unknown(Aspect.VM_BACKUPS, heard)
    return {
        "state": known(state) or "unknown",
        "hosts": list(_hosts(snapshot, vm.name)),
        "addresses": list(found.addresses),
        "memory": vm.memory,
        "disk_size": sum(disk.size for disk in vm.disks),
        "disk_used": found.used,
        "last_backup": (history.backups.good.time or None) if history else None,
        "usage": _usage(snapshot, vm.name),
        "unknown": reasons,
        "tags": list(vm.tags),
        "description": vm.description,
    }


def _usage(snapshot: Snapshot, vm: str) -> dict[str, Any] | None:
    """During a migration, the older of the two processes counts."""
    found = [it.usage[vm] for it in snapshot.each(Hypervisor).values() if vm in it.usage]
    return serialize.to_dict(min(found, key=lambda it: it.start_time)) if found else None


def _state(snapshot: Snapshot, vm: str) -> str | Unknown:
    resource = snapshot.resource_of(vm)
    if transition := snapshot.transition(resource):
        return transition.state
    if hosts := snapshot.hosts(vm):
        return "paused" if hosts == snapshot.paused(vm) else "running"
    if not (view := snapshot.quorate_view):
        if unheard := snapshot.unknown(Aspect.CRM) or snapshot.unknown(Aspect.HYPERVISOR):
            return Unknown("; ".join(unheard))
    elif hosts := view.resources.get(resource, ()):
        return _by_pacemaker(snapshot, view, resource, hosts[0])
    return "stopped" if snapshot.is_stopped(resource) else "down"


def _by_pacemaker(snapshot: Snapshot, view: Crm, resource: str, host: str) -> str | Unknown:
    """Return the state of a VM that Pacemaker has on ``host``, and that no libvirt has reported."""
    if "unclean" in view.flags.get(host, ()) or not snapshot.is_member(host):
        return Unknown(f"{host} has left the cluster, and is not fenced yet")
    if not snapshot.node(host).unknown(Aspect.HYPERVISOR):
        return Unknown(f"Pacemaker has it on {host}, but libvirt there does not run it")
    if troubles := view.troubles.get(resource):
        return Unknown(f"libvirt on {host} was not heard, and Pacemaker has it {troubles[0]}")
    return "running"


def text(answer: Mapping[str, Any]) -> str:
    """Return ``listing`` as tables: a single one would be too wide for a terminal."""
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
    reasons: dict[str, list[str]] = {}
    for name, vm in answer["vms"].items():
        for reason in vm["unknown"]:
            reasons.setdefault(reason, []).append(name)
    notes = [f"{printable.some(names, 5)}: {reason}" for reason, names in reasons.items()]
    notes += [
        f"{name} has only a saved entry; to start it: {vm['start']}"
        for name, vm in answer["vms"].items()
        if "start" in vm
    ]
    tables: list[Sequence[Sequence[str]]] = [
        [_COLUMNS, *rows],
        _usage_rows(answer["vms"]),
        _label_rows(answer["vms"]),
    ]
    shown = "\n\n".join("\n".join(table(it)) for it in tables if len(it) > 1)
    return "\n".join([shown, *notes]) if rows else "The pillar has no VMs."


def usage_texts(row: Mapping[str, Any]) -> dict[str, str]:
    """Return label -> text for the usage in a VM's ``row``; empty if it does not run."""
    if not row["usage"]:
        return {}
    return dict(zip(_USAGE, serialize.from_dict(VmUsage, row["usage"]).cells(), strict=True))


def _usage_rows(vms: Mapping[str, Any]) -> list[tuple[str, ...]]:
    rows = ((vm, *usage_texts(it).values()) for vm, it in vms.items() if it["usage"])
    return [("vm", *_USAGE), *rows]


def _label_rows(vms: Mapping[str, Any]) -> list[tuple[str, ...]]:
    rows = (
        (vm, ",".join(it["tags"]) or "-", printable.short(it["description"], 60) or "-")
        for vm, it in vms.items()
        if it["tags"] or it["description"]
    )
    return [("vm", "tags", "description"), *rows]
