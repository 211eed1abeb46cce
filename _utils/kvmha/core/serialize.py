"""Frozen dataclasses as plain data and back: for files, returns and the event bus."""

from __future__ import annotations

import dataclasses
import functools
import json
import types
import typing
from collections.abc import Mapping
from typing import Any, TypeVar

T = TypeVar("T")
_SCALARS: dict[Any, tuple[type, ...]] = {
    str: (str,),
    int: (int, float),
    float: (int, float),
    bool: (bool,),
}


def to_dict(value: Any) -> Any:
    """Return ``value`` as dicts, lists and scalars: what JSON can hold."""
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return {
            field.name: to_dict(getattr(value, field.name)) for field in dataclasses.fields(value)
        }
    if isinstance(value, Mapping):
        return {key: to_dict(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [to_dict(item) for item in value]
    return value


def from_json(text: str | None) -> dict[str, Any]:
    """Return the mapping in a file that the next run writes anew; an empty one for anything else.

    So a damaged file of that kind keeps no run from mending it.
    """
    try:
        data = json.loads(text or "{}")
    except ValueError:
        return {}
    return data if isinstance(data, dict) else {}


def from_dict(cls: type[T], data: Any, **parsed: Any) -> T:
    """Return ``data``, from ``to_dict``, as a ``cls``; keys it does not know are left out.

    ``parsed`` are fields that the caller has read itself. Raises TypeError when a key without a
    default is missing, and for a value of another type.
    """
    hints = _hints(typing.cast(Any, cls))
    known = hints.keys() - parsed.keys()
    return cls(
        **{key: load(hints[key], item) for key, item in data.items() if key in known}, **parsed
    )


@functools.cache
def _hints(cls: Any) -> dict[str, Any]:
    hints = typing.get_type_hints(cls)
    return {field.name: hints[field.name] for field in dataclasses.fields(cls)}


def load(hint: Any, value: Any) -> Any:
    """Return plain data as the type ``hint``; raise TypeError if it has another."""
    origin, args = typing.get_origin(hint), typing.get_args(hint)
    if origin in (typing.Union, types.UnionType):
        return None if value is None else load(args[0], value)
    if origin is tuple and isinstance(value, (str, Mapping)):
        raise TypeError(f"{value!r} is not a list")
    if origin is tuple and args[-1] is Ellipsis:
        return tuple(load(args[0], item) for item in value)
    if origin is tuple:
        return tuple(load(item_hint, item) for item_hint, item in zip(args, value, strict=True))
    if origin is Mapping or origin is dict or hint is Mapping:
        return {key: load(args[1], item) for key, item in value.items()} if args else dict(value)
    if isinstance(hint, type) and dataclasses.is_dataclass(hint):
        return from_dict(hint, value)
    if hint in _SCALARS and not isinstance(value, _SCALARS[hint]):
        raise TypeError(f"{value!r} is not of type {hint.__name__}")
    return value
