"""Where VMs are in a snapshot, and what happened to them in a series of snapshots."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise

from kvmha.core.names import vm_resource
from kvmha.model.vms import Vm
from kvmha.observing.facts.aspects import Aspect, Crm, Hypervisor, Qemu
from kvmha.observing.facts.snapshot import Snapshot


def running(snapshot: Snapshot, vm: str) -> tuple[str, ...]:
    """Return the nodes on which libvirt reports ``vm`` as running. A paused VM does not run."""
    hosts = snapshot.each(Hypervisor)
    return tuple(name for name, host in hosts.items() if host.domains.get(vm) == "running")


def copies(snapshot: Snapshot, vm: str) -> tuple[str, ...]:
    """Return the nodes that have a QEMU of ``vm``, by their processes or by libvirt."""
    hosts = {name for name, qemu in snapshot.each(Qemu).items() if vm in qemu.processes}
    hosts |= {*running(snapshot, vm), *snapshot.paused(vm)}
    return tuple(node.name for node in snapshot.nodes if node.name in hosts)


def absence(snapshot: Snapshot, vm: str) -> str:
    """Return why ``vm`` does not run; empty if it does."""
    if running(snapshot, vm):
        return ""
    if paused := snapshot.paused(vm):
        return f"{vm} is paused on {', '.join(paused)}"
    return f"{vm} runs on no node that responds"


def interruptions(
    snapshots: Sequence[Snapshot], vm: Vm, *, migrates: bool = False, aborted: bool = False
) -> list[str]:
    """Return the evidence that ``vm`` was stopped or restarted after the first snapshot.

    Nodes respond one after the other, so a VM that ``migrates`` can be missed in one snapshot.
    The failure of a migration that was ``aborted`` on purpose is no evidence.
    """
    before = _failures(snapshots[0], vm)
    failures = {text for snapshot in snapshots[1:] for text in _failures(snapshot, vm)} - before
    failures = {text for text in failures if not (aborted and "migrate_to" in text)}
    evidence = [f"{vm.name} failed: {text}" for text in sorted(failures)]
    gone = [_is_gone(snapshot, vm.name) for snapshot in snapshots[1:]]
    if any(map(all, pairwise(gone)) if migrates else gone):
        evidence.append(f"{vm.name} was stopped")
    elif not migrates and _has_new_process(snapshots, vm):
        evidence.append(f"{vm.name} was restarted")
    return evidence


def unprotected(snapshot: Snapshot, vm: str, host: str) -> str:
    """Return how Pacemaker shows ``vm``, unless that is as started on ``host``, and managed."""
    resource = vm_resource(vm)
    views = [crm for crm in snapshot.each(Crm).values() if crm.running]
    for crm in views:
        if troubles := crm.troubles.get(resource):
            return f"Pacemaker shows {vm} as {', '.join(troubles)}"
        if (
            crm.resources.get(resource) != (host,)
            or resource in crm.transitions
            or snapshot.transition(resource)
        ):
            return f"Pacemaker does not show {vm} as started on {host}"
    return ""


def moves(snapshots: Sequence[Snapshot], vm: str, host: str) -> list[str]:
    """Return the nodes other than ``host`` on which ``vm`` ran after the first snapshot."""
    return sorted({node for snapshot in snapshots[1:] for node in running(snapshot, vm)} - {host})


def has_written(snapshots: Sequence[Snapshot], vm: str) -> bool:
    """Return True if the serial log of ``vm`` grew between two of ``snapshots``."""
    sizes = [size for snapshot in snapshots if (size := snapshot.heartbeat(vm)) is not None]
    return any(later > sooner for sooner, later in pairwise(sizes))


def _failures(snapshot: Snapshot, vm: Vm) -> set[str]:
    failed = (item for crm in snapshot.each(Crm).values() for item in crm.failed.items())
    return {text for text, resource in failed if resource == vm.resource}


def _is_gone(snapshot: Snapshot, vm: str) -> bool:
    return not snapshot.unknown(Aspect.QEMU) and not copies(snapshot, vm)


def _has_new_process(snapshots: Sequence[Snapshot], vm: Vm) -> bool:
    first = {host: qemu.pids.get(vm.name) for host, qemu in snapshots[0].each(Qemu).items()}
    return any(
        qemu.pids.get(vm.name, pid) != pid
        for snapshot in snapshots[1:]
        for host, qemu in snapshot.each(Qemu).items()
        if (pid := first.get(host)) is not None
    ) or any(later < sooner for sooner, later in pairwise(_cpu(snapshots, vm)))


def _cpu(snapshots: Sequence[Snapshot], vm: Vm) -> Iterator[int]:
    """Yield the CPU times of the VM's QEMU. A serial log tells nothing: it may be rotated."""
    if vm.heartbeat != "serial":
        yield from filter(None, (snapshot.heartbeat(vm.name) for snapshot in snapshots))
