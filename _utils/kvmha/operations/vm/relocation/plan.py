"""Which VMs this node moves to another filesystem, and whether they restart. Changes nothing."""

from __future__ import annotations

import time
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path

from kvmha.core.errors import Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.observing.facts.crm import of_crm_mon
from kvmha.observing.facts.leader import leader
from kvmha.operations.vm.relocation import resource
from kvmha.stack.disks.disk_sources import path_of
from kvmha.stack.host import homes
from kvmha.stack.node_calls import NodeContext, vm_named
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources import retries
from kvmha.stack.resources.transition import steering
from kvmha.stack.vms.actions import leftovers, moves
from kvmha.stack.vms.actions.snapshots.guest import Guest
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.desired import build
from kvmha.stack.vms.domain.desired_disks import seed_path
from kvmha.stack.vms.domain.desired_firmware import EMULATED
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.files import folders, images, places
from kvmha.stack.vms.files.format_catalogue import DELETE
from kvmha.stack.vms.files.tasks.lock import unless_busy


def plan(here: NodeContext) -> Plan:
    """Return the moves of the VMs that run here; on the leader, of the stopped ones too."""
    whole = Plan.joined(_plans(here))
    if whole:
        moves.require_room(homes.under_way(here.cluster))
    return whole


def is_relocation(change: Change) -> bool:
    """Return True if ``change`` moves a VM to another filesystem."""
    return (change.at.kind, change.at.key) == ("domain", "filesystem")


def is_due(spec: ClusterSpec, vm: Vm) -> bool:
    """Return True if ``vm`` has to move, or its move was interrupted."""
    has_record = Path(spec.folder_of(vm), folders.RECORD).exists()
    return homes.wanted(spec, vm) is not vm or has_record


def _plans(here: NodeContext) -> Iterator[Plan]:
    spec = here.cluster
    due = [vm for vm in spec.vms if is_due(spec, vm)]
    if not due or not (status := pacemaker.status(here.runner))["running"]:
        return
    seen = of_crm_mon(status)
    first = leader([node.name for node in spec.nodes], seen.online, seen.flags)
    for vm in due:
        hosts, machine = retries.hosts(status, vm.resource), machine_of(here, vm.name)
        if (hosts or [first])[0] != here.node:
            continue
        is_held = any(not it["managed"] for it in retries.instances(status, vm.resource))
        if is_held and not folders.begun(spec.folder_of(vm)):  # else by its own switch
            yield Plan(notes=(f"{vm.name} stays in {machine.folder} while it is unmanaged",))
        elif hosts or machine.is_kept_stopped() or is_half_restarted(machine):
            yield unless_busy(spec.folder_of(vm), partial(of_vm, machine))
        else:
            yield Plan(notes=(f"{vm.name} stays in {machine.folder} until it runs or is stopped",))


def machine_of(here: NodeContext, name: str) -> Machine:
    """Return the VM ``name``, with its folder at the old location and its disks at the new one."""
    spec = homes.under_way(homes.with_current_filesystems(here.cluster))
    return Machine(here.runner, spec, vm_named(spec, name), Guest(here.runner, here.uri, name))


def is_half_restarted(machine: Machine) -> bool:
    """Return True if an interrupted move keeps the VM stopped."""
    root = cib.parse(pacemaker.require_cib(machine.runner))
    has_begun = folders.begun(str(machine.folder)) and not machine.is_kept_stopped()
    return bool(has_begun) and steering.is_stopped(root, machine.vm.resource, time.time())


