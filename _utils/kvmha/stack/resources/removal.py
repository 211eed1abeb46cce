"""Removes running resources from the cluster: first stops them, then deletes them from the CIB.

Pacemaker does not know the timeouts of a deleted resource. Its stop would get the default of 20 s,
and a node that takes longer would be fenced.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from itertools import chain
from pathlib import Path
from typing import Any

from kvmha.core.allowance import Allowance
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.names import is_vm_resource, vm_name_of
from kvmha.core.plan import Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known
from kvmha.model.vms import Vm
from kvmha.stack.host import host
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import settings
from kvmha.stack.pacemaker.cib.document import DesiredCib, parse
from kvmha.stack.resources import agent_switch, apply, leaving
from kvmha.stack.resources.agents import switch
from kvmha.stack.resources.desired import without
from kvmha.stack.resources.shorthands import of_vm
from kvmha.stack.resources.transition.proposal import no_worse_than
from kvmha.stack.resources.transition.transition import plain, transition

OnProgress = Callable[[str], None]


@immutable
class Removal:
    """The ``plan`` to remove ``vms`` from the cluster.

    ``timeouts`` updates the stop timeouts that differ from the pillar's. ``kept`` has notes on
    where the VMs' files remain.
    """

    plan: Plan
    vms: Sequence[Vm] = ()
    timeouts: DesiredCib | None = None
    kept: tuple[str, ...] = ()


def stop(runner: Runner, resource: str) -> None:
    """Stop ``resource`` everywhere, and wait for that; refused if a VM would stop with it."""
    stopping = parse(pacemaker.require_cib(runner)).xpath(
        "configuration/resources//*[@id=$id]/descendant-or-self::primitive/@id", id=resource
    )

    def mark(root: Any) -> None:
        settings.mark_stopped(settings.resource(root, resource))

    transition(runner, plain(runner, f"stop {resource}", mark, *stopping))


def former(spec: ClusterSpec, name: str) -> Vm:
    """Return the VM ``name``; raise KvmhaError unless it has ``state: absent`` in the pillar."""
    for vm in spec.former_vms:
        if vm.name == name:
            return vm
    reason = (
        "lists it as present" if any(vm.name == name for vm in spec.vms) else "does not list it"
    )
    hint = f"set this under vms: {{name: {name}, state: absent}}"
    raise KvmhaError(f"{name} stays in the cluster: the pillar {reason}", hint=hint)


def plan_vm(
    runner: Runner, spec: ClusterSpec, vm: Vm, desired: DesiredCib, others: Allowance | None = None
) -> Removal:
    """Plan to stop ``vm`` and remove it from the CIB; its disks and its XML stay.

    ``desired`` is the whole desired CIB. It is needed because other resources may depend on the VM
    until that CIB is applied.

    A deployment passes the disruption that it allows as ``others``. The plan then covers all VMs
    with ``state: absent`` at once, unless that exceeds the allowance or one removal is refused.

    Raises Refused if the VM has neither a resource nor a directory, since its name may be a typo.
    With ``others``, the plan gets a note instead: only a deployment's overall plan may refuse.
    """
    text = pacemaker.query(runner)
    if text is None:
        return Removal(Plan(notes=(pacemaker.NOT_RUNNING_HERE,)))
    ids = set(parse(text).xpath("configuration/resources//primitive/@id"))
    present = [other for other in spec.former_vms if not ids.isdisjoint(of_vm(other))]
    if vm not in present:
        try:
            _refuse_unknown(spec, vm, sorted(ids))
        except Refused as unknown:
            if others is None:
                raise
            return Removal(Plan(notes=(str(unknown),)))
        return Removal(Plan(notes=(_kept(spec, vm),)))
    if others and len(present) > 1:
        with suppress(KvmhaError):  # the affected VM's own step reports the error
            together = _plan(runner, spec, present, desired, text)
            together.plan.refuse_above(others | Allowance(Disruption.RELOAD))
            return together
    return _plan(runner, spec, [vm], desired, text)


def _plan(
    runner: Runner, spec: ClusterSpec, vms: Sequence[Vm], desired: DesiredCib, text: str
) -> Removal:
    plan = apply.plan(runner, replace(_gone(vms), owners=desired.owners), after=desired)
    plan, timeouts = leaving.with_stop_timeouts(plan, parse(text), vms)
    if timeouts:
        edited = switch.edit(text, timeouts)
        plan, text = replace(plan, changes=(*edited.changes, *plan.changes)), edited.text
    kept = tuple(_kept(spec, vm) for vm in vms)
    return Removal(plan.noted(*kept), vms, timeouts, kept)


def remove_vms(runner: Runner, removal: Removal, on_progress: OnProgress) -> Plan:
    """Stop the VMs in parallel and delete their resources; return the changes made.

    Raises KvmhaError for VMs that do not stop: they stay in the cluster.
    """
    if removal.timeouts:
        change_live = partial(agent_switch.apply, runner, removal.timeouts, on_progress)
        apply.apply(runner, removal.timeouts, switch_agents=change_live)
    # One change: Pacemaker begins nothing new until the stop that it has begun has ended.
    resources = [vm.resource for vm in removal.vms]
    mark = partial(leaving.stop, vms=removal.vms)
    edit = plain(runner, "stop the absent VMs", mark, *resources)
    stopped = transition(runner, edit, no_worse_than(removal.plan), on_progress)
    running = _running(runner, removal.vms)
    apply.apply(runner, _gone([vm for vm in removal.vms if vm.name not in running]))
    if running:
        hint = "check whether the VM or the cluster is in maintenance: salt NODE pacemaker.marks"
        lines = (f"{name} still runs on {', '.join(hosts)}" for name, hosts in running.items())
        raise KvmhaError("; ".join(lines), hint=hint)
    return replace(removal.plan, notes=removal.kept, placement=stopped.placement, impact=())


def _running(runner: Runner, vms: Sequence[Vm]) -> dict[str, list[str]]:
    """Return the hosts of those of ``vms`` that run."""
    names = {vm.resource: vm.name for vm in vms}
    active = (entry for entry in pacemaker.status(runner)["resources"] if entry["nodes"])
    return {names[entry["id"]]: entry["nodes"] for entry in active if entry["id"] in names}


def _gone(vms: Sequence[Vm]) -> DesiredCib:
    return without(chain(*map(of_vm, vms)))


def _kept(spec: ClusterSpec, vm: Vm) -> str:
    return f"the disks and the XML of {vm.name} stay in {spec.folder_of(vm)}"


def _refuse_unknown(spec: ClusterSpec, vm: Vm, ids: Sequence[str]) -> None:
    """Raise Refused if all filesystems are mounted and none has a directory for ``vm``.

    ``ids`` lists the resources in the CIB. The error suggests VM names from that list.
    """
    mounts, places = host.mounts(), [filesystem.mount for filesystem in spec.storage.filesystems]
    if any(place not in mounts or Path(place, vm.name).is_dir() for place in places):
        return
    names = [vm_name_of(identity) for identity in ids if is_vm_resource(identity)]
    raise Refused(
        f"{vm.name} is marked absent, but was not found: there is neither a resource {vm.resource} "
        f"nor a directory under {', '.join(places)}",
        hint=f"{known(vm.name, names)}; if the VM is already deleted, remove it from vms",
    )
