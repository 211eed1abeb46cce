"""Stopping and starting VMs by their ``target-role``, which deployments and failovers keep."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any

from lxml.builder import E

from kvmha.core import files, xml_text
from kvmha.core.errors import CommandFailed, KvmhaError, Refused, TimedOut
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.jobs.system_node_calls import Here, acts, looks
from kvmha.pacemaker import consequences, retries, services
from kvmha.pacemaker import format_crm_simulate as crm_simulate
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker import system_simulation as simulation
from kvmha.pacemaker.cib import document as cib
from kvmha.vms import stop_time
from kvmha.vms.domain import format as domain
from kvmha.vms.domain.desired import xml_path
from kvmha.vms.libvirt.system_client import SYSTEM, Libvirt
from kvmha.vms.schema import Vm
from kvmha.vms.snapshots import system_catalogue as catalogues
from kvmha.vms.snapshots.format_catalogue import REVERT
from kvmha.vms.system_lock import refuse_busy

_ROLE = "meta_attributes/nvpair[@name='target-role']"
_FAILURES = "status//nvpair[starts-with(@name, concat('fail-count-', $id, '#'))][@value!='0']"


@looks
def plan_stop(here: Here, vms: tuple[str, ...], force: bool = False) -> Plan:
    """Return the stop of ``vms``; raise Refused if others would stop too, or one would not."""
    root = cib.parse(pacemaker.require_cib(here.runner))
    base, known = xml_text.text_of(root), services.of_cib(root)
    marked = [vm for vm in vms if _mark_stopped(primitive(root, vm))]
    result, expected = simulation.preview(here.runner, base, xml_text.text_of(root))
    before, after = (
        crm_simulate.running(result.find("cluster_status")),
        crm_simulate.expected(result),
    )
    if staying := [vm for vm in vms if after.get(f"vm-{vm}")]:
        text = f"Pacemaker would not stop {', '.join(staying)} now"
        raise Refused(text, hint=f"salt-run kvmha.explain {staying[0]}")
    hit = (item.action.resource for item in expected if item.cost > Disruption.RELOAD)
    stopping = [known[name].name for name in hit if name in known and known[name].is_machine]
    if others := [vm for vm in dict.fromkeys(stopping) if vm not in vms]:
        text = f"{', '.join(others)} cannot run without {', '.join(vms)}"
        hint = f"name them too: salt-run kvmha.stop_vm {','.join([*vms, *others])} test=True"
        raise Refused(text, hint=hint)
    changes = []
    for vm in vms:
        if hosts := before.get(f"vm-{vm}"):
            text = f"{'power off' if force else 'shut down'} on {hosts[0]}, and keep it stopped"
            changes.append(
                Change(Action.RUN, f"vm:{vm}", None, text, Disruption.RESOURCE_RESTART, (vm,))
            )
            known[f"vm-{vm}"] = replace(known[f"vm-{vm}"], is_forced=force)
        elif vm in marked:
            changes.append(Change(Action.RUN, f"vm:{vm}", None, "keep it stopped"))
    return Plan(tuple(changes), impact=consequences.impact(expected, known))


@acts
def stop(here: Here, vms: tuple[str, ...], force: bool = False) -> Plan:
    """Stop ``vms``, and wait for it. With ``force``, cut the power of those that run here."""
    seconds = sum(stop_time.of_vm(here.vm(vm)) for vm in vms) / 1000
    pacemaker.edit(here.runner, lambda root: _each(root, vms, _mark_stopped))
    if force:
        cut_power(here.runner, vms, seconds, here.uri)

    def running(status: Mapping[str, Any]) -> list[str]:
        return [f"{vm} has not stopped" for vm in vms if _is_active(status, vm)]

    _wait(here, running, seconds)
    return Plan(notes=tuple(f"{vm} is stopped" for vm in vms))


def cut_power(runner: Runner, vms: Sequence[str], seconds: float, uri: str = SYSTEM) -> None:
    """End the QEMU of each of ``vms`` on this host, as soon as Pacemaker has begun to stop it.

    Any earlier, Pacemaker would record a failure, and tiers would not stop in their order.
    """
    libvirt = Libvirt(runner, uri)

    def alive() -> list[str]:
        return [name for name, domain in libvirt.domains().items() if name in vms and domain.active]

    def missing() -> str:
        begun = pacemaker.status(runner)["transitions"]
        for vm in alive():
            if begun.get(f"vm-{vm}", {}).get("state") == "stopping":
                try:
                    libvirt.destroy(vm)
                except CommandFailed:
                    if vm in alive():  # else it has shut down meanwhile
                        raise
        return "; ".join(f"Pacemaker has not begun to stop {vm}" for vm in alive())

    eventually(missing, timeout=seconds, interval=0.3)


@looks
def plan_start(here: Here, vms: tuple[str, ...]) -> Plan:
    """Return the start of ``vms``; raise Refused where Pacemaker would not start one."""
    root = cib.parse(pacemaker.require_cib(here.runner))
    base, status = xml_text.text_of(root), pacemaker.status(here.runner)
    running = [vm for vm in vms if retries.hosts(status, f"vm-{vm}")]
    due = [vm for vm in vms if _unmark(primitive(root, vm)) or vm not in running]
    if not due:
        return Plan()
    for vm in due:
        refuse_busy(here.cluster.folder_of(here.vm(vm)))
        _refuse_half_done(here, here.vm(vm))
    failed = [vm for vm in due if _forget_failures(root, vm)]
    result, expected = simulation.preview(here.runner, base, xml_text.text_of(root))
    after, changes = crm_simulate.expected(result), []
    for vm in due:
        if not (hosts := after.get(f"vm-{vm}")):
            hint = f"name the VMs that it depends on, too; see salt-run kvmha.explain {vm}"
            raise Refused(f"Pacemaker would not start {vm}", hint=hint)
        text = f"{'clear its failures, and ' if vm in failed else ''}start on {hosts[0]}"
        changes.append(Change(Action.RUN, f"vm:{vm}", None, text))
    known = services.of_cib(root)
    noticed = (item for item in expected if item.action.resource in known)
    costed = consequences.with_costs(changes, noticed, {}, {})
    moved = {name: nodes for name, nodes in crm_simulate.placement(result).items() if name in known}
    return Plan(costed, placement=moved, impact=consequences.impact(expected, known))


@acts
def start(here: Here, vms: tuple[str, ...]) -> Plan:
    """Let ``vms`` run, and wait until they do; raise KvmhaError for one that does not start."""
    seconds = sum(here.vm(vm).start_timeout for vm in vms) + here.cluster.deadlines.resources
    failed: set[str] = set()

    def edit(root: Any) -> None:
        _each(root, vms, _unmark)
        failed.update(vm for vm in vms if root.xpath(_FAILURES, id=f"vm-{vm}"))

    pacemaker.edit(here.runner, edit)
    for vm in sorted(failed):
        _clean_up(here.runner, vm)

    def down(status: Mapping[str, Any]) -> list[str]:
        return [f"{vm} has not started" for vm in vms if not retries.hosts(status, f"vm-{vm}")]

    status = _wait(here, down, seconds / 1000)
    return Plan(notes=tuple(f"{vm} runs on {retries.hosts(status, f'vm-{vm}')[0]}" for vm in vms))


def _clean_up(runner: Runner, vm: str) -> None:
    """The fail count leaves the CIB a little later; until then, Pacemaker seems to give up."""

    def counted() -> str:
        root = cib.parse(pacemaker.require_cib(runner))
        return "the fail count" if root.xpath(_FAILURES, id=f"vm-{vm}") else ""

    runner.run(["crm_resource", "--cleanup", f"--resource=vm-{vm}"], timeout=120)
    with suppress(TimedOut):  # it has failed again
        eventually(counted, timeout=10, interval=0.2)


def _refuse_half_done(here: Here, vm: Vm) -> None:
    """Raise KvmhaError if a restore or a revert was interrupted while it changed the VM's files."""
    path = xml_path(here.cluster, vm)
    if domain.is_unfinished(text := files.read(path) or ""):
        domain.parse(text, where=path)  # says how to finish it
    begun = catalogues.read(here.cluster, vm).begun
    if begun and begun.command == REVERT:
        raise Refused(f"the revert of {vm.name} has not finished", hint=begun.command_line(vm.name))


