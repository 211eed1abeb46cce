"""Numbers and typographic quotes in a pillar file that are not read as they were meant.

Only the file can tell: Salt hands over ``1.10`` as ``1.1``.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema import kinds
from kvmha.model.schema.fields import Meta
from kvmha.model.schema.places import field_at
from kvmha.stack.pillar.format_file import KEY, Finding, nodes, position

_QUOTES = "put it in quotes"
# Spellings that are lost: how the number is read, and the way out.
_LOST = {
    re.compile(r".*:"): ("as a base-60 number", _QUOTES),
    re.compile(r"[-+]?0[\d_]"): ("without its leading zero", "remove the zero, or use quotes"),
    re.compile(r".*\.\d*0\Z"): ("without its trailing zero", "remove the zero, or use quotes"),
    re.compile(r".*_"): ("without its underscores", "remove them, or use quotes"),
}
_DECIMAL = re.compile(r"-?(0|[1-9]\d*)(\.\d*[1-9])?")
_MERGED = re.compile(r"\.<<(\[\d+\])?")
_QUOTE = "[\u2018-\u201f\u00ab\u00bb]"
_QUOTED = re.compile(f"{_QUOTE}.*{_QUOTE}")


def reread(root: Any) -> tuple[list[Finding], list[Finding]]:
    """Return errors for texts that lose their spelling, and warnings for other values."""
    errors: list[Finding] = []
    warnings: list[Finding] = []
    ours = [(key.value, value) for key, value in root.value if key.id == "scalar"]
    ours = [(top, value) for top, value in ours if top.startswith(KEY)]
    for node, path in (found for top, value in ours for found in nodes(value, top)):
        if node.id == "scalar" and (problem := _problem(node, path)):
            listed = errors if problem.code == kinds.UNQUOTED else warnings
            listed.append(Finding(*position(node), problem))
    return errors, warnings


def _problem(node: Any, path: str) -> Problem | None:
    is_number = node.tag.endswith((":int", ":float"))
    is_respelled = is_number and not _is_kept(node.value)
    if not is_respelled and (is_number or not kinds.THOUSANDS.match(node.value)):
        return None
    place = _MERGED.sub("", path).removeprefix(f"{KEY}.")
    meta = field_at(place, ClusterSpec)
    if not is_number:
        if meta is None or meta.kind not in ("size", "rate", "duration"):
            return None
        hint = "remove the point if it separates thousands, or use a smaller unit"
        return Problem(place, "is read with a decimal point", hint, "REREAD")
    if meta and meta.kind == "hour":
        return None
    if meta and _is_text(meta):
        message = "is read as a number, and loses its spelling"
        return Problem(place, message, _QUOTES, kinds.UNQUOTED)
    lost = (words for pattern, words in _LOST.items() if pattern.match(node.value))
    return next((Problem(place, f"is read {how}", hint, "REREAD") for how, hint in lost), None)


def _is_kept(number: str) -> bool:
    """Tell whether ``number`` is written as it was once it has been read."""
    return bool(_DECIMAL.fullmatch(number)) and ("." not in number or str(float(number)) == number)


def _is_text(meta: Meta) -> bool:
    """Tell whether a field takes numbers, too, and no program reads it as one."""
    is_free = meta.xml.endswith(("#", "@description"))
    return meta.kind == "word" and is_free and isinstance(meta.example, str)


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
