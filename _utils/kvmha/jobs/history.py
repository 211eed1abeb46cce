"""A node receives the end of the master's log of commands."""

from __future__ import annotations

from kvmha.stack.history.exchange import take_from_master
from kvmha.stack.history.store import Batch, Store
from kvmha.stack.node_calls import Minion, lasts


@lasts  # so the next command does not wait for it
def receive(here: Minion, batch: Batch) -> bool:
    """Add ``batch`` to this node's history; return False if it keeps none."""
    store = Store.of_host()
    if is_kept := store.folder.exists():
        take_from_master(here.runner, store, batch)
    return is_kept