def primitive(root: Any, vm: str) -> Any:
    """Return the resource of ``vm`` in the CIB ``root``; raise Refused if there is none."""
    for found in root.xpath("configuration/resources//primitive[@id=$id]", id=f"vm-{vm}"):
        return found
    raise Refused(f"{vm} is not in the cluster yet", hint="salt-run kvmha.plan")


def _wait(
    here: Here, left: Callable[[Mapping[str, Any]], list[str]], seconds: float
) -> Mapping[str, Any]:
    """Return Pacemaker's status once nothing is ``left``; raise KvmhaError if it rests before."""
    status: Mapping[str, Any] = {}

    def missing() -> str:
        nonlocal status
        # While an action runs, the scheduler need not be asked whether anything is left to do.
        is_resting = not (status.get("transitions") or pacemaker.pending(here.runner))
        status = pacemaker.status(here.runner)
        if (lines := left(status)) and is_resting:
            hint = f"salt-run kvmha.explain {lines[0].split()[0]}"
            raise KvmhaError("; ".join(lines), hint=hint)
        return "; ".join(lines)

    eventually(missing, timeout=seconds, interval=0.3)
    return status


def _is_active(status: Mapping[str, Any], vm: str) -> bool:
    return any(item["active"] for item in retries.instances(status, f"vm-{vm}"))


def _each(root: Any, vms: Iterable[str], change: Callable[[Any], bool]) -> None:
    for vm in vms:
        change(primitive(root, vm))


def _mark_stopped(resource: Any) -> bool:
    """Set the target role as ``crm_resource`` does; return False if it was set already."""
    roles = resource.xpath(_ROLE)
    if roles and all(role.get("value", "").lower() == "stopped" for role in roles):
        return False
    for role in roles:
        role.set("value", "Stopped")
    if not roles:
        if resource.find("meta_attributes") is None:
            resource.append(E.meta_attributes(id=f"{resource.get('id')}-meta_attributes"))
        pairs = resource.find("meta_attributes")
        pairs.append(
            E.nvpair(id=f"{pairs.get('id')}-target-role", name="target-role", value="Stopped")
        )
    return True


def _unmark(resource: Any) -> bool:
    roles = [role for role in resource.xpath(_ROLE) if role.get("value", "").lower() == "stopped"]
    for role in roles:
        role.getparent().remove(role)
    return bool(roles)


def _forget_failures(root: Any, vm: str) -> bool:
    """Do to the status in ``root`` what a cleanup does; return False if ``vm`` has not failed."""
    counts = root.xpath(_FAILURES, id=f"vm-{vm}")
    history = root.xpath("status//lrm_resource[@id=$id]", id=f"vm-{vm}") if counts else []
    for element in (*counts, *history):
        element.getparent().remove(element)
    return bool(counts)
