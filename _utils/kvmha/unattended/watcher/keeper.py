"""Synchronises this node's event history with the other hosts and trims it, for the watcher."""

from __future__ import annotations

import time
from pathlib import Path

from kvmha.core.runner import Runner
from kvmha.stack.history.exchange import Exchange
from kvmha.stack.history.recording import end_killed
from kvmha.stack.history.store import Store
from kvmha.stack.notifications import outbox
from kvmha.stack.notifications.node_history import MESSAGES, converted_events


class Keeper:
    """Exchanges the event history with the other hosts, and keeps it within its size limit."""

    def __init__(self, runner: Runner, root: Path) -> None:
        self._root, self._store = root, Store.of_host(root)
        self._exchange = Exchange(runner, self._store)
        self._seen: object = None

    def step(self, asked: float) -> None:
        """Exchange the event history with the other hosts, and trim it.

        ``asked`` is the time of the watcher's last query to Pacemaker. Does nothing if neither that
        time nor the history's size has changed since the last call.
        """
        seen, before = (asked, self._store.size()), self._seen
        if seen == before or not (settings := outbox.read_settings(self._root)):
            return
        self._seen = seen
        if asked:
            self._exchange.step(settings.node, time.monotonic())
        self._store.create()
        if converted := converted_events(self._root):
            Store(self._store.folder).add(*converted)  # never to the spare folder, in memory
            outbox.discard(self._root, MESSAGES)
        end_killed(self._store, self._root)
        self._store.trim()
