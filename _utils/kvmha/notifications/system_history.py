"""This node's history: reading it, and the watcher's care for it."""

from __future__ import annotations

import time
import zlib
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from kvmha.core.runner import Runner
from kvmha.history.entry import CONVERTED, Entry
from kvmha.history.query import Query
from kvmha.history.system_exchange import Exchange
from kvmha.history.system_recording import end_killed
from kvmha.history.system_store import Store
from kvmha.notifications import system_outbox as outbox

MESSAGES = f"{outbox.FOLDER}/history"  # where earlier releases have kept their events


def read(query: Query, root: Path = outbox.ROOT) -> list[Entry]:
    """Return the entries that match ``query``, the oldest first."""
    return query.select([*Store.of_host(root).entries(query.since), *_converted(root)])


class Keeper:
    """Exchanges the history with the other hosts, and keeps it within its size."""

    def __init__(self, runner: Runner, root: Path) -> None:
        self._root, self._store = root, Store.of_host(root)
        self._exchange = Exchange(runner, self._store)
        self._seen: object = None

    def step(self, asked: float) -> None:
        """Do that if the logs have grown, or the watcher has ``asked`` Pacemaker again."""
        seen, before = (asked, self._store.size()), self._seen
        if seen == before or not (settings := outbox.read_settings(self._root)):
            return
        self._seen = seen
        if asked:
            self._exchange.step(settings.node, time.monotonic())
        self._store.create()
        if converted := list(_converted(self._root)):
            Store(self._store.folder).add(*converted)  # never to the spare folder, in memory
            outbox.discard(self._root, MESSAGES)
        end_killed(self._store, self._root)
        self._store.trim()


def _converted(root: Path) -> Iterator[Entry]:
    """Each node has stored each event, some seconds apart. The copies get the same ID."""
    seen: Counter[int] = Counter()
    for it in outbox.messages(root, MESSAGES):
        key = zlib.crc32(ascii((it.time // 3600, it.node, it.sentence)).encode())
        seen[key] += 1
        yield Entry(f"{CONVERTED}{key:x}-{seen[key]}", it.time, it.node, it.kind, it.sentence)
