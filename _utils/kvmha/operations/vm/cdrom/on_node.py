"""Changing and booting a VM's CD: on the VM's host, or on any node if the VM is stopped."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan, restart_command
from kvmha.operations.vm.restart import on_node as restarts
from kvmha.stack import vm_power
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions import cdrom_boot
from kvmha.stack.vms.actions.definition import live_changes
from kvmha.stack.vms.actions.install.by_hand import copy_path
from kvmha.stack.vms.actions.snapshots.guest import Guest
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.domain import desired_cdrom as cdrom
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.live import UPDATE, LiveChange, live
from kvmha.stack.vms.files import claims, iso_library
from kvmha.stack.vms.files.tasks.lock import refuse_busy, vm_lock
from kvmha.stack.vms.libvirt.client import Libvirt

_SPARE_SECONDS = 600  # for a start that has to wait for other work of the cluster


@looks
def plan(here: NodeContext, vm: str, iso: str | None) -> Plan:
    """Plan to insert ``iso`` into the CD drive of ``vm``. "" ejects, and None keeps the medium."""
    machine = _machine(here, vm)
    root = _desired_xml(machine, iso)
    old, new = (cdrom.medium_in(cdrom.drive_of(it)) for it in (machine.stored(), root))
    running = None if iso is None else machine.running()
    changes = [step.change for step in _steps(vm, running, root)]
    if old != new:
        cost = Disruption.RELOAD if changes else Disruption.NONE
        changes = [Change.between(f"vm:{vm}:cdrom", old or None, new or None, cost)]
    if not changes:
        lost = ", but that file is missing" if new and not Path(new).exists() else ""
        return Plan(notes=(f"{vm} has {new or 'no CD'} in its drive{lost}",))
    todo = Plan(tuple(changes), impact=refuse_busy(str(machine.folder)))
    if running is not None and cdrom.drive_of(running) is None:
        return todo.noted(f"{vm} gets its drive at its next start: {restart_command(vm)}")
    return todo


@acts
def change(here: NodeContext, vm: str, iso: str) -> None:
    """Insert ``iso``, or eject if it is empty: in the domain XML, then in the running VM.

    The XML comes first, because the VM starts from it after a failover.
    """
    machine = _machine(here, vm)
    with vm_lock(str(machine.folder), f"a change of its CD on {here.node}"):
        machine.store(root := _desired_xml(machine, iso))
        if steps := _steps(vm, machine.running(), root):
            refused = live_changes.carry_out(Libvirt(here.runner, here.uri), vm, root, steps)
            for reason in refused.values():
                raise KvmhaError(f"the CD of {vm} changes only at its next start: {reason}")
        copy = copy_path(here.cluster, machine.vm)
        if machine.vm.install.is_by_hand and copy not in (machine.vm.cdrom, machine.vm.install.iso):
            files.remove(copy)


@looks
def plan_boot(here: NodeContext, vm: str, iso: str | None, force: bool) -> Plan:
    """Plan to start or restart ``vm`` from ``iso``; with None, from its current CD."""
    machine = _machine(here, vm)
    root = _desired_xml(machine, iso)
    if not Path(path := cdrom.medium_in(cdrom.drive_of(root))).is_file():
        text = f"there is no file {path}" if path else f"{vm} has no CD in its drive"
        raise Refused(text, hint="name an image with iso=")
    if not cdrom_boot.is_possible(root):
        hint = "remove domain.os.kernel and domain.on_reboot, and deploy"
        raise Refused(f"the settings of {vm} keep it from booting a CD", hint=hint)
    if machine.vm.stopped:
        hint = "remove stopped: true, and repeat the command"
        raise Refused(f"the pillar keeps {vm} stopped", hint=hint)
    if machine.running() is None:
        todo = vm_power.plan_start(here, (vm,))
    else:
        todo = restarts.plan_restart(here, vm, "", force)
    once = Change(Action.RUN, f"vm:{vm}:boot", None, f"once from {path}")
    return replace(todo, changes=(*todo.changes, once))


@acts
def boot(here: NodeContext, vm: str, force: bool, expect: str) -> Plan:
    """Boot ``vm`` once from its CD; ``expect`` is the digest of ``plan_boot``."""
    machine, todo = _machine(here, vm), plan_boot(here, vm, None, force)
    todo.refuse_stale(expect)
    seconds = restarts.longest(here.cluster, todo) + _SPARE_SECONDS
    cdrom_boot.suspend_checks(here.runner, machine.vm)
    cdrom_boot.request(here.cluster, machine.vm, machine.stored(), seconds)
    try:
        if machine.running() is None:
            done = vm_power.start(here, (vm,), todo)
        else:
            done = restarts.restart(here, vm, "", force, None)
    finally:
        is_ignored = cdrom_boot.withdraw(machine.folder)
    if is_ignored:
        hint = "salt-run kvmha.deploy updates the resource agents"
        raise KvmhaError(f"{vm} has started, but not from its CD", hint=hint)
    return replace(done, changes=todo.changes).noted(*cdrom_boot.advice(machine.vm))


def _machine(here: NodeContext, name: str) -> Machine:
    vm = here.vm(name)
    if filesystem := here.cluster.filesystem_of(vm):
        answers.before_reading(here.cluster, filesystem)
    return Machine(here.runner, here.cluster, vm, Guest(here.runner, here.uri, name))


def _desired_xml(machine: Machine, iso: str | None) -> Element:
    """Return the domain XML with ``iso`` inserted; raise Refused if the VM cannot use it."""
    root, cluster, vm = machine.stored(), machine.cluster, machine.vm
    if cdrom.drive_of(root) is None:
        hint = "set its cdrom in the pillar, deploy, and restart it; the drive then stays"
        raise Refused(f"{vm.name} has no CD drive from kvmha", hint=hint)
    if iso is not None:
        cdrom.override(root, iso and iso_library.find(cluster, vm, iso))
        claims.refuse_taken(cluster, vm, root, machine.stored())
    return root


def _steps(vm: str, running: Element | None, root: Element) -> list[LiveChange]:
    """Return the live changes of the CD drive only; other devices wait for a deployment."""
    part = f"disk[{overlays.target_of(cdrom.drive_of(root))}]"
    steps = () if running is None else live(vm, running, root, on_request=True).steps
    return [step for step in steps if (step.verb, step.part) == (UPDATE, part)]
