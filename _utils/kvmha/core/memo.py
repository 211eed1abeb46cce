"""Two caches that ``functools`` lacks. Callers must not modify a cached result.

``cached_query`` is for functions that read from the host. It caches only inside a ``query_cache``
block, and such a block must not change the host. Code that runs after the block, to plan again or
to make a change, therefore reads fresh values. ``derived`` is for pure functions of objects that
cannot be hashed.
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


class _IdentityKey:
    """A key that compares by identity. It keeps its object alive, so that the ID is not reused."""

    __slots__ = ("value",)

    def __init__(self, value: Any) -> None:
        self.value = value

    def __hash__(self) -> int:
        return id(self.value)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _IdentityKey) and other.value is self.value


def _key(value: Any) -> _IdentityKey | str:
    return value if isinstance(value, str) else _IdentityKey(value)


@contextmanager
def query_cache() -> Iterator[None]:
    """Enable ``cached_query`` for this thread during a block that changes nothing on the host."""
    before = _SEEN.set({})
    try:
        yield
    finally:
        _SEEN.reset(before)


def cached_query(function: Callable[P, R]) -> Callable[P, R]:
    """Decorate ``function`` to cache its results, but only within a ``query_cache`` block.

    To find a cached result, string arguments are compared by value. An argument with the attribute
    ``cache_key`` is compared by that attribute, and any other argument by identity.
    """

    @functools.wraps(function)
    def call(*args: P.args, **kwargs: P.kwargs) -> R:
        if (seen := _SEEN.get()) is None:
            return function(*args, **kwargs)
        given = (*args, *kwargs.values())  # kept with the result, so that their ids stay in use
        keys = [it if isinstance(it, str) else getattr(it, "cache_key", id(it)) for it in given]
        if (key := (function, *kwargs, *keys)) not in seen:
            seen[key] = function(*args, **kwargs), given
        result: R = seen[key][0]
        return result

    return call


def derived(function: Callable[P, R]) -> Callable[P, R]:
    """Cache the latest results of a pure function of frozen objects, such as a ClusterSpec."""

    @functools.lru_cache(maxsize=_KEPT)
    def result(*keys: _IdentityKey | str) -> R:
        args = (key if isinstance(key, str) else key.value for key in keys)
        return function(*args)  # type: ignore[call-arg, arg-type]

    @functools.wraps(function)
    def call(*args: P.args, **kwargs: P.kwargs) -> R:
        assert not kwargs
        return result(*map(_key, args))

    return call


@contextmanager
def seldom_collected() -> Iterator[None]:
    """Run the garbage collector less often during a short ``with`` block.

    This saves time, because each collection scans all of Salt's objects.
    """
    before = gc.get_threshold()[0]
    gc.set_threshold(_NEW_OBJECTS)
    try:
        yield
    finally:
        if before != _NEW_OBJECTS:  # otherwise another thread restores it
            gc.set_threshold(before)
