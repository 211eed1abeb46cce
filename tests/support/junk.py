"""Junk anywhere in a document: what reads one has to name the mistake, and never to break."""

from __future__ import annotations

import copy
import functools
import operator
from collections.abc import Callable, Iterator
from typing import Any

from hypothesis import strategies as st

JUNK = st.one_of(
    st.none(),
    st.booleans(),
    st.integers(),
    st.floats(),
    st.text(max_size=8),
    st.just("**********"),
    st.lists(st.one_of(st.integers(), st.text(max_size=3)), max_size=2),
    st.dictionaries(st.text(max_size=4), st.integers(), max_size=2),
    st.lists(st.dictionaries(st.sampled_from(["name", "id", "x"]), st.integers()), max_size=2),
)


def spoil(
    draw: Callable[[st.SearchStrategy[Any]], Any], data: Any, junk: st.SearchStrategy[Any] = JUNK
) -> tuple[Any, Any]:
    """Put ``junk`` in the place of any value of ``data``; return what holds it now, and it."""
    *above, last = draw(st.sampled_from(list(_places(data))))
    holder = functools.reduce(operator.getitem, above, data)
    # A copy: the same list, put into itself by the next call, would have no end.
    holder[last] = copy.deepcopy(draw(junk))
    return holder, holder[last]


def _places(data: Any, path: tuple[Any, ...] = ()) -> Iterator[tuple[Any, ...]]:
    if isinstance(data, (dict, list)):
        for key in data if isinstance(data, dict) else range(len(data)):
            yield (*path, key)
            yield from _places(data[key], (*path, key))