def of_vm(machine: Machine) -> Plan:
    """Return the move of one VM; raise Refused if it cannot move."""
    spec, vm, running = machine.cluster, machine.vm, machine.guest.root()
    entry, address = homes.wanted(spec, vm), f"domain:{vm.name}:filesystem"
    if entry is vm:
        text = "clean up after an interrupted move"
        return Plan((Change(Action.RUN, address, None, text, Disruption.RELOAD),))
    _refuse_unfit(machine, running)
    old, new = (str(Path(spec.folder_of(it)).parent) for it in (vm, entry))
    change = Change(Action.UPDATE, address, old, new, Disruption.RELOAD)
    if running is None and machine.is_kept_stopped():
        return Plan((change,), impact=(f"{vm.name} cannot start while it is copied",))
    impact = f"{vm.name} cannot migrate while its disks are copied, and pauses briefly after each"
    if not (held := held_open(machine, machine.stored() if running is None else running)):
        return Plan((change,), impact=(impact,))
    stop = resource.stop(machine.runner, vm.name, 600)(pacemaker.require_cib(machine.runner)).plan
    others = [name for name in stop.interrupted if name != vm.name]
    change = replace(change, disruption=Disruption.RESOURCE_RESTART, hits=(vm.name, *others))
    why = f"{vm.name} then restarts once, because libvirt cannot move {', '.join(held)} live"
    return Plan(
        (change,), impact=(impact, why, *(f"{it} restarts with {vm.name}" for it in others))
    )


def held_open(machine: Machine, running: Element) -> list[str]:
    """Return the names of the files in the VM's folder that it keeps open until it restarts."""
    spec, vm = machine.cluster, machine.vm
    free = {seed_path(spec, vm), *staying(machine), *(it.old for it in places.copies(spec, vm))}
    names = {Path(path).name for path in folders.named(running, str(machine.folder)) - free}
    return sorted(names) + (["its TPM"] if running.xpath(EMULATED) else [])


def staying(machine: Machine) -> set[str]:
    """Return the disks that the pillar keeps on the filesystem which their VM leaves."""
    spec, vm = machine.cluster, machine.vm
    disks = zip(vm.disks, places.as_placed(spec, vm).disks, strict=True)
    return {path_of(spec, vm, now) for disk, now in disks if disk.filesystem == vm.filesystem}


def copier_of(machine: Machine) -> folders.Copier:
    """Return the copier from the VM's folder to the one that the pillar names."""
    new = machine.cluster.folder_of(homes.wanted(machine.cluster, machine.vm))
    return folders.Copier(str(machine.folder), new, staying(machine))


def _refuse_unfit(machine: Machine, running: Element | None) -> None:
    spec, vm, copier = machine.cluster, machine.vm, copier_of(machine)
    begun = machine.catalogue().begun
    if begun and (running is None or begun.command == DELETE):  # a deployment ends the others
        text = f"cannot move {vm.name}: its {begun.command} has not finished"
        raise Refused(text, hint=begun.command_line(vm.name))
    _refuse_fixed_paths(spec, vm)
    places.refuse_stranded_cd(spec, vm)
    leftovers.refuse_shared(spec, vm.name, copier.old)
    record = folders.begun(copier.old)
    if not record and not moves.begun(spec, vm):
        copier.refuse_taken()
    if running is not None:
        for copy in () if record else places.copies(spec, vm):
            moves.refuse_unfit(spec, vm, copy)
        return
    for base, disk in overlays.disks(machine.stored()).items():
        image = images.inspect(base, format=machine.chain(disk)[-1].format)
        if image and image.refers and base.startswith(f"{copier.old}/"):
            text = f"cannot move {base} while {vm.name} is stopped: it refers to {image.refers}"
            raise Refused(text, hint=f"salt-run kvmha.start_vm {vm.name}")


def _refuse_fixed_paths(spec: ClusterSpec, vm: Vm) -> None:
    """Raise Refused if the pillar gives ``vm`` a full path on the filesystem that the VM leaves.

    After the move, nothing would keep that filesystem mounted for the VM.
    """
    entry, mount = homes.wanted(spec, vm), str(Path(spec.folder_of(vm)).parent)
    paths = folders.named(build(spec, entry), mount)
    paths |= {str(it) for it in vm.params.values() if str(it).startswith(f"{mount}/")}
    paths -= {path_of(spec, entry, disk) for disk in entry.disks if disk.filesystem}
    if paths:
        raise Refused(
            f"cannot move {vm.name}: the pillar names {min(paths)} by its full path",
            hint="copy that file to the new filesystem, and name the copy; if the guest writes "
            f"to it, first run salt-run kvmha.stop_vm {vm.name} confirm={vm.name}",
        )
