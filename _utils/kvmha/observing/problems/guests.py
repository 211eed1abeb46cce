"""Health of the guest inside a VM: whether it responds, and whether it was forced off.

A guest responds if it wrote to its serial console between two snapshots of the cluster's state, or
if Pacemaker's checks of its ``monitor`` pass. QEMU's CPU time proves nothing: it also grows with a
blank disk.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator

from kvmha.core.errors import Problem
from kvmha.core.names import vm_resource
from kvmha.core.plan import Change
from kvmha.core.printable import some
from kvmha.core.unknown import Unknown
from kvmha.core.values import utc
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import (
    BASIC,
    Aspect,
    Configuration,
    Crm,
    Host,
    Hypervisor,
    Restarts,
    Storage,
)
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.problems import pinned

ANSWERS, UNCHECKED, FAILS = "guest answers", "guest not checked", "guest check fails"
GUEST_CHECK_FAILED = "GUEST_CHECK_FAILED"
_FEW, _MANY = 3, 10  # VMs
# The facts that ``verdict`` needs from the nodes.
NEEDS = BASIC | {Aspect.CONFIGURATION, Aspect.STORAGE, Aspect.RESTARTS, Aspect.SERIAL}


def with_serial(spec: ClusterSpec) -> list[str]:
    """Return the VMs whose heartbeat is their serial output."""
    return [vm.name for vm in spec.vms if vm.heartbeat == "serial"]


def passes_monitor(snapshot: Snapshot, vm: str) -> bool:
    """Return True if Pacemaker checks the guest of ``vm``, and the last check passed.

    The result is False whenever a successful monitor operation proves nothing about the guest:

    * The VM is still starting. The start operation waits for the checks to pass.
    * The VM is in maintenance, which suspends the checks. Pacemaker shows it as unmanaged.
    * A host cannot reach its storage.
    * The check needs a virtual device that the VM gets only at its next start.
    """
    resource = snapshot.resource_of(vm)
    pending = (line for it in snapshot.each(Restarts).values() for line in it.pending.get(vm, ()))
    return (
        any(_is_monitored(snapshot.node(host), vm) for host in snapshot.active_on(resource))
        and vm not in _failures(snapshot)
        and not snapshot.transition(resource)
        and not any(resource in crm.troubles for crm in snapshot.each(Crm).values())
        and not any(storage.unreachable for storage in snapshot.each(Storage).values())
        and not any(Change.from_text(line).at.element in ("channel", "serial") for line in pending)
    )


def _failures(snapshot: Snapshot) -> dict[str, str]:
    """Return the reason for each VM that is left running although its check does not pass."""
    return {
        vm: reason
        for name, host in snapshot.each(Host).items()
        for vm, reason in host.failing_guests.items()
        if name in snapshot.hosts(vm)
    }


def failing(snapshot: Snapshot) -> Iterator[Problem]:
    """Yield the VMs that are left running although their checks do not pass."""
    for vm, reason in sorted(_failures(snapshot).items()):
        text = f"{vm} is left running ({reason})"
        hint = f"repair the cause, or run: salt-run kvmha.restart_vm {vm} confirm={vm}"
        yield Problem("", text, hint, GUEST_CHECK_FAILED, snapshot.resource_of(vm))


def _is_monitored(host: ObservedNode, vm: str) -> bool:
    doubts = filter(host.was_asked, (Aspect.STORAGE, Aspect.RESTARTS))
    return (
        not host.unknown(Aspect.CONFIGURATION, Aspect.HYPERVISOR, *doubts)
        and vm in host.require(Configuration).monitored
        and host.require(Hypervisor).domains.get(vm) == "running"
    )


def _has_written(before: Snapshot, now: Snapshot, vm: str) -> bool:
    last, beat = before.heartbeat(vm), now.heartbeat(vm)
    return last is not None and beat is not None and beat > last


def verdict(spec: ClusterSpec, before: Snapshot, now: Snapshot, vm: str) -> str:
    """Return the health of the guest of ``vm`` between two polls: ANSWERS, FAILS or UNCHECKED."""
    if vm in _failures(now):
        return FAILS
    wrote = vm in with_serial(spec) and _has_written(before, now, vm)
    return ANSWERS if wrote or passes_monitor(now, vm) else UNCHECKED


def summary(spec: ClusterSpec, before: Snapshot, now: Snapshot) -> list[str]:
    """Return a line for each VM, with its host and the health of its guest.

    In a large cluster, many VMs with the same host and state share one line that counts them.
    """
    places = now.places
    states = {
        vm: transition.text(vm).removeprefix(vm)
        if (transition := now.transition(now.resource_of(vm)))
        else f" runs on {', '.join(places[vm])}, {verdict(spec, before, now, vm)}"
        if vm in places
        else f" is {_inactive_state(now, vm)}"
        for vm in sorted({*places, *(vm.name for vm in spec.vms)})
    }
    counts = Counter(states.values() if len(states) > _MANY else ())
    alike = {text: count for text, count in sorted(counts.items()) if count > _FEW}
    named = [vm + text for vm, text in states.items() if text not in alike]
    return named + [f"each of {count} VMs{text}" for text, count in alike.items()]


def _inactive_state(snapshot: Snapshot, vm: str) -> str:
    if hosts := snapshot.unconfirmed(resource := snapshot.resource_of(vm)):
        return f"on {', '.join(hosts)}, by Pacemaker"
    if not snapshot.views and (reasons := snapshot.unknown(Aspect.HYPERVISOR)):
        return f"in an unknown state ({reasons[0]})"
    return "stopped on purpose" if snapshot.is_stopped(resource) else "not running"


def state(snapshot: Snapshot, vm: str, serial: str) -> str:
    """Return the state of ``vm`` for a table; ``serial`` describes its serial output, if any."""
    if transition := snapshot.transition(snapshot.resource_of(vm)):
        return transition.brief(snapshot.time)
    hosts = snapshot.hosts(vm)
    if not hosts and (unseen := snapshot.unconfirmed(resource := snapshot.resource_of(vm))):
        if any(map(snapshot.is_unclean, unseen)):
            return "unknown: its host awaits fencing"
        has_failed = any(
            "failed" in it.troubles.get(resource, ()) for it in snapshot.views.values()
        )
        return f"{'failed' if has_failed else 'running'}, by Pacemaker"
    if not hosts or hosts == snapshot.paused(vm):
        return "paused" if hosts else ""
    if vm in _failures(snapshot):
        return f"running, {FAILS}"
    return f"running, {ANSWERS if passes_monitor(snapshot, vm) else serial or UNCHECKED}"


def unchecked(spec: ClusterSpec, snapshot: Snapshot) -> Iterator[Problem]:
    """Yield one note that lists the running VMs without a guest health check."""
    blind = (vm.name for vm in spec.vms if vm.heartbeat != "serial" and not vm.monitor)
    if names := [name for name in blind if snapshot.hosts(name)]:
        hint = "set monitor, see docs/how-to/guest-monitoring.md"
        yield Problem("", f"{UNCHECKED}: {some(names, _MANY)}", hint, "GUEST_UNCHECKED")


def standing(spec: ClusterSpec, before: Snapshot, now: Snapshot) -> Iterator[Problem]:
    """Report guests with ``heartbeat: serial`` that wrote nothing between two polls."""
    waiting = pinned.waiting(spec, now)
    for vm in with_serial(spec):
        is_expected = not now.is_stopped(vm_resource(vm)) and not now.is_excused(vm_resource(vm))
        if is_expected and vm not in waiting and not _has_written(before, now, vm):
            beat, hosts = now.heartbeat(vm), now.hosts(vm) or now.unconfirmed(vm_resource(vm))
            text = (
                f"the heartbeat is not advancing (last value: {'none' if beat is None else beat})"
            )
            unread = _unread(before, hosts) if before.heartbeat(vm) is None else ""
            yield Problem(vm, _unread(now, hosts) or unread or text, code="NO_HEARTBEAT")


def _unread(snapshot: Snapshot, hosts: Iterable[str]) -> str:
    """Return why one of ``hosts`` could not read the serial heartbeats; empty if all could."""
    for node in map(snapshot.node, hosts):
        if isinstance(node.serial, Unknown):
            reason = node.serial.reason if node.answered else "no response"
            return f"the heartbeat cannot be read on {node.name}: {reason}"
    return ""


def power_cut(host: str, time: int) -> str:
    """Return the message that ``host`` forced a VM off at ``time``.

    The message has no subject: the caller puts the VM's name in front of it.
    """
    return f"did not shut down: its power was cut on {host} at {utc(time)}"
