"""Assigns IDs to the events of earlier releases, so that they can join the event history.

Those releases had no event history, and stored each event as a message in a file of its own.
"""

from __future__ import annotations

import zlib
from collections import Counter
from collections.abc import Iterable, Iterator


def history_ids(events: Iterable[tuple[float, str, str]]) -> Iterator[str]:
    """Yield an ID for each event, given as its time, host and text.

    Each node has stored its own copy of an event, some seconds apart. The copies get the same ID.
    """
    seen: Counter[int] = Counter()
    for time, host, text in events:
        key = zlib.crc32(ascii((time // 3600, host, text)).encode())
        seen[key] += 1
        yield f"{key:x}-{seen[key]}"
