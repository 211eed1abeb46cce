"""What long builds say while they go on, whichever process does the building."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from lab import cache, recipe

INTERVAL = 30.0  # seconds between two lines


@contextmanager
def shown(say: Callable[[str], None], interval: float = INTERVAL) -> Iterator[None]:
    """Tell for how long each build has been running, and how long it usually takes.

    Nothing is extrapolated: a build's output says little about how much of its work is done.
    """
    done = threading.Event()

    def watch() -> None:
        began: dict[str, float] = {}
        due = time.monotonic() + interval
        while not done.wait(interval / 30):
            now = time.monotonic()
            began = {
                name: began.get(name, now)
                for name in recipe.SLOW_BUILDS
                if cache.is_being_made(name)
            }
            if now < due:
                continue
            due = now + interval
            for name, since in began.items():
                title, minutes = recipe.SLOW_BUILDS[name]
                say(
                    f"    building {title}: {now - since:.0f} s of about {minutes} min on two cores"
                )

    watcher = threading.Thread(target=watch, daemon=True)
    watcher.start()
    try:
        yield
    finally:
        done.set()
        watcher.join()
