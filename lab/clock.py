"""A stand-in for NTP: a node's clock follows when this machine's clock jumps.

A node reads the time of day only at its boot. After this machine was suspended, it would be behind
the master, and behind each node that boots later.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import suppress

from lab import shell
from lab.errors import LabError

_JUMP = 2.0  # seconds


class Clock:
    """The clock of the node that ``ssh`` reaches. ``wall`` is this machine's time of day."""

    def __init__(self, ssh: list[str], wall: Callable[[], float] = time.time) -> None:
        self._ssh, self._wall = ssh, wall
        self._followed = self._offset()

    def follow(self) -> None:
        """Set the node's clock after a jump. A node that is off or frozen is tried again."""
        if abs((offset := self._offset()) - self._followed) > _JUMP:
            with suppress(LabError):
                self._run("true")  # a new connection takes seconds
                self._run(f"date -s @{self._wall():.3f}")
                self._followed = offset

    def keep_following(self) -> None:
        """Do that for ever."""
        while True:
            time.sleep(1)
            self.follow()

    def _offset(self) -> float:
        return self._wall() - time.monotonic()

    def _run(self, command: str) -> None:
        shell.execute([*self._ssh, command], command, timeout=30, check=True)
