"""The snapshots of a VM, on the node that runs it; those of a stopped VM on any node."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from dataclasses import replace

from kvmha.core import values
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.model.rule_helpers import known
from kvmha.stack import vm_power
from kvmha.stack.host import host
from kvmha.stack.migration.on_node import check_start
from kvmha.stack.node_calls import NodeContext, acts, lasts, looks
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions.snapshots import checks, snapshots
from kvmha.stack.vms.actions.snapshots.guest import Guest
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.files import catalogues
from kvmha.stack.vms.files.format_catalogue import CREATE, DELETE, Usage
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.lock import refuse_busy, vm_lock
from kvmha.stack.vms.files.tasks.record import MERGE
from kvmha.stack.vms.libvirt import freezes


@looks
def listed(here: NodeContext) -> Mapping[str, Usage]:
    """Return the VMs that have snapshots."""
    homes = [here.cluster.filesystem_of(vm) for vm in here.cluster.vms]
    for filesystem in (it for it in here.cluster.storage.filesystems if it in homes):
        if not host.type_at(filesystem.mount):
            text = f"{filesystem.mount} is not mounted on {here.node}"
            raise KvmhaError(text, hint="salt-run kvmha.status")
        answers.before_reading(here.cluster, filesystem)
    return catalogues.usages(here.cluster)


@looks
def plan_create(here: NodeContext, vm: str, name: str) -> Plan:
    """Return what ``create`` does."""
    machine, unfinished = _looked_at(here, vm)
    catalogue = machine.catalogue()
    saved, begun = catalogue.find(name), catalogue.begun
    if saved and not (begun and begun.name == name and begun.command == CREATE):
        taken = f"{values.age(time.time() - saved.time)} ago"
        return unfinished.noted(f"{vm} already has the snapshot {name}, taken {taken}")
    running = None if begun else checks.before_create(machine, name)
    text = ", ".join(map(overlays.target_of, overlays.disks(machine.stored()).values()))
    change = Change(Action.CREATE, f"vm:{vm}:snapshot[{name}]", None, f"disks {text}", hits=(vm,))
    if running is None:
        return Plan((*unfinished.changes, change), impact=unfinished.impact)
    frozen = f"the filesystems of {vm} are frozen for a moment"
    reason = freezes.why_not(machine.vm, running)
    unfrozen = f"the snapshot is like a power cut to {vm}: {reason}"
    return Plan((change,), impact=(*unfinished.impact, unfrozen if reason else frozen))


@acts
def create(here: NodeContext, vm: str, name: str, description: str = "") -> Plan:
    """Take the snapshot ``name``, unless there is one."""
    return _locked(here, vm, lambda machine: snapshots.create(machine, name, description))


@looks
def plan_delete(here: NodeContext, vm: str, name: str) -> Plan:
    """Return what ``delete`` does."""
    machine, unfinished = _looked_at(here, vm, deleting=name)
    catalogue = machine.catalogue()
    if not (saved := catalogue.find(name)):
        names = [it.name for it in catalogue.snapshots]
        return unfinished.noted(f"{vm} has no snapshot {name}; {known(name, names)}")
    if not unfinished:
        checks.before_delete(machine, saved)
    size = values.rounded_size(catalogues.usage(here.cluster, machine.vm, catalogue).sizes[name])
    text = f"taken {values.utc(saved.time)}"
    change = Change(Action.DELETE, f"vm:{vm}:snapshot[{name}]", text, None, hits=(vm,))
    live = () if machine.running() is None else (f"{vm} keeps its data, and pauses briefly",)
    todo = Plan((*unfinished.changes, change), impact=(*unfinished.impact, *live))
    return todo.noted(f"{size} to merge")  # it grows while the user reads the preview


@lasts
def delete(here: NodeContext, vm: str, name: str) -> Plan:
    """Delete the snapshot ``name``, if there is one."""
    machine = _machine(here, vm)
    machine.stored()
    with tasks.running(str(machine.folder), MERGE, here.node, here.tell, name) as task:
        notes = snapshots.delete(replace(machine, task=task), name)
        task.conclude(f"the snapshot {name} is deleted")
    return Plan(notes=tuple(notes))


@looks
def plan_revert(here: NodeContext, vm: str, name: str) -> Plan:
    """Return what ``revert`` does."""
    machine, unfinished = _looked_at(here, vm)
    catalogue, loss = machine.catalogue(), Disruption.DATA_LOSS
    saved, notes, root = catalogue.find(name), [], None
    if not (saved and unfinished):
        root, below = checks.before_revert(machine, name)
        newer = overlays.disks(machine.stored()).keys() - {
            overlays.base_of(layer.path) for _, layer in below
        }
        notes = [f"{path} keeps its data; the next deployment adds it again" for path in newer]
    assert saved is not None
    stop = vm_power.plan_stop(here, (vm,), force=True)
    if root is not None:
        notes += check_start(here, root, stops=bool(stop.disruption))
    text = f"revert to {name}, taken {values.utc(saved.time)}"
    text += ", and start it" if snapshots.will_start(machine) else ""
    later = [
        Change(Action.DELETE, f"vm:{vm}:snapshot[{it.name}]", "a later one", None, loss, (vm,))
        for it in catalogue.after(saved)
    ]
    cut = [f"{vm} is powered off"] if stop.disruption else []
    return Plan(
        (*unfinished.changes, Change(Action.RUN, f"vm:{vm}", None, text, loss, (vm,)), *later),
        notes=tuple(sorted(notes)),
        impact=(*unfinished.impact, *cut, f"{vm} loses all that it has written since then"),
    )


@acts
def revert(here: NodeContext, vm: str, name: str) -> Plan:
    """Power the VM off, take it back to the snapshot ``name``, and start it if it was running."""
    started: list[str] = []

    def stop() -> None:
        here.tell(f"powering off {vm}")
        vm_power.stop(here, (vm,), force=True)

    def start() -> None:
        here.tell(f"{vm} is reverted; starting it")
        started.extend(vm_power.start(here, (vm,)).notes)

    done = _locked(here, vm, lambda machine: snapshots.revert(machine, name, stop, start))
    return done.noted(*started)


def _machine(here: NodeContext, vm: str) -> Machine:
    found = here.vm(vm)
    guest = Guest(here.runner, here.uri, found.name)
    return Machine(here.runner, here.cluster, found, guest)


def _looked_at(here: NodeContext, vm: str, deleting: str = "") -> tuple[Machine, Plan]:
    """Return the VM, and the end of a command that was interrupted: that comes first."""
    machine = _machine(here, vm)
    if filesystem := here.cluster.filesystem_of(machine.vm):
        answers.before_reading(here.cluster, filesystem)
    ended = refuse_busy(str(machine.folder))
    machine.stored()  # without the filesystem, the VM would seem to have no snapshots
    if (begun := machine.catalogue().begun) and begun.command == DELETE and begun.name != deleting:
        raise checks.still_deleting(machine, begun)
    return machine, replace(snapshots.unfinished(here.cluster, machine.vm), impact=ended)


def _locked(here: NodeContext, vm: str, work: Callable[[Machine], list[str]]) -> Plan:
    machine = _machine(here, vm)
    machine.stored()
    with vm_lock(str(machine.folder), f"a snapshot job on {here.node}"):
        return Plan(notes=tuple(work(machine)))
