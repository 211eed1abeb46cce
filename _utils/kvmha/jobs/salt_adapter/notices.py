"""Warnings about a whole command: a person sees them at once, a program gets them in the result."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from kvmha.core.salt_commands import as_typed


@dataclass
class Notices:
    """The warnings of one command. If they ``are_printed``, its result does not repeat them."""

    are_printed: bool
    lines: list[str] = field(default_factory=list)

    def added_to(self, answer: Any) -> Any:
        """Return a runner's ``answer`` with the lines under its key ``warnings``."""
        if self.are_printed or not self.lines or not isinstance(answer, dict):
            return answer
        return answer | {"warnings": [*self.lines, *answer.get("warnings", ())]}


_current: ContextVar[Notices | None] = ContextVar("notices", default=None)


@contextmanager
def collected(*, are_printed: bool) -> Iterator[Notices]:
    """Collect the warnings of the command that runs in the block."""
    token = _current.set(notices := Notices(are_printed))
    try:
        yield notices
    finally:
        _current.reset(token)


def tell(line: str) -> None:
    """Give the warning ``line``, once for each command."""
    notices = _current.get() or Notices(are_printed=True)
    if line not in notices.lines:
        notices.lines.append(line)
        if notices.are_printed:
            sys.stderr.write(f"warning: {as_typed(line)}\n")
