"""The history of the cluster, from those of its nodes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from kvmha.notifications.format_message import Message


def merged(histories: Mapping[str, Sequence[Message]]) -> list[Message]:
    """Return each event once, oldest first.

    Every node records an event, with the name of the node that was to send it. That node's own
    record counts; if it does not respond, those of the node that has most of its events.
    """
    events: list[Message] = []
    for sender in {it.node for history in histories.values() for it in history}:
        copies = {
            node: [it for it in history if it.node == sender] for node, history in histories.items()
        }
        events += copies.get(sender, max(copies.values(), key=len))
    return sorted(events, key=lambda it: it.time)
