"""What long builds say while they go on, whichever process does the building."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager

from lab import cache, recipe

INTERVAL = 30.0  # seconds between two lines


class Builds:
    """The slow builds under way. Each is expected at the pace of the slowest one seen so far."""

    def __init__(self) -> None:
        self._began: dict[str, float] = {}
        self._pace = 1.0

    def lines(self, running: Collection[str], now: float) -> list[str]:
        """Return a line for each build that is ``running`` at ``now``, in seconds."""
        self._began = {name: self._began.get(name, now) for name in running}
        lines = []
        for name, began in self._began.items():
            title, usual = recipe.SLOW_BUILDS[name]
            pace = (now - began) / 60 / usual
            # A build's output does not tell how much is left, so an overdue one gets no estimate.
            outlook = f" of about {math.ceil(usual * self._pace)} min"
            if pace > self._pace:
                self._pace, outlook = pace, " so far; this machine is slower than expected"
            lines.append(f"    building {title}: {now - began:.0f} s{outlook}")
        return lines


@contextmanager
def shown(say: Callable[[str], None], interval: float = INTERVAL) -> Iterator[None]:
    """Tell for how long each build has been running, and how long it is expected to take."""
    done = threading.Event()

    def watch() -> None:
        builds, due = Builds(), time.monotonic() + interval
        while not done.wait(interval / 30):
            now = time.monotonic()
            lines = builds.lines([*filter(cache.is_being_made, recipe.SLOW_BUILDS)], now)
            if now >= due:
                due = now + interval
                for line in lines:
                    say(line)

    watcher = threading.Thread(target=watch, daemon=True)
    watcher.start()
    try:
        yield
    finally:
        done.set()
        watcher.join()
