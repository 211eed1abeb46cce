"""Values between typographic quotes, as word processors and web pages write them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.core.errors import Problem
from kvmha.model.schema import kinds

_QUOTE = "[\u2018-\u201f\u00ab\u00bb]"
_QUOTED = re.compile(f"{_QUOTE}.*{_QUOTE}")


def typographic_quotes(data: Any, place: str = "") -> Iterator[Problem]:
    """Yield a warning for each such value in ``data``: to YAML, the quotes are a part of it."""
    if isinstance(data, Mapping):
        for key, item in data.items():
            yield from typographic_quotes(item, f"{place}.{key}" if place else str(key))
    elif kinds.is_list(data):
        for index, item in enumerate(data):
            yield from typographic_quotes(item, f"{place}[{index}]")
    elif isinstance(data, str) and _QUOTED.fullmatch(data):
        message = "is in typographic quotes, which become a part of the value"
        yield Problem(place, message, 'replace them with straight ones (")', "TYPOGRAPHIC_QUOTES")
