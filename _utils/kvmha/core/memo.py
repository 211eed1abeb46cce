"""Work that a plan of many VMs would repeat for each of them is done once.

What is read from the host is remembered only within ``one_look``, which changes nothing: so the
next plan, and every change, reads it anew. Callers must not modify what they get.
"""

from __future__ import annotations

import functools
import gc
from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, ParamSpec, TypeVar

P = ParamSpec("P")
R = TypeVar("R")
_SEEN: ContextVar[dict[Hashable, Any] | None] = ContextVar("seen", default=None)
_KEPT = 16
_NEW_OBJECTS = 500_000


class _Same:
    """A key for one object, whatever it contains. It keeps the object, and so its id, in use."""

    __slots__ = ("value",)

    def __init__(self, value: Any) -> None:
        self.value = value

    def __hash__(self) -> int:
        return id(self.value)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _Same) and other.value is self.value


def _key(value: Any) -> _Same | str:
    return value if isinstance(value, str) else _Same(value)


@contextmanager
def one_look() -> Iterator[None]:
    """Let ``once`` remember for as long as a block that changes nothing; not in its threads."""
    before = _SEEN.set({})
    try:
        yield
    finally:
        _SEEN.reset(before)


def once(key: Hashable, read: Callable[[], R]) -> R:
    """Return what ``read`` does; within ``one_look``, what it did the first time for ``key``."""
    seen = _SEEN.get()
    if seen is None:
        return read()
    if key not in seen:
        seen[key] = read()
    result: R = seen[key]
    return result


def once_per_look(function: Callable[P, R]) -> Callable[P, R]:
    """Call ``function`` by ``once``; arguments but texts must be the very same objects."""

    @functools.wraps(function)
    def call(*args: P.args, **kwargs: P.kwargs) -> R:
        given = (*args, *kwargs.values())  # kept with the result, so that their ids stay in use
        key = (function, *kwargs, *[it if isinstance(it, str) else id(it) for it in given])
        return once(key, lambda: (function(*args, **kwargs), given))[0]

    return call


def recent_per_look(function: Callable[P, R]) -> Callable[P, R]:
    """Within ``one_look``, remember the last two results: for large ones, such as XML trees."""

    @functools.wraps(function)
    def call(*args: P.args, **kwargs: P.kwargs) -> R:
        recent: Callable[..., R] = once(call, lambda: functools.lru_cache(maxsize=2)(function))
        return recent(*args, **kwargs)

    return call


def derived(function: Callable[P, R]) -> Callable[P, R]:
    """Remember the latest results of a pure function of frozen objects, such as a ClusterSpec."""

    @functools.lru_cache(maxsize=_KEPT)
    def result(*keys: _Same | str) -> R:
        args = (key if isinstance(key, str) else key.value for key in keys)
        return function(*args)  # type: ignore[call-arg, arg-type]

    @functools.wraps(function)
    def call(*args: P.args, **kwargs: P.kwargs) -> R:
        assert not kwargs
        return result(*map(_key, args))

    return call


@contextmanager
def seldom_collected() -> Iterator[None]:
    """Collect garbage less often in a short block: each time searches all of Salt's objects."""
    before = gc.get_threshold()[0]
    gc.set_threshold(_NEW_OBJECTS)
    try:
        yield
    finally:
        if before != _NEW_OBJECTS:  # otherwise another thread restores it
            gc.set_threshold(before)
