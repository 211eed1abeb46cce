"""A node receives the end of the master's log of commands."""

from __future__ import annotations

from kvmha.calls.system_node_calls import Minion, lasts
from kvmha.history.system_exchange import take_from_master
from kvmha.history.system_store import Batch, Store


@lasts  # so the next command does not wait for it
def receive(here: Minion, batch: Batch) -> bool:
    """Add ``batch`` to this node's history; return False if it keeps none."""
    store = Store.of_host()
    if is_kept := store.folder.exists():
        take_from_master(here.runner, store, batch)
    return is_kept
