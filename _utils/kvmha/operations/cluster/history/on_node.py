"""A node's copy of the history."""

from __future__ import annotations

import time

from kvmha.core.immutable import immutable
from kvmha.stack.history.entry import Entry
from kvmha.stack.history.query import Query
from kvmha.stack.node_calls import Minion, looks
from kvmha.stack.notifications import node_history


@immutable
class Copy:
    """The ``entries`` of a node, whose clock shows ``now``."""

    now: float
    entries: tuple[Entry, ...]


@looks
def read(_here: Minion, query: Query, most: int) -> Copy:
    """Return the last ``most`` entries that match ``query``."""
    return Copy(time.time(), tuple(node_history.read(query)[-most:]))
