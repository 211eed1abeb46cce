"""The guard of every Salt function whose help says "Changes nothing". See ADR 21.

During such a call, ``kvmha.core.files`` writes only scratch files, and the master asks its nodes
only to look. ``Upkeep`` lists the exceptions.

The guard catches mistakes, and is no sandbox. It does not check programs, because a wrong list of
harmless arguments would break the status of a real cluster. Threads inherit it only through
``at_once``.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from enum import Enum, auto

from kvmha.core.errors import Refused
from kvmha.core.immutable import immutable


class Upkeep(Enum):
    """The side effects that a read-only call may have."""

    RECORD = auto()  # the master notes the fencing or the drift that it has seen
    MODULES = auto()  # nodes fetch the master's version of kvmha
    PROBE = auto()  # a folder is made and removed, to see if that works
    SCAN = auto()  # the kernel looks for new LUNs
    OUTPUT = auto()  # the result goes to a file that the caller has named


@immutable
class Call:
    """A read-only call of ``function``. With ``has_document``, it replaces the pillar."""

    function: str
    is_remote: bool = False
    has_document: bool = False

    def permits(self, kind: Upkeep) -> bool:
        """Return False if the caller's own words would decide what ``kind`` changes."""
        if kind is Upkeep.RECORD:
            return not self.has_document
        if kind is Upkeep.OUTPUT:
            return not self.is_remote
        return not (self.is_remote and self.has_document)


_CALL: ContextVar[Call | None] = ContextVar("read_only", default=None)


def is_promised(docstring: str | None) -> bool:
    """Return True if ``docstring`` says that its function changes nothing."""
    return "Changes nothing" in " ".join((docstring or "").split())


def current() -> Call | None:
    """Return the read-only call that this thread works for, if any."""
    return _CALL.get()


@contextmanager
def during(call: Call | None) -> Iterator[None]:
    """Let the block work for ``call``. A new thread works for none."""
    before = _CALL.set(call)
    try:
        yield
    finally:
        _CALL.reset(before)


def refuse(change: str) -> None:
    """Raise Refused during a read-only call; ``change`` follows "must not" ("write /etc/hosts")."""
    if call := current():
        hint = "this is a bug in kvmha: report it"
        raise Refused(f"the read-only function {call.function} must not {change}", hint=hint)


def upkeep(kind: Upkeep, action: Callable[[], object]) -> None:
    """Run ``action`` without the guard; skip it if a read-only call does not permit ``kind``."""
    call = current()
    if call is None or call.permits(kind):
        with during(None):
            action()
