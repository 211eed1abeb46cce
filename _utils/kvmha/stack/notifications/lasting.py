"""The lasting problems that a look shows: of quorum, hosts, storage and VMs.

Pacemaker forgets a failure in order to try again, so the open problem keeps its reason.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from kvmha.stack.notifications.condition import Condition
from kvmha.stack.notifications.events import (
    BLACKOUT,
    FILESYSTEM_DAMAGED,
    HOST_DOWN,
    MAINTENANCE_MODE,
    QUORUM_LOST,
    STORAGE_FAILED,
    STORAGE_LOST,
    VM_FAILED,
    listed,
)
from kvmha.stack.notifications.look import Failure, Look
from kvmha.stack.notifications.tracking import Tracker
from kvmha.stack.storage.format_health import check_command

# In seconds:
_ONE_BY_ONE = 120.0  # without quorum, while the nodes leave or join
_STALL = 15.0  # a shorter one is the failover of a path
_REBOOT = 600.0  # for a fenced host to join again
_START = 120.0  # for a VM to start, or to fail in its start
_FORGOTTEN = 3600.0  # in maintenance-mode
_NEXT_LOOK = 1.0  # not 0, so that failures at the same time are gathered

_FAILED, _CANNOT_START = 1, 2  # severities


def quorum(look: Look, tracker: Tracker, node: str, *, had_quorum: bool) -> Iterator[Condition]:
    """Yield the problem of a partition. Its DC keeps it, since no other partition knows of it."""
    if look.quorate or (look.dc != node and not tracker.present(QUORUM_LOST)):
        return
    without = f" without {listed(look.absent)}" if look.absent else ""
    text = f"Quorum is {'lost' if had_quorum else 'not reached'} on {listed(look.online)}{without}."
    if len(look.online) == len(look.absent) == 1:
        other = look.absent[0]
        text += f" If {other} is switched off, run on {node}: kvmha continue-without {other}"
    after = 0.0 if had_quorum and look.unclean else _ONE_BY_ONE
    yield Condition(QUORUM_LOST, node, text, f"Host {node} has quorum again.", after, is_local=True)


def hosts(look: Look, tracker: Tracker, fenced: Sequence[str]) -> Iterator[Condition]:
    """Yield the hosts that were lost, and have not joined again."""
    lost = {*fenced, *look.unclean, *tracker.present(HOST_DOWN)}
    for host in lost.intersection(look.absent):
        text = f"Host {host} was lost, and has not come back."
        yield Condition(HOST_DOWN, host, text, f"Host {host} is back.", _REBOOT)


def maintenance_mode(look: Look) -> Iterator[Condition]:
    """Yield a forgotten ``maintenance-mode``; soon if a VM is down, as after a blackout."""
    if look.is_in_maintenance_mode:
        hint = "crm_attribute --delete --name maintenance-mode"
        text = f"The cluster is in maintenance-mode, and starts no VM. To end that: {hint}"
        is_urgent = any(not (vm.hosts or vm.is_stopped) for vm in look.vms.values())
        ended, after = "The maintenance-mode has ended.", _START if is_urgent else _FORGOTTEN
        yield Condition(MAINTENANCE_MODE, "cluster", text, ended, after, severity=int(is_urgent))


def lost_storage(look: Look) -> Iterator[Condition]:
    """Yield the unreachable storage. An affected DC may be fenced before it has sent that."""
    affected = {host for states in look.unreachable.values() for host in states}
    sender = next((host for host in (look.dc, *look.online) if host not in affected), "")
    for name, states in look.unreachable.items():
        text = f"Storage {name} is unreachable from {listed(states)}."
        ended = f"No host that is online reports {name} as unreachable any more."
        after = 0.0 if "lost" in states.values() else _STALL
        yield Condition(STORAGE_LOST, name, text, ended, after, sender=sender)


def damaged_filesystems(look: Look) -> Iterator[Condition]:
    """Yield the filesystems that have shut down without a disk error."""
    for name, affected in look.damaged.items():
        text = f"Filesystem {name} is damaged, and has shut down on {listed(affected)}."
        ended = f"No host reports {name} as damaged any more. Only a repair removes damage."
        yield Condition(FILESYSTEM_DAMAGED, name, f"{text} Run: {check_command(name)}", ended)


def failed_storage(look: Look, tracker: Tracker, new: Sequence[Failure]) -> Iterator[Condition]:
    """Yield the mounts, volumes and lock managers that have failed; those of clones by host."""
    found = _unfinished(look, tracker, STORAGE_FAILED)
    for failure in new:
        if not failure.is_vm:
            place = f"{failure.name}@{failure.host}"
            subject = place if look.storage[failure.name].is_clone else failure.name
            text = f"Storage {failure.name} has failed on {failure.host} ({failure.text})."
            _add(found, Condition(STORAGE_FAILED, subject, text, ""), failure)
    return (_timed(look, condition) for condition in found.values())


def vms(look: Look, tracker: Tracker, new: Sequence[Failure]) -> Iterator[Condition]:
    """Yield the VMs that have failed, or that should run and are down."""
    found = _unfinished(look, tracker, VM_FAILED)
    for failure in new:
        if failure.is_vm:
            text = f"A VM has failed: {failure.name} on {failure.host} ({failure.text})."
            _add(found, Condition(VM_FAILED, failure.name, text, ""), failure)
    if not _is_busy(look, tracker) and not _is_planned(look, tracker):
        for name in set(look.down) - found.keys():
            hint = f"For the reason: salt-run kvmha.explain {name}"
            text = f"VM {name} should run, but no host can take it. {hint}"
            if shortage := look.shortages.get(name):
                text = f"VM {name} waits for memory: {shortage}."
            found[name] = Condition(VM_FAILED, name, text, "")
    return (_timed(look, condition) for condition in found.values())


def ending(look: Look, condition: Condition) -> str:
    """Return the sentence for the end of ``condition``, which need not be a recovery."""
    kind, subject = condition.kind, condition.subject
    if kind == HOST_DOWN and subject not in (*look.online, *look.absent):
        return f"Host {subject} was removed from the cluster."
    if kind == BLACKOUT:
        running = [name for name, vm in look.vms.items() if vm.hosts]
        if look.is_in_maintenance_mode:
            return f"{condition.ended} It starts no VM while it is in maintenance-mode."
        if look.down:
            return f"{condition.ended} VMs running: {len(running)}. Down: {listed(look.down)}."
        return f"{condition.ended} All VMs that should run are running again."
    if kind in (VM_FAILED, STORAGE_FAILED):
        name = f"{'VM' if kind == VM_FAILED else 'Storage'} {subject.partition('@')[0]}"
        return f"{name} {_outcome(look, condition)}."
    return condition.ended


def _outcome(look: Look, condition: Condition) -> str:
    """Return why a resource is no longer missed; nothing while it is."""
    name, _, host = condition.subject.partition("@")
    resource = (look.vms if condition.kind == VM_FAILED else look.storage).get(name)
    if not resource:
        return "was removed from the cluster"
    if places := [place for place in resource.hosts if place == host or not host]:
        return f"runs again on {listed(places)}"
    if resource.is_stopped:
        return "was stopped on purpose, and is not tried again"
    if host and (host not in look.online or host in look.parked):
        return f"is not tried again on {host}, which is out of service"
    return ""


def _unfinished(look: Look, tracker: Tracker, kind: str) -> dict[str, Condition]:
    """Return the announced problems that go on, and the failures that are yet to be announced."""
    return {
        subject: entry.condition
        for subject, entry in tracker.present(kind).items()
        if (not _outcome(look, entry.condition) if entry.told else entry.condition.severity)
    }


def _add(found: dict[str, Condition], condition: Condition, failure: Failure) -> None:
    """The reason of a failed start says more than that of the failure which led to the start."""
    severity = _CANNOT_START if failure.action == "start" else _FAILED
    if severity >= found.get(condition.subject, condition).severity:
        found[condition.subject] = replace(condition, severity=severity)


def _timed(look: Look, condition: Condition) -> Condition:
    """Await the restart, so that a failure and its failed start are one message."""
    is_decided = condition.severity == _CANNOT_START or _outcome(look, condition)
    return replace(condition, after=_NEXT_LOOK if is_decided else _START)


def _is_busy(look: Look, tracker: Tracker) -> bool:
    """Tell whether a stopped VM may just wait for its turn. Retries do not count."""
    entries = (tracker.present(VM_FAILED) | tracker.present(STORAGE_FAILED)).items()
    failing = {name.partition("@")[0] for name, it in entries if it.condition.severity}
    changing = {name for name, it in {**look.vms, **look.storage}.items() if it.is_changing}
    return bool(look.unclean or changing - failing)


def _is_planned(look: Look, tracker: Tracker) -> bool:
    """Tell whether only planned work explains a stopped VM: it may need a host or another VM."""
    kinds = (BLACKOUT, STORAGE_LOST, STORAGE_FAILED, VM_FAILED)
    has_failures = any(it.told for kind in kinds for it in tracker.present(kind).values())
    has_plans = bool(look.parked) or any(it.is_stopped for it in look.vms.values())
    is_whole = {*look.absent} <= {*look.parked}
    return look.is_stopped or (has_plans and is_whole and not has_failures)
