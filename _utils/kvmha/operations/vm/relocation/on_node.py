"""Moving a VM: its disks while it runs, then a copy of its folder, then its resource's ``config``.

Until that one edit of the CIB the old folder is current, and after it the new one.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from kvmha.core import files
from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import DEPLOY, Plan, restart_command
from kvmha.operations.vm.relocation import plan, resource
from kvmha.operations.vm.restart import on_node as restart
from kvmha.stack.host import homes, host
from kvmha.stack.node_calls import NodeContext, lasts
from kvmha.stack.resources.ties import tie
from kvmha.stack.resources.transition.proposal import no_worse_than
from kvmha.stack.resources.transition.transition import transition
from kvmha.stack.resources.vms import on_filesystem
from kvmha.stack.vm_backup.take.running import Running
from kvmha.stack.vms.actions import moves, running_disks, seeds
from kvmha.stack.vms.actions.firmware import firmware
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.files import folders
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.lock import vm_lock
from kvmha.stack.vms.files.tasks.record import DISK_MOVE
from kvmha.stack.vms.libvirt.blocks import Blocks
from kvmha.stack.vms.libvirt.client import Libvirt

STOPPED_SECONDS = 180.0  # after which the VM starts by itself; half of them are for the copy


def move(here: NodeContext, name: str, allow: AllowanceLike) -> Plan:
    """Move the VM ``name``, or clean up after its move; return what was done."""
    machine = plan.machine_of(here, name)
    entry = homes.wanted(machine.cluster, machine.vm)
    old, new = str(machine.folder), machine.cluster.folder_of(entry)
    _require_mounted(old, new)
    with tasks.running(old, DISK_MOVE, here.node, here.tell, new) as task:
        todo = plan.of_vm(machine)
        todo.refuse_above(allow)
        is_down = plan.is_half_restarted(machine)
        if not is_down:
            machine.running()
        _tidy_up(here, machine)
        if old != new:
            with vm_lock(new, task.record.job):
                todo = _move(here, machine, task, todo, is_down=is_down)
        elif is_down:
            _restart(here, name, todo)
        task.conclude(f"{name} is in {new}")
    return todo


@lasts
def link_tpm(here: NodeContext, vm: str) -> Plan:
    """Point this host at the TPM in the new folder of ``vm``, so that it can migrate to here."""
    firmware.apply(here.runner, replace(here.cluster, vms=(here.vm(vm),)))
    return Plan()


def _move(
    here: NodeContext, machine: Machine, task: tasks.Task, todo: Plan, *, is_down: bool
) -> Plan:
    runner, spec, vm = here.runner, machine.cluster, machine.vm
    entry, copier = homes.wanted(spec, vm), plan.copier_of(machine)
    notes = _copy_ahead(here, machine, task, copier)
    running = None if is_down else machine.running()

    def check() -> None:
        now = machine.running()
        if (now is None) != (running is None) or (now is not None and plan.held_open(machine, now)):
            raise KvmhaError(f"{vm.name} was started or stopped during its move", hint=DEPLOY)
        copier.require_current()

    if is_down or (running is not None and plan.held_open(machine, running)):
        task.report(f"restarting {vm.name}")
        notes += _restart(here, vm.name, todo, lambda: _while_stopped(machine, task, copier, todo))
    else:
        copier.copy(runner, task)
        point = resource.point_stopped if running is None else resource.point_running
        point(runner, spec, vm, check)
        machine.running()  # only its host can tell that it has released the old folder
    arrived = replace(spec, vms=tuple(entry if it is vm else it for it in spec.vms))
    _tidy_up(here, replace(machine, cluster=arrived, vm=entry))
    return todo.noted(*notes)


def _copy_ahead(
    here: NodeContext, machine: Machine, task: tasks.Task, copier: folders.Copier
) -> tuple[str, ...]:
    """Do the long part, which needs no stop; return notes about the guest's pauses."""
    runner, spec, vm = here.runner, machine.cluster, machine.vm
    blocks, home = Blocks(runner, here.uri), spec.filesystem_of(homes.wanted(spec, vm))
    assert home is not None
    if (backup := Running(replace(here, cluster=spec), vm)).scratch.exists():
        backup.clean_up()
    if moves.begun(spec, vm):
        moves.finish(runner, blocks, spec, vm)
    copier.record()
    done = running_disks.copy_in(task, runner, blocks, spec, vm)
    tie(runner, on_filesystem(vm, home))
    copier.staying = plan.staying(machine)  # one may have been converted
    try:
        copier.copy(runner, task, only_large=True)
    except KvmhaError:
        if record := folders.begun(copier.old):  # the copy may have filled the filesystem
            folders.discard(record, copier.old, folders.named(machine.stored(), copier.new))
        raise
    return done.notes


def _restart(
    here: NodeContext, name: str, approved: Plan, while_stopped: Callable[[], None] = lambda: None
) -> tuple[str, ...]:
    todo = restart.plan(here.runner, name)
    no_worse_than(approved)(todo)
    seconds = restart.longest(here.cluster, todo)
    return restart.apply(
        here.runner, name, todo, seconds, tell=here.tell, while_stopped=while_stopped
    ).notes


def _while_stopped(machine: Machine, task: tasks.Task, copier: folders.Copier, todo: Plan) -> None:
    runner, name, latest = machine.runner, machine.vm.name, time.monotonic() + STOPPED_SECONDS / 2

    def check() -> None:
        if time.monotonic() > latest:
            raise KvmhaError(f"copying {copier.old} took too long: {name} stays there", hint=DEPLOY)
        copier.require_current()

    transition(runner, resource.stop(runner, name, STOPPED_SECONDS), no_worse_than(todo))
    copier.copy(runner, task)
    resource.point_stopped(runner, machine.cluster, machine.vm, check)


def _tidy_up(here: NodeContext, machine: Machine) -> None:
    """End the move that has begun, if any: keep the VM's folder, and delete the other copy."""
    spec, vm, home = machine.cluster, machine.vm, str(machine.folder)
    resource.require_home(here.runner, spec, vm)
    if not (record := folders.begun(home)):
        return
    spare, stored = record.spare(home), machine.stored()
    used = folders.named(stored, spare)
    if machine.guest.root() is not None:
        seeds.exchange(Libvirt(here.runner, here.uri), spec, vm, spare, stored)
        held = folders.named(machine.running(), spare) - used
        if held := held & {f"{spare}/{name}" for name in record.files}:
            hint = f"{restart_command(vm.name)}, then {DEPLOY}"
            raise Refused(f"{vm.name} still uses {min(held)}", hint=hint)
    if any(Path(spare).parent == Path(it.mount) for it in spec.storage.filesystems):
        _require_mounted(spare)
        folders.discard(record, home, used)
    resource.tie_to_home(here.runner, spec, vm)
    files.remove(machine.folder / folders.RECORD)


def _require_mounted(*places: str) -> None:
    for mount in (str(Path(folder).parent) for folder in places):
        if not host.type_at(mount):
            raise KvmhaError(f"{mount} is not mounted", hint="salt-run kvmha.status")
