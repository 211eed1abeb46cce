"""The cost of a call, in seconds and in programs that were started."""

from __future__ import annotations

import time
from collections.abc import Callable

from kvmha.core.immutable import immutable
from kvmha.core.printable import counted

_started = 0


def program_started() -> None:
    """Add one to this process's count of started programs. ``Runner`` calls this."""
    global _started  # noqa: PLW0603 - the count is this process's own
    _started += 1


@immutable
class Cost:
    """The elapsed time of a call, and the number of programs that it started."""

    seconds: float = 0.0
    programs: int = 0

    def __add__(self, other: Cost) -> Cost:
        return Cost(round(self.seconds + other.seconds, 3), self.programs + other.programs)

    def text(self) -> str:
        """Format the cost for display: ``0.12 s, 4 programs``."""
        programs = f", {counted(self.programs, 'program')}" if self.programs else ""
        return f"{self.seconds:.2f} s{programs}"


def meter() -> Callable[[], Cost]:
    """Return a function that measures the cost since this call."""
    began, before = time.monotonic(), _started
    return lambda: Cost(round(time.monotonic() - began, 3), _started - before)
