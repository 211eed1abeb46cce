"""Applies changes to the running VMs of this node, as far as they need no restart.

A guest may ignore a request, and a second run must still change nothing. So the running domain's
metadata records each refusal; that record migrates with the VM, and ends with it. Only
``live=True`` repeats a refused change, even if the cause has passed.
"""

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
from kvmha.stack.vms.libvirt.client import Domain, Libvirt

RELEASE_SECONDS = 30  # for a guest to release an unplugged device
WRITE_SECONDS = 120  # for the highstate of another node to write a VM's XML


def running(domains: Mapping[str, Domain], cluster: ClusterSpec) -> list[Vm]:
    """Return the VMs of the pillar that run among the ``domains`` of this host."""
    active = {item.name for item in domains.values() if item.active}
    return [vm for vm in cluster.vms if vm.name in active]


def compare(
    libvirt: Libvirt, cluster: ClusterSpec, vm: Vm, *, planned: bool, xml: str = ""
) -> Live:
    """Return the differences between the running ``vm`` and its stored domain XML.

    With ``planned``, compare with the XML that a deployment would write. ``xml`` is libvirt's live
    XML, if already read. Raises KvmhaError if the VM's filesystem does not respond.
    """
    desired = _desired(cluster, vm, planned=planned)
    if desired is None:
        return Live()
    return live(
        vm.name, domain_format.parse(xml or libvirt.xml(vm.name)), desired, exists=os.path.exists
    )


def compare_all(
    libvirt: Libvirt, cluster: ClusterSpec, vms: Sequence[Vm], *, planned: bool
) -> dict[str, Live]:
    """Compare each of the running ``vms`` with its domain XML, in one call of virsh."""
    texts = libvirt.xmls([vm.name for vm in vms])
    return {
        vm.name: compare(libvirt, cluster, vm, planned=planned, xml=texts[vm.name]) for vm in vms
    }


def plan(libvirt: Libvirt, cluster: ClusterSpec) -> Plan:
    """Plan the live changes that bring the running VMs of this node in line with the pillar."""
    return Plan.joined(_plan(vm, todo) for vm, todo in _planned(libvirt, cluster))


def apply(
    runner: Runner, libvirt: Libvirt, cluster: ClusterSpec, minion: str, expect: str | None
) -> Plan:
    """Make the live changes that ``plan`` lists; return those that were made or requested.

    A change that a VM refuses waits for its next start, and is not an error. Raises StalePlan
    unless ``expect`` is the plan's digest. Other errors are raised together, after all other VMs
    have been changed.
    """
    compared = list(_planned(libvirt, cluster))
    Plan.joined(_plan(vm, todo) for vm, todo in compared).refuse_stale(expect)
    planned = [(vm, todo) for vm, todo in compared if todo.steps]
    with suppress(TimedOut):
        missing = partial(_first_reason_to_wait, libvirt, cluster, planned)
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
    """Apply ``steps`` to the running domain ``name``; return the refused ones with the reason.

    A device is recorded as kvmha's before it is attached, so a killed run leaves no unowned device.
    """
    if plugged := [step for step in steps if step.verb == ATTACH]:
        libvirt.change(name, "metadata", xml=record(_running(libvirt, name), desired, plugged))
    refused = {step: reason for step in steps if (reason := _apply_step(libvirt, name, step))}
    done = [step for step in steps if step not in refused]
    libvirt.change(name, "metadata", xml=record(_running(libvirt, name), desired, done, refused))
    return refused


def _apply_step(libvirt: Libvirt, name: str, step: LiveChange) -> str:
    """Apply one live change; return the reason if it was refused, else an empty string."""
    try:
        libvirt.change(name, step.verb, *step.arguments, xml=step.xml)
    except CommandFailed as error:
        if error.returncode is None:  # no response: not a refusal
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
    vms, texts = running(libvirt.domains(), cluster), {}
    with suppress(KvmhaError):  # a VM has just stopped: query each one separately
        texts = libvirt.xmls([vm.name for vm in vms])
    for vm in vms:
        with suppress(KvmhaError):  # the plan for its files reports the error; go on with the rest
            todo = compare(libvirt, cluster, vm, planned=True, xml=texts.get(vm.name, ""))
            if not is_blocked(cluster.folder_of(vm)):
                yield vm, todo


def _plan(vm: Vm, todo: Live) -> Plan:
    lost = [step for step in todo.steps if step.verb == DETACH]
    impact = (f"{vm.name} keeps running, but loses {step.part}" for step in lost)
    return replace(todo.added_to(Plan(), vm.name), impact=tuple(impact))


def _first_reason_to_wait(
    libvirt: Libvirt, cluster: ClusterSpec, planned: Sequence[tuple[Vm, Live]]
) -> str:
    for vm, todo in planned:
        with suppress(KvmhaError):
            if reason := _reason_to_wait(
                cluster, vm, todo, compare(libvirt, cluster, vm, planned=False)
            ):
                return reason
    return ""


def _reason_to_wait(cluster: ClusterSpec, vm: Vm, todo: Live, written: Live) -> str:
    """Return why the live changes to ``vm`` must wait, or an empty string if they need not.

    The stored XML must be updated first, because after a failover the VM has only what is in there.
    Volumes to attach must be active on this node.
    """
    if written.changes != todo.changes:
        return f"{xml_path(cluster, vm)} is not updated yet"
    plugged = {step.change.new for step in todo.steps if step.verb == ATTACH}
    volumes = plugged & {f"/dev/{disk.volume}" for disk in vm.disks if disk.volume}
    return next((f"{path} is not active here" for path in volumes if not Path(path).exists()), "")


def _apply(libvirt: Libvirt, cluster: ClusterSpec, vm: Vm, todo: Live, minion: str) -> Plan:
    with vm_disks.alone(cluster, vm):
        desired = _desired(cluster, vm, planned=False)
        written = compare(libvirt, cluster, vm, planned=False)
        if reason := _reason_to_wait(cluster, vm, todo, written):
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
