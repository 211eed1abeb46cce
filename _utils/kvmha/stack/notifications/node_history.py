"""Reading this node's history, with the events that earlier releases have kept."""

from __future__ import annotations

import zlib
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from kvmha.stack.history.entry import CONVERTED, Entry
from kvmha.stack.history.query import Query
from kvmha.stack.history.store import Store
from kvmha.stack.notifications import outbox

MESSAGES = f"{outbox.FOLDER}/history"  # where earlier releases have kept their events


def read(query: Query, root: Path = outbox.ROOT) -> list[Entry]:
    """Return the entries that match ``query``, the oldest first."""
    return query.select([*Store.of_host(root).entries(query.since), *converted_events(root)])


def converted_events(root: Path) -> Iterator[Entry]:
    """Each node has stored each event, some seconds apart. The copies get the same ID."""
    seen: Counter[int] = Counter()
    for it in outbox.messages(root, MESSAGES):
        key = zlib.crc32(ascii((it.time // 3600, it.node, it.sentence)).encode())
        seen[key] += 1
        yield Entry(f"{CONVERTED}{key:x}-{seen[key]}", it.time, it.node, it.kind, it.sentence)
