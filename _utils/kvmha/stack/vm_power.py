"""Stops and starts VMs by setting ``target-role``, which survives deployments and failovers."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import files, xml_text
from kvmha.core.errors import CommandFailed, KvmhaError, Refused, TimedOut
from kvmha.core.in_parallel import at_once
from kvmha.core.names import vm_name_of, vm_resource
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.core.values import ZERO
from kvmha.core.wait import eventually
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import history, settings
from kvmha.stack.resources import competition, retries
from kvmha.stack.resources.migration_time import to_stop
from kvmha.stack.resources.transition import consequences, simulation
from kvmha.stack.resources.transition.proposal import Proposal, allowing, no_worse_than
from kvmha.stack.resources.transition.transition import transition
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files import catalogues
from kvmha.stack.vms.files.format_catalogue import REVERT
from kvmha.stack.vms.files.tasks import lock
from kvmha.stack.vms.files.tasks.record import cancellation, gives_way
from kvmha.stack.vms.libvirt.client import SYSTEM, Libvirt

_NOTHING = Plan()
_LOCK_SECONDS = 5.0


@looks
def plan_stop(here: NodeContext, vms: tuple[str, ...], force: bool = False) -> Plan:
    """Plan to stop ``vms``; raise Refused if other VMs would stop too, or one would not stop."""
    return plan_stop_in(here.runner, vms, _folders(here, vms), force)


def plan_stop_in(
    runner: Runner, vms: tuple[str, ...], folders: Sequence[str], force: bool = False
) -> Plan:
    """Plan to stop ``vms``, given their ``folders``. Like ``plan_stop``, but needs no pillar."""
    todo = _propose_stop(runner, vms, force, pacemaker.require_cib(runner)).plan
    ended = (
        cancellation(Path(folder).name, job) for folder, job in _cancellable_jobs(folders).items()
    )
    return replace(todo, impact=(*ended, *todo.impact))


@acts
def stop(here: NodeContext, vms: tuple[str, ...], force: bool = False) -> Plan:
    """Stop ``vms`` and wait until they are off. ``force`` powers off those on this host."""
    seconds = sum((to_stop(here.vm(vm)) for vm in vms), ZERO).total_seconds()
    cut = partial(cut_power, here.runner, vms, seconds, here.uri) if force else None
    return stop_with(here.runner, vms, _folders(here, vms), here.tell, cut)


def stop_with(
    runner: Runner,
    vms: tuple[str, ...],
    folders: Sequence[str],
    tell: Callable[[str], None],
    cut: Callable[[], None] | None = None,
) -> Plan:
    """Stop ``vms`` and wait until they are off. Like ``stop``, but needs no pillar.

    ``tell`` receives progress lines. For a forced stop, ``cut`` is the function that powers the VMs
    off.
    """
    edit = partial(_propose_stop, runner, vms, bool(cut))  # refuses to interrupt any other VM
    for folder in _cancellable_jobs(folders):
        with suppress(TimedOut):  # stopping the VM ends the job anyway
            lock.make_way(folder, "a stop")
    return transition(runner, edit, allowing(), tell, meanwhile=cut or (lambda: None))


def _folders(here: NodeContext, vms: Sequence[str]) -> list[str]:
    return [here.cluster.folder_of(vm) for vm in here.cluster.vms if vm.name in vms]


def _cancellable_jobs(folders: Sequence[str]) -> dict[str, str]:
    """Return the running backups and restore tests that a stop cancels, by VM folder.

    Reading the locks has a time limit, because a VM whose storage hangs must still stop.
    """
    jobs, _ = at_once({folder: partial(lock.holder, folder) for folder in folders}, _LOCK_SECONDS)
    return {folder: job for folder, job in sorted(jobs.items()) if gives_way(job)}


def folders_in(here: NodeContext, todo: Plan) -> list[str]:
    """Return the folders of the VMs that the plan ``todo`` starts or moves."""
    due = {change.address for change in todo.changes}
    return [here.cluster.folder_of(vm) for vm in here.cluster.vms if f"vm:{vm.name}" in due]


def _propose_stop(runner: Runner, vms: tuple[str, ...], force: bool, base: str) -> Proposal:
    root = cib.parse(base)
    marked = [vm for vm in vms if settings.mark_stopped(primitive(root, vm))]
    proposal = simulation.preview(runner, base, xml_text.text_of(root), only=_ids(vms))
    known = dict(proposal.services)
    if staying := [vm for vm in vms if proposal.after.get(vm_resource(vm))]:
        text = f"Pacemaker would not stop {', '.join(staying)} now"
        raise Refused(text, hint=f"salt-run kvmha.explain {staying[0]}")
    hit = (item.action.resource for item in proposal.expected if item.cost > Disruption.RELOAD)
    stopping = [known[name].name for name in hit if name in known and known[name].is_machine]
    if others := [vm for vm in dict.fromkeys(stopping) if vm not in vms]:
        text = f"{', '.join(others)} cannot run without {', '.join(vms)}"
        hint = f"name them too: salt-run kvmha.stop_vm {','.join([*vms, *others])} test=True"
        raise Refused(text, hint=hint)
    changes = []
    for vm in vms:
        if hosts := proposal.before.get(vm_resource(vm)):
            text = f"{'power off' if force else 'shut down'} on {hosts[0]}, and keep it stopped"
            changes.append(
                Change(Action.RUN, f"vm:{vm}", None, text, Disruption.RESOURCE_RESTART, (vm,))
            )
            if vm_resource(vm) in known:
                known[vm_resource(vm)] = replace(known[vm_resource(vm)], is_forced=force)
        elif vm in marked:
            changes.append(Change(Action.RUN, f"vm:{vm}", None, "keep it stopped"))
    todo = Plan(tuple(changes), impact=consequences.impact(proposal.expected, known))
    return replace(proposal, plan=todo, subjects=_ids(vms))


def cut_power(runner: Runner, vms: Sequence[str], seconds: float, uri: str = SYSTEM) -> None:
    """Destroy each of ``vms`` on this host, as soon as Pacemaker has begun to stop it.

    If a VM were destroyed earlier, Pacemaker would record a failure, and the tiers of VMs would not
    stop in their configured order.
    """
    if not vms:
        return
    libvirt = Libvirt(runner, uri)

    def alive() -> list[str]:
        return [name for name, domain in libvirt.domains().items() if name in vms and domain.active]

    def missing() -> str:
        begun = pacemaker.status(runner)["transitions"]
        for vm in alive():
            if begun.get(vm_resource(vm), {}).get("state") == "stopping":
                try:
                    libvirt.destroy(vm)
                except CommandFailed:
                    if vm in alive():  # else it has shut down meanwhile
                        raise
        return "; ".join(f"Pacemaker has not begun to stop {vm}" for vm in alive())

    eventually(missing, timeout=seconds, interval=0.3)


@looks
def plan_start(here: NodeContext, vms: tuple[str, ...]) -> Plan:
    """Plan to start ``vms``; raise Refused if Pacemaker would not start one of them."""
    folders = {vm: here.cluster.folder_of(here.vm(vm)) for vm in vms}
    return plan_start_in(here.runner, folders)


def plan_start_in(runner: Runner, folders: Mapping[str, str]) -> Plan:
    """Plan to start VMs, given the folder of each. Like ``plan_start``, but needs no pillar."""
    base = pacemaker.require_cib(runner)
    proposal = _propose_start(runner, tuple(folders), base)
    ended: list[str] = []
    for vm in (vm_name_of(resource) for resource in proposal.subjects):
        ended += lock.refuse_busy(folders[vm])
        _refuse_interrupted(folders[vm], vm)
    _refuse_unplaced(runner, base, proposal)
    return replace(proposal.plan, impact=(*ended, *proposal.plan.impact))


def _refuse_unplaced(runner: Runner, base: str, proposal: Proposal) -> None:
    """Raise Refused if a VM would not start, or only in place of one that is about to."""
    for vm in (vm_name_of(it) for it in proposal.subjects if not proposal.after.get(it)):
        hint = f"name the VMs that it depends on, too; see salt-run kvmha.explain {vm}"
        raise Refused(f"Pacemaker would not start {vm}", hint=hint)
    if proposal.subjects:
        competition.refuse(runner, base, proposal)


@acts
def start(here: NodeContext, vms: tuple[str, ...], approved: Plan = _NOTHING) -> Plan:
    """Start ``vms`` and wait until they run; raise KvmhaError if one does not start.

    The VMs that the plan ``approved`` starts or moves are locked meanwhile. A caller that already
    holds their locks must therefore omit ``approved``.
    """
    with lock.vm_locks(folders_in(here, approved), "a start"):
        return start_with(here.runner, vms, approved, here.tell)


def start_with(
    runner: Runner, vms: tuple[str, ...], approved: Plan, tell: Callable[[str], None]
) -> Plan:
    """Start ``vms`` and wait until they run. Unlike ``start``, needs no pillar and locks no VM."""

    def edit(base: str) -> Proposal:
        proposal = _propose_start(runner, vms, base)
        if approved:  # another command may have taken the memory since
            _refuse_unplaced(runner, base, proposal)
        return proposal

    done = transition(runner, edit, no_worse_than(approved), tell)
    places = {vm: done.placement.get(vm_resource(vm)) for vm in vms}
    if down := [vm for vm, nodes in places.items() if nodes and not nodes[1]]:
        text = "; ".join(f"{vm} has not started" for vm in down)
        raise KvmhaError(text, hint=f"salt-run kvmha.explain {down[0]}")
    return done.noted(*(f"{vm} runs already" for vm, nodes in places.items() if not nodes))


def _propose_start(runner: Runner, vms: tuple[str, ...], base: str) -> Proposal:
    root, status = cib.parse(base), pacemaker.status(runner)
    # A VM that is migrating, or is pinned by a failed migration, counts as running.
    running = {item.resource for item in history.under_way(root, time.time()) if item.target}
    running |= {resource for resource, _ in history.pins(root)}
    running |= {vm_resource(vm) for vm in vms if retries.hosts(status, vm_resource(vm))}
    due = [
        vm
        for vm in vms
        if settings.unmark_stopped(primitive(root, vm)) or vm_resource(vm) not in running
    ]
    if not due:
        return Proposal(base)
    failed = tuple(vm_resource(vm) for vm in due if _simulate_cleanup(root, vm))
    proposal = simulation.preview(runner, base, xml_text.text_of(root), only=_ids(vms))
    changes = []
    for vm in due:
        first = "clear its failures, and " if vm_resource(vm) in failed else ""
        host = ", ".join(proposal.after.get(vm_resource(vm), ())) or "no node"
        changes.append(Change(Action.RUN, f"vm:{vm}", None, f"{first}start on {host}"))
    return replace(proposal, subjects=_ids(due), retries=failed).priced(changes)


def _ids(vms: Sequence[str]) -> tuple[str, ...]:
    return tuple(vm_resource(vm) for vm in vms)


def _refuse_interrupted(folder: str, vm: str) -> None:
    """Raise KvmhaError if a restore or a revert was interrupted while it changed the VM's files."""
    path = f"{folder}/{vm}.xml"
    if domain.is_unfinished(text := files.read(path) or ""):
        domain.parse(text, where=path)  # raises, with the command that finishes the restore
    begun = catalogues.read_in(folder).begun
    if begun and begun.command == REVERT:
        raise Refused(f"the revert of {vm} has not finished", hint=begun.command_line(vm))


def primitive(root: Any, vm: str) -> Any:
    """Return the resource of ``vm`` in the CIB ``root``; raise Refused if there is none."""
    for found in root.xpath("configuration/resources//primitive[@id=$id]", id=vm_resource(vm)):
        return found
    raise Refused(f"{vm} is not in the cluster yet", hint="salt-run kvmha.plan")


def _simulate_cleanup(root: Any, vm: str) -> bool:
    """Simulate a cleanup of ``vm`` in the CIB ``root``; return False if it has no failures."""
    counts = history.fail_counts(root, vm_resource(vm))
    actions = root.xpath("status//lrm_resource[@id=$id]", id=vm_resource(vm)) if counts else []
    for element in (*counts, *actions):
        element.getparent().remove(element)
    return bool(counts)
