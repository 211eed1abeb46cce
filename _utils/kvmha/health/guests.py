"""What is known of the guest inside a VM: whether it answered, and whether it lost its power.

A guest has answered when it wrote to its serial line between two looks, or when Pacemaker's checks
of its ``monitor`` pass. QEMU's CPU time proves nothing: it also grows with a blank disk.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from kvmha.core.errors import Problem
from kvmha.core.plan import Change
from kvmha.core.values import utc
from kvmha.health.snapshot import ObservedNode, Snapshot
from kvmha.pacemaker.cib.marks import STOPPED
from kvmha.spec.cluster import ClusterSpec

ANSWERS, UNCHECKED = "guest answers", "guest not checked"


def with_serial(spec: ClusterSpec) -> list[str]:
    """Return the VMs whose heartbeat is their serial output."""
    return [vm.name for vm in spec.vms if vm.heartbeat == "serial"]


def passes_monitor(snapshot: Snapshot, vm: str) -> bool:
    """Return True if Pacemaker checks the guest of ``vm``, and the last check passed.

    A start ends only when the checks pass. Maintenance suspends them, and shows as unmanaged. A
    monitor also passes while storage stalls, or the device for its check comes at the next start.
    """
    resource = snapshot.resource_of(vm)
    hosts = map(snapshot.node, snapshot.active_on(resource))
    pending = (line for node in snapshot.nodes for line in node.pending.get(vm, ()))
    return (
        any(vm in host.monitored and host.domains.get(vm) == "running" for host in hosts)
        and not snapshot.transition(resource)
        and not any(resource in node.troubles or node.unreachable for node in snapshot.nodes)
        and not any(Change.from_text(line).at.element in ("channel", "serial") for line in pending)
    )


def _has_written(before: Snapshot, now: Snapshot, vm: str) -> bool:
    last, beat = before.heartbeat(vm), now.heartbeat(vm)
    return last is not None and beat is not None and beat > last


def verdict(spec: ClusterSpec, before: Snapshot, now: Snapshot, vm: str) -> str:
    """Return ANSWERS or UNCHECKED, by two looks."""
    wrote = vm in with_serial(spec) and _has_written(before, now, vm)
    return ANSWERS if wrote or passes_monitor(now, vm) else UNCHECKED


def summary(spec: ClusterSpec, before: Snapshot, now: Snapshot) -> list[str]:
    """Return a sentence for each VM: where it runs and if its guest answered, or that it is off."""
    places = now.places
    return [
        transition.text(vm)
        if (transition := now.transition(now.resource_of(vm)))
        else f"{vm} runs on {', '.join(places[vm])}, {verdict(spec, before, now, vm)}"
        if vm in places
        else f"{vm} is {_off(now, vm)}"
        for vm in sorted({*places, *(vm.name for vm in spec.vms)})
    ]


def _off(snapshot: Snapshot, vm: str) -> str:
    return "stopped on purpose" if snapshot.is_stopped(snapshot.resource_of(vm)) else "not running"


def stopped_by_pillar(spec: ClusterSpec, dc: ObservedNode) -> list[dict[str, str]]:
    """Return a mark like an operator's for each VM that is off and has ``stopped: true``."""
    return [
        {"code": STOPPED, "about": f"vm-{vm.name}", "text": f"the pillar keeps {vm.name} stopped"}
        for vm in spec.vms
        if vm.stopped and dc.resources.get(f"vm-{vm.name}") == ()
    ]


def state(snapshot: Snapshot, vm: str, serial: str) -> str:
    """Return the state of ``vm`` for a table; ``serial`` describes its serial output, if any."""
    if transition := snapshot.transition(snapshot.resource_of(vm)):
        return transition.brief(snapshot.time)
    hosts = snapshot.hosts(vm)
    if not hosts or hosts == snapshot.paused(vm):
        return "paused" if hosts else ""
    return f"running, {ANSWERS if passes_monitor(snapshot, vm) else serial or UNCHECKED}"


def unchecked(spec: ClusterSpec, snapshot: Snapshot) -> Iterator[Problem]:
    """Yield one note for the running VMs whose guest nothing checks."""
    blind = (vm.name for vm in spec.vms if vm.heartbeat != "serial" and not vm.monitor)
    if names := [name for name in blind if snapshot.hosts(name)]:
        hint = "set monitor or heartbeat: serial, see docs/how-to/guest-monitoring.md"
        yield Problem("", f"{UNCHECKED}: {', '.join(names)}", hint, "GUEST_UNCHECKED")


def standing(spec: ClusterSpec, before: Snapshot, now: Snapshot) -> Iterator[Problem]:
    """Yield the guests with ``heartbeat: serial`` that wrote nothing between two looks."""
    for vm in with_serial(spec):
        is_expected = not now.is_stopped(f"vm-{vm}") and not now.is_excused(f"vm-{vm}")
        if is_expected and not _has_written(before, now, vm):
            beat, hosts = now.heartbeat(vm), now.hosts(vm)
            text = (
                f"the heartbeat is not advancing (last value: {'none' if beat is None else beat})"
            )
            unread = _unread(before, hosts) if before.heartbeat(vm) is None else ""
            yield Problem(vm, _unread(now, hosts) or unread or text, code="NO_HEARTBEAT")


def _unread(snapshot: Snapshot, hosts: Iterable[str]) -> str:
    """Return why one of ``hosts`` could not read heartbeats; nothing if all could."""
    for node in map(snapshot.node, hosts):
        if reason := node.errors.get("heartbeats") if node.answered else "no response":
            return f"the heartbeat cannot be read on {node.name}: {reason}"
    return ""


def power_cut(host: str, time: int) -> str:
    """Return what to say after the name of a VM that ``host`` has forced off."""
    return f"did not shut down: its power was cut on {host} at {utc(time)}"
