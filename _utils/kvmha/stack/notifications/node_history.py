"""Reads this node's event history, including the events that earlier releases have stored."""

from __future__ import annotations

from pathlib import Path

from kvmha.stack.history.entry import CONVERTED, Entry
from kvmha.stack.history.query import Query
from kvmha.stack.history.store import Store
from kvmha.stack.notifications import outbox

MESSAGES = f"{outbox.FOLDER}/history"  # where earlier releases have kept their events


def read(query: Query, root: Path = outbox.ROOT) -> list[Entry]:
    """Return the entries that match ``query``, the oldest first."""
    logs = Store.of_host(root).by_log(query.since, query.words)
    return query.select(*logs, converted_events(root))


def converted_events(root: Path) -> list[Entry]:
    """Return the events that earlier releases stored in the folder ``MESSAGES``.

    The events are converted to history entries.
    """
    if not (messages := list(outbox.messages(root, MESSAGES))):
        return []
    from kvmha.upgrades.events import history_ids  # noqa: PLC0415 - ADR 80

    ids = history_ids((it.time, it.node, it.sentence) for it in messages)
    return [
        Entry(CONVERTED + name, it.time, it.node, it.kind, it.sentence)
        for name, it in zip(ids, messages, strict=True)
    ]
