"""Whether this node may copy a VM now: Pacemaker, maintenance, and the cluster's limit."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from kvmha.core.errors import Refused
from kvmha.core.names import vm_resource
from kvmha.core.wait import pause
from kvmha.model.cluster import xml_path
from kvmha.model.vms import Vm
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.vm_backup.format_records import BACKUP
from kvmha.stack.vm_backup.slots import Slots
from kvmha.stack.vm_backup.take.running import Running
from kvmha.stack.vms.files.tasks.record import CLONE
from kvmha.stack.vms.files.tasks.tasks import Task

_POLL_SECONDS = 5
_DONE = {BACKUP: "backed up", CLONE: "cloned"}


def hosts_of(status: Mapping[str, Any], vm: str) -> list[str] | None:
    """Return where Pacemaker's ``status`` has ``vm``; None if it has no such resource."""
    found = [resource for resource in status["resources"] if resource["id"] == vm_resource(vm)]
    return [node for it in found if it["active"] for node in it["nodes"]] if found else None


def require(here: NodeContext, vm: Vm, kind: str = BACKUP) -> bool:
    """Raise Refused unless it is this node's turn; return True if Pacemaker runs ``vm`` here."""
    status = pacemaker.status(here.runner)
    hosts, reason = hosts_of(status, vm.name) or [], ""
    if status["running"] and not status["quorate"]:
        reason = f"{here.node} has no quorum"
    elif status["nodes"].get(here.node, {}).get("standby"):
        reason = f"{here.node} is in standby"
    elif vm.resource in status["transitions"]:
        reason = f"it is {status['transitions'][vm.resource]['state']}"
    elif set(hosts) - {here.node}:
        reason = f"it runs on {', '.join(hosts)} now"
    elif not Path(xml_path(here.cluster, vm)).exists():
        reason = f"{xml_path(here.cluster, vm)} does not exist on {here.node}"
    if reason:
        hint = f"see salt-run kvmha.status, then repeat the {kind}"
        raise Refused(f"{vm.name} is not {_DONE[kind]}: {reason}", hint=hint)
    return bool(hosts)


def running_here(here: NodeContext, vm: Vm, kind: str = BACKUP) -> Running | None:
    """Like ``require``, but return the VM if it runs here, and None if it is stopped."""
    is_expected, running = require(here, vm, kind), Running(here, vm)
    if running.is_active():
        return running
    if is_expected:
        text = f"{vm.name} is not {_DONE[kind]}: it has ended, and Pacemaker has not noticed yet"
        raise Refused(text, hint=f"repeat the {kind}")
    return None


@contextmanager
def slot(here: NodeContext, vm: Vm, task: Task) -> Iterator[None]:
    """Wait for one of the cluster's ``at_once`` slots, ahead of the schedule, and hold it."""
    slots = Slots.of(here.cluster, f"{here.node}@{vm.name}")
    if not (held := slots.take(BACKUP, vm.name)):
        here.tell(f"{vm.name}: waiting for other backups; vm_backups.at_once is {slots.count}")
    try:
        while not held:
            slots.queue("0")
            task.report("waiting for a slot")
            pause(_POLL_SECONDS)
            require(here, vm)
            held = slots.take(BACKUP, vm.name)
    finally:
        slots.leave()
    with held:
        yield
