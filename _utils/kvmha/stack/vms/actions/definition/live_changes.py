"""Changing the VMs that run on this node, as far as that needs no restart."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from kvmha.core.errors import CommandFailed, KvmhaError, TimedOut
from kvmha.core.plan import DEPLOY, Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.vms import Vm
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions.definition import vlans
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.domain.live import ATTACH, DETACH, SET_VCPUS, Live, LiveChange, live, record
from kvmha.stack.vms.files import places, vm_disks
from kvmha.stack.vms.files.tasks.lock import is_blocked
from kvmha.stack.vms.libvirt.client import Libvirt

RELEASE_SECONDS = 30  # for a guest to give up a device
WRITE_SECONDS = 120  # for the highstate of another node to write a VM's XML


def running(libvirt: Libvirt, cluster: ClusterSpec) -> list[Vm]:
    """Return the VMs of the pillar that run here."""
    active = {item.name for item in libvirt.domains().values() if item.active}
    return [vm for vm in cluster.vms if vm.name in active]


def compare(
    libvirt: Libvirt, cluster: ClusterSpec, vm: Vm, *, planned: bool, xml: str = ""
) -> Live:
    """Return how the running ``vm`` differs from its XML; ``planned``: as a deployment writes it.

    ``xml`` is libvirt's, if already read. Raises KvmhaError where its filesystem does not answer.
    """
    desired = _desired(cluster, vm, planned=planned)
    if desired is None:
        return Live()
    return live(
        vm.name, domain_format.parse(xml or libvirt.xml(vm.name)), desired, exists=os.path.exists
    )


def compare_all(libvirt: Libvirt, cluster: ClusterSpec, *, planned: bool) -> dict[str, Live]:
    """Do the same for each VM that runs here, with two programs in all."""
    vms = running(libvirt, cluster)
    texts = libvirt.xmls([vm.name for vm in vms])
    return {
        vm.name: compare(libvirt, cluster, vm, planned=planned, xml=texts[vm.name]) for vm in vms
    }


def plan(libvirt: Libvirt, cluster: ClusterSpec) -> Plan:
    """Return what the VMs that run here take at once, when their XML is as the pillar says."""
    return Plan.joined(_plan(vm, todo) for vm, todo in _planned(libvirt, cluster))


def apply(
    runner: Runner, libvirt: Libvirt, cluster: ClusterSpec, minion: str, expect: str | None
) -> Plan:
    """Do what ``plan`` says. What a VM refuses waits for its next start, and is no error.

    Raises StalePlan unless ``expect`` is the plan's digest. Other errors are raised together, once
    all other VMs are changed.
    """
    compared = list(_planned(libvirt, cluster))
    Plan.joined(_plan(vm, todo) for vm, todo in compared).refuse_stale(expect)
    planned = [(vm, todo) for vm, todo in compared if todo.steps]
    with suppress(TimedOut):
        missing = partial(_first_missing, libvirt, cluster, planned)
        eventually(missing, timeout=WRITE_SECONDS, interval=2)
    done, errors = [], []
    for vm, todo in planned:
        try:
            vlans.require(runner, cluster, vm, minion)
            done.append(_apply(libvirt, cluster, vm, todo, minion))
        except KvmhaError as error:
            errors.append(f"cannot change the running VM {vm.name}: {error}")
    if errors:
        changed = [f"done: {change.text()}" for change in Plan.joined(done).changes]
        raise KvmhaError("\n".join([*errors, *changed]))
    return Plan.joined(done)


def carry_out(
    libvirt: Libvirt, name: str, desired: domain_format.Element, steps: Sequence[LiveChange]
) -> dict[LiveChange, str]:
    """Take ``steps`` in the running domain ``name``; return those that it refused, with the reason.

    A device is recorded before it is plugged, so that a killed run leaves none that is not ours.
    """
    if plugged := [step for step in steps if step.verb == ATTACH]:
        libvirt.change(name, "metadata", xml=record(_running(libvirt, name), desired, plugged))
    refused = {step: reason for step in steps if (reason := _take(libvirt, name, step))}
    done = [step for step in steps if step not in refused]
    libvirt.change(name, "metadata", xml=record(_running(libvirt, name), desired, done, refused))
    return refused


def _take(libvirt: Libvirt, name: str, step: LiveChange) -> str:
    """Return why ``step`` was refused; nothing if it is done.

    libvirt waits only 5 s for a guest. Then it reports success for a device, and fails for a vCPU.
    """
    try:
        libvirt.change(name, step.verb, *step.arguments, xml=step.xml)
    except CommandFailed as error:
        if error.returncode is None:  # no answer is no refusal
            raise
        return "" if step.verb == SET_VCPUS and _is_released(libvirt, name, step) else error.output
    if step.verb == DETACH and not _is_released(libvirt, name, step):
        return f"the guest did not release the device within {RELEASE_SECONDS} s"
    return ""


def _is_released(libvirt: Libvirt, name: str, step: LiveChange) -> bool:
    def kept() -> str:
        root = _running(libvirt, name)
        has_count = root.xpath("string(vcpu/@current)") == step.change.new
        is_gone = step.part not in domain_format.devices_by_name(root)
        return "" if (is_gone if step.verb == DETACH else has_count) else step.part

    with suppress(TimedOut):
        eventually(kept, timeout=RELEASE_SECONDS, interval=1)
        return True
    return False


def _planned(libvirt: Libvirt, cluster: ClusterSpec) -> Iterator[tuple[Vm, Live]]:
    vms, texts = running(libvirt, cluster), {}
    with suppress(KvmhaError):  # one has just stopped: ask for each
        texts = libvirt.xmls([vm.name for vm in vms])
    for vm in vms:
        with suppress(KvmhaError):  # the plan of its files tells why; it holds up no other VM
            todo = compare(libvirt, cluster, vm, planned=True, xml=texts.get(vm.name, ""))
            if not is_blocked(cluster.folder_of(vm)):
                yield vm, todo


def _plan(vm: Vm, todo: Live) -> Plan:
    lost = [step for step in todo.steps if step.verb == DETACH]
    impact = (f"{vm.name} keeps running, but loses {step.part}" for step in lost)
    return replace(todo.added_to(Plan(), vm.name), impact=tuple(impact))


def _first_missing(
    libvirt: Libvirt, cluster: ClusterSpec, planned: Sequence[tuple[Vm, Live]]
) -> str:
    for vm, todo in planned:
        with suppress(KvmhaError):
            if reason := _missing(cluster, vm, todo, compare(libvirt, cluster, vm, planned=False)):
                return reason
    return ""


def _missing(cluster: ClusterSpec, vm: Vm, todo: Live, written: Live) -> str:
    """Return what has to come first: after a failover, the VM has only what its XML says."""
    if written.changes != todo.changes:
        return f"{xml_path(cluster, vm)} is not updated yet"
    plugged = {step.change.new for step in todo.steps if step.verb == ATTACH}
    volumes = plugged & {f"/dev/{disk.volume}" for disk in vm.disks if disk.volume}
    return next((f"{path} is not active here" for path in volumes if not Path(path).exists()), "")


def _apply(libvirt: Libvirt, cluster: ClusterSpec, vm: Vm, todo: Live, minion: str) -> Plan:
    with vm_disks.alone(cluster, vm):
        desired = _desired(cluster, vm, planned=False)
        written = compare(libvirt, cluster, vm, planned=False)
        if reason := _missing(cluster, vm, todo, written):
            raise KvmhaError(reason, hint=DEPLOY)
        refused = carry_out(libvirt, vm.name, desired, written.steps)
    if not refused:
        return _plan(vm, written)
    again = f"salt {minion} libvirt_domain.apply vm={vm.name} live=True"
    return Plan(
        tuple(_outcome(step, refused) for step in written.steps),
        pending=(vm.name,),
        advice=tuple(
            f"{vm.name}: the change of {step.part} waits for the next start: {reason} "
            f"(hint: to try again: {again})"
            for step, reason in refused.items()
        ),
    )


def _outcome(step: LiveChange, refused: Mapping[LiveChange, str]) -> Change:
    if step not in refused:
        return step.change
    return Change(Action.RUN, step.change.address, None, "requested, but not applied")


def _desired(cluster: ClusterSpec, vm: Vm, *, planned: bool) -> domain_format.Element | None:
    if filesystem := cluster.filesystem_of(vm):
        answers.before_reading(cluster, filesystem)
    text = places.read_xml(xml_path(cluster, vm))
    if text is not None and planned:
        placed = places.as_placed(cluster, vm)
        text = domain.desired_xml(cluster, placed, domain.Observed(xml=text)) or text
    return None if text is None else domain.parse_stored(cluster, vm, text)


def _running(libvirt: Libvirt, name: str) -> domain_format.Element:
    return domain_format.parse(libvirt.xml(name))
