"""The starts, stops, moves and single failures of VMs. They are recorded, and not sent."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from kvmha.stack.history.entry import MOVED, STARTED, STOPPED
from kvmha.stack.notifications.events import VM_FAILED, Event, Memory
from kvmha.stack.notifications.look import Look

_PROBE_SECONDS = 180.0  # after these, the probe has run, and has found nothing


def with_unseen(look: Look, memory: Memory) -> Look:
    """Return ``look`` with the VMs running that Pacemaker has only lost sight of.

    It lists a VM as stopped from a refresh until the next probe, and while the cluster services of
    its host are stopped under an unmanaged VM.
    """
    before, memory.unseen, hosts = memory.unseen, {}, {}
    for name, host in (memory.hosts or {}).items():
        vm = look.vms.get(name)
        if not (vm and host) or name in look.places or vm.is_changing:
            continue
        if host in (*look.unclean, *memory.away) or host in look.last_actions.get(name, ()):
            continue
        if host in look.online:
            memory.unseen[name] = before.get(name, look.time)
            if look.time < memory.unseen[name] + _PROBE_SECONDS:
                hosts[name] = host
        elif not vm.is_managed:
            hosts[name] = host
    return replace(
        look,
        places={**look.places, **{name: (host,) for name, host in hosts.items()}},
        vms={**look.vms, **{it: replace(look.vms[it], hosts=(hosts[it],)) for it in hosts}},
    )


def movements(look: Look, memory: Memory) -> list[Event]:
    """Return the changes since the last look with quorum, and remember this one."""
    if not (look.is_settled and look.quorate):
        return []
    events = [*_failures(look, memory)]
    is_first = memory.hosts is None
    before, memory.hosts = memory.hosts or {}, {}
    for name, vm in look.vms.items():
        old = before.get(name, "")
        if old in (*look.unclean, *memory.away):
            memory.causes[name] = f"after the loss of {old}"
        new = look.running.get(name, old if name in look.places or vm.is_changing else "")
        memory.hosts[name] = new
        is_back = name in look.running and name in memory.causes and new not in memory.away
        has_restarted = is_back and not _was_found(look, name, new)
        if (new != old or has_restarted) and not is_first:
            events.append(_change(look, name, old, new, memory.causes.get(name, "")))
        if is_back or vm.is_stopped:
            memory.causes.pop(name, None)
    for name in sorted(before.keys() - look.vms.keys()):
        memory.causes.pop(name, None)
        events.append(Event(STOPPED, f"VM {name} was removed from the cluster.", subjects=(name,)))
    return events


def _failures(look: Look, memory: Memory) -> Iterator[Event]:
    for it in sorted(look.failures, key=lambda it: it.time):
        if it.is_vm and memory.is_new(f"{it.action} of {it.name} on {it.host}", it.time):
            if not it.action.startswith("migrate"):  # the guest may have run on
                memory.causes[it.name] = "after its failure"
            text = f"A VM has failed: {it.name} on {it.host} ({it.text})."
            yield Event(VM_FAILED, text, subjects=(it.name,))


def _was_found(look: Look, name: str, host: str) -> bool:
    return look.last_actions.get(name, {}).get(host) == "probe"


def _change(look: Look, name: str, old: str, new: str, cause: str) -> Event:
    if not new:
        kind, text = STOPPED, f"has stopped on {old}"
    elif not old and _was_found(look, name, new):
        kind, text, cause = STARTED, f"was found running on {new}", ""
    elif cause or not old:
        kind, text = STARTED, f"has started on {new}"
    else:
        kind, text = MOVED, f"has moved from {old} to {new}"
    if not cause and not new and (look.vms[name].is_stopped or look.is_stopped):
        cause = "on request"
    elif not cause and old in (*look.parked, *look.leaving):
        cause = f"because {old} goes out of service"
    return Event(kind, f"VM {name} {text}{f', {cause}' if cause else ''}.", subjects=(name,))
