"""Defers the CIB changes of VMs that are not ready or are busy, so that other VMs can proceed."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from dataclasses import replace
from functools import partial

from kvmha.core import files
from kvmha.core.address import PRIMITIVE
from kvmha.core.errors import Refused
from kvmha.core.in_parallel import at_once
from kvmha.core.names import is_vm_resource, vm_resource
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.vms import Vm
from kvmha.stack.host.homes import with_current_filesystems
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib.document import DesiredCib, parse
from kvmha.stack.resources import apply as resources
from kvmha.stack.vms.domain.format import is_unfinished
from kvmha.stack.vms.files import names
from kvmha.stack.vms.files.folders import begun
from kvmha.stack.vms.files.tasks import lock
from kvmha.stack.vms.files.tasks.record import busy, is_blocking, under_tasks
from kvmha.stack.vms.files.vm_disks import awaits_installer

_CHECK_SECONDS = 5.0


def without_xml(runner: Runner, spec: ClusterSpec) -> tuple[str, ...]:
    """Return the VMs that are not in the CIB yet, and whose files are not ready.

    That is the case if creating a VM's disks or XML was refused or has failed, or if the VM is
    being restored. Raises Refused if the CIB still has a renamed VM under its old name. That
    resource would otherwise be mistaken for an obsolete one.
    """

    def is_ready(vm: Vm) -> bool:
        text = files.read(xml_path(spec, vm))
        return not (text is None or is_unfinished(text) or lock.is_blocked(spec.folder_of(vm)))

    missing = [vm for vm in spec.vms if not is_ready(vm)]
    former = {old: vm.name for vm in spec.vms for old in vm.former_names if old != vm.name}
    known = (pacemaker.query(runner) or "") if missing or former else ""
    for old, new in former.items():
        if f'id="{vm_resource(old)}"' in known:
            raise Refused(f"{new} still has the name {old}", hint=names.command(new))
    return tuple(vm.name for vm in missing if f'id="{vm.resource}"' not in known)


def new_and_busy(spec: ClusterSpec, plan: Plan) -> list[str]:
    """Return the VMs that ``plan`` adds to the CIB, but that are locked or await installation.

    The check has a timeout, since it reads the VMs' directories, whose storage may hang.
    """

    def is_busy(vm: Vm) -> bool:
        return lock.is_blocked(spec.folder_of(vm)) or awaits_installer(spec, vm)

    made = {it.address for it in plan.changes if it.action is Action.CREATE}
    new = (vm for vm in spec.vms if f"{PRIMITIVE}/{vm.resource}" in made)
    looks = {vm.name: partial(is_busy, vm) for vm in new}
    return [vm for vm, waits in at_once(looks, _CHECK_SECONDS)[0].items() if waits]


def refuse_disturbing_tasks(spec: ClusterSpec, plan: Plan) -> None:
    """Raise Refused if ``plan`` disturbs a VM that is locked by a task, such as a backup."""
    folders = {vm.name: spec.folder_of(vm) for vm in with_current_filesystems(spec).vms}
    if any(map(_could_undo_a_move, plan.changes)):
        for vm, folder in folders.items():
            if begun(folder) and is_blocking(job := lock.holder(folder)):
                raise busy(vm, job)
    for it in under_tasks(plan, lambda vm: lock.holder(folders[vm]) if vm in folders else ""):
        raise Refused(it.message, hint=it.hint)


def _could_undo_a_move(change: Change) -> bool:
    """Return True if ``change`` could revert a VM's ongoing move to another filesystem.

    Such a move changes the parameter ``config`` of the VM's resource, so any change of ``config``
    counts. While it runs, the move also looks like an interrupted restart-free change of the
    resource (see ``agent_switch``). A change that finishes such an interruption therefore counts
    too.
    """
    ends_switch = change.address == "cib:switch" and change.disruption
    return bool(ends_switch) or change.at.key == "param/config"


def staying(runner: Runner, desired: DesiredCib, targets: Mapping[str, str] | None) -> DesiredCib:
    """Return ``desired``, but keep the live CIB's location constraints for VMs that must not move.

    ``targets`` covers the resources that the plan would move. It maps each to its new node, or to
    "" if the resource has to stay where it is. Raises Refused if the result would still move a VM
    to a node that is not its target.
    """
    if not targets:
        return desired
    tree, current = copy.deepcopy(desired.tree), parse(pacemaker.require_cib(runner))
    for resource in (resource for resource, node in targets.items() if not node):
        for rule in tree.xpath("constraints/rsc_location[@rsc=$id]", id=resource):
            rule.getparent().remove(rule)
        rules = current.xpath("configuration/constraints/rsc_location[@rsc=$id]", id=resource)
        tree.find("constraints").extend(map(copy.deepcopy, rules))
    held = replace(desired, tree=tree)
    for resource, (before, after) in resources.plan(runner, held).placement.items():
        is_checked = resource in targets or is_vm_resource(resource)
        if is_checked and before and after and after != (targets.get(resource),):
            raise Refused(
                f"the other changes would move {resource} to {', '.join(after)}",
                hint="undo the change of the pillar that moves it, and deploy again",
            )
    return held
