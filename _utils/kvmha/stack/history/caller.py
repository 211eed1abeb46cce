"""The user and the Salt job for which a node works at the moment."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from kvmha.core.immutable import immutable


@immutable
class Caller:
    """``user`` is as Salt names one: ``sudo_alice`` for root through sudo."""

    user: str = ""
    job: str = ""

    has_single_lines = True


SCHEDULE = Caller("schedule")
_CALLER: ContextVar[Caller | None] = ContextVar("caller", default=None)


def current() -> Caller:
    """Return the caller, whose fields are empty if there is none."""
    return _CALLER.get() or Caller()


@contextmanager
def serving(caller: Caller) -> Iterator[None]:
    """Let the block work for ``caller``."""
    before = _CALLER.set(caller)
    try:
        yield
    finally:
        _CALLER.reset(before)


def started_by(job: str, user: str) -> str:
    """Return ``job`` ("a backup on ha-host1") with its user, if that is known."""
    return f"{job}, started by {user}" if user else job
