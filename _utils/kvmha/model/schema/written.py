"""Formatting of model values in pillar notation, and descriptions of their types for the manual."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Mapping
from typing import Any

from kvmha.core import values
from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import Meta

# Text that YAML reads as text without quotes: words and paths, 5s and 2GiB, IPv4 addresses.
_PLAIN = re.compile(r"([A-Za-z/][A-Za-z0-9_./-]*|\d+[A-Za-z]+|\d+(\.\d+){3})\Z")
_YAML_KEYWORDS = {"true", "false", "yes", "no", "on", "off", "y", "n", "null"}


@immutable
class Kind:
    """A value type's display name, and the function that converts a value to pillar notation."""

    label: str
    write: Callable[[Any], Any] = lambda value: value


KINDS = {
    "text": Kind("text"),
    "name": Kind("name"),
    "word": Kind("text or number"),
    "integer": Kind("integer"),
    "hour": Kind("whole hour"),
    "boolean": Kind("true or false"),
    "duration": Kind("duration", values.duration),
    "size": Kind("size", values.size),
    "rate": Kind("size per second", values.size),
    "address": Kind("IP address"),
    "path": Kind("absolute path"),
    "device": Kind("device path"),
    "scalars": Kind("mapping of text, numbers and booleans", dict),
    "permission": Kind("level, or levels with lists of names"),
    "nvsets": Kind("mapping of names to values, or a list of sets with their rules"),
    "object": Kind("mapping"),
}


def written(value: Any, meta: Meta) -> Any:
    """Convert ``value`` from the model's representation back to pillar notation.

    A ``timedelta`` of five seconds becomes ``5s``; None stays None.
    """
    if value is None:
        return None
    write = KINDS[meta.kind].write
    return [write(item) for item in value] if meta.many else write(value)


def is_list(meta: Meta) -> bool:
    """Return True if the key must be a list in the pillar; nvsets may also be a single mapping."""
    return meta.many and meta.kind != "nvsets"


def limits(meta: Meta) -> str:
    """Describe a key's range, such as ``from 1 to 9``; empty if it has no limits."""
    low, high = (
        None if limit is None else written(limit, meta) for limit in (meta.minimum, meta.maximum)
    )
    if low is not None and high is not None:
        return f"from {low} to {high}"
    return f"at least {low}" if low is not None else f"at most {high}" if high is not None else ""


def yaml_line(value: Any) -> str:
    """Return ``value`` as YAML on one line."""
    if isinstance(value, Mapping):
        return "{" + ", ".join(f"{key}: {yaml_line(item)}" for key, item in value.items()) + "}"
    if isinstance(value, (list, tuple)):
        return "[" + ", ".join(map(yaml_line, value)) + "]"
    if isinstance(value, str) and _PLAIN.match(value) and value.lower() not in _YAML_KEYWORDS:
        return value
    return json.dumps(value, ensure_ascii=False)


def summary(cls: type) -> str:
    """Return the first paragraph of a model class's docstring, without the leading pillar key.

    ````nodes[]``: one KVM host.`` becomes ``One KVM host.``
    """
    sentence = _docstring(cls)[1]
    return sentence[:1].upper() + sentence[1:]


def place_of(cls: type) -> str:
    """Return the pillar key that a model class's docstring starts with, in Markdown; or empty."""
    return _docstring(cls)[0]


def _docstring(cls: type) -> tuple[str, str]:
    first = (cls.__doc__ or "").strip().partition("\n\n")[0]
    text = re.sub(r"\s+", " ", first).replace("``", "`")
    place = re.match(r"(`[^`]+`(?: and `[^`]+`)*): *", text)
    return (place.group(1), text[place.end() :]) if place else ("", text)
