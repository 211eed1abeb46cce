"""The data of the page for Cockpit: ``salt-run kvmha.overview``."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.core import serialize
from kvmha.jobs import lock
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.vms import Vm
from kvmha.observing.problems.status import Status
from kvmha.observing.views.failover import outlook
from kvmha.observing.views.page import wording
from kvmha.observing.views.page.overview import Overview
from kvmha.operations.status.on_master import host_figures, status
from kvmha.operations.vm.listing.on_master import listing, usage_texts


def collect(master: Master) -> dict[str, Any]:
    """Return the ``state`` of the cluster, from its status and its list of VMs."""
    cluster, found = master.cluster(None)[1], serialize.from_dict(Status, status(master))
    tables = Overview(cluster, found, host_figures(master))
    vms = {vm.name: vm for vm in cluster.vms}
    rows = listing(master, ())["vms"]
    notes = list(zip(found.note_codes, found.notes, strict=True))
    tasks = [text for code, text in notes if code == "VM_BUSY"]
    state = {
        "cluster": cluster.cluster.name,
        "problems": found.problems,
        "notes": [text for text in found.notes if text not in tasks],
        "failover": outlook(found),
        "commands": [*filter(None, [lock.holder(master, cluster)]), *tasks],
        "hosts": _hosts(tables),
        "storage": [
            {"name": name.text, "type": kind.text, "space": space, "hosts": hosts}
            for name, kind, space, hosts in tables.storage()
        ],
        "vms": {name: _vm(row, vms.get(name)) for name, row in rows.items()},
    }
    return {"state": serialize.to_dict(state)}


def _hosts(tables: Overview) -> list[dict[str, Any]]:
    """Return the hosts in the order of the pillar, so that a row stays in its place."""
    rows, snapshot = {row[0].text: row for row in tables.hosts()}, tables.status.snapshot
    hosts = []
    for name in (node.name for node in tables.spec.nodes):
        _, state, _, memory, cpus, uptime = rows[name]
        hosts.append(
            {"name": name, "state": state, "memory": memory, "cpus": cpus, "uptime": uptime}
            | {"vms": [*wording.vm_labels(snapshot.node(name))]}
            | {"in_maintenance": snapshot.reason_of(name) == "maintenance"}
        )
    return hosts


def _vm(row: Mapping[str, Any], vm: Vm | None) -> dict[str, Any]:
    """Add the hardware to a VM's ``row`` of the list. One with only a saved entry has no ``vm``."""
    return {key: value for key, value in row.items() if key != "usage"} | {
        "use": [*usage_texts(row).items()],
        "vcpus": vm.vcpus if vm else 0,
        "tier": vm.tier if vm else "",
        "disks": [{"name": it.place, "size": it.size} for it in (vm.disks if vm else ())],
        "bridges": [it.bridge or it.network for it in (vm.interfaces if vm else ())],
    }
