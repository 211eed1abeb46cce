"""What the other nodes know about a host that is not a member."""

from __future__ import annotations

from kvmha.observing.facts.aspects import Crm, Host
from kvmha.observing.facts.snapshot import Snapshot


def is_down(snapshot: Snapshot, name: str) -> bool:
    """Return True if a partition with quorum has ``name`` offline, and nobody is fencing it."""
    is_open = any(
        name in view.online or {"unclean", "pending"} & set(view.flags.get(name, ()))
        for view in snapshot.each(Crm).values()
    )
    return (
        any(node.is_quorate and node.require(Crm).dc for node in snapshot.trusted)
        and not (is_open or snapshot.is_member(name))
        and _fencing(snapshot, name) <= {"success", "failed"}
    )


def is_fenced(snapshot: Snapshot, name: str) -> bool:
    """Return True if ``name`` is down, and was fenced."""
    return is_down(snapshot, name) and "success" in _fencing(snapshot, name)


def dead(snapshot: Snapshot) -> list[str]:
    """Return the hosts that are down and silent; one in maintenance only if it was fenced."""
    names = (node.name for node in snapshot.nodes if not node.answered)
    return [it for it in names if (is_fenced if snapshot.reason_of(it) else is_down)(snapshot, it)]


def needs_start_delay(snapshot: Snapshot, name: str) -> bool:
    """Return True unless it is certain that nobody is fencing ``name``.

    A host with masked services cannot have joined since the others saw it down, and if all are
    masked, no fencer runs.
    """
    held = {node for node, host in snapshot.each(Host).items() if host.held}
    is_stopped = all(node.name in held for node in snapshot.nodes)
    return not (name in held and (is_stopped or is_down(snapshot, name)))


def _fencing(snapshot: Snapshot, name: str) -> set[str]:
    """Return the status of each attempt to fence ``name``."""
    events = (event for view in snapshot.each(Crm).values() for event in view.fencing_history)
    return {event.get("status", "") for event in events if event.get("target") == name}
