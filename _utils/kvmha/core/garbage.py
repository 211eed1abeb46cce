"""Python's garbage collector, which would search all of Salt's objects several times in a plan."""

from __future__ import annotations

import gc
from collections.abc import Iterator
from contextlib import contextmanager

_NEW_OBJECTS = 500_000


@contextmanager
def seldom_collected() -> Iterator[None]:
    """Collect less often during a short block that creates many objects."""
    before = gc.get_threshold()[0]
    gc.set_threshold(_NEW_OBJECTS)
    try:
        yield
    finally:
        if before != _NEW_OBJECTS:  # otherwise another thread restores it
            gc.set_threshold(before)
