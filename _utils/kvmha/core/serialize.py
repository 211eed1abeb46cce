"""Frozen dataclasses as plain data and back: for files, returns and the event bus."""

from __future__ import annotations

import dataclasses
import functools
import types
import typing
from collections.abc import Mapping, Sequence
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


def from_dict(cls: type[T], data: Any, **parsed: Any) -> T:
    """Return ``data``, from ``to_dict``, as a ``cls``; keys it does not know are left out.

    ``parsed`` are fields that the caller has read itself. Raises TypeError when a key without a
    default is missing, and for a value of another type.
    """
    hints = _hints(typing.cast(Any, cls))
    known = hints.keys() - parsed.keys()
    values = {key: load(hints[key], item) for key, item in data.items() if key in known} | parsed
    if missing := _required(typing.cast(Any, cls)) - values.keys():
        raise TypeError(f"missing keys: {', '.join(sorted(missing))}")
    return cls(**values)


@functools.cache
def _required(cls: Any) -> frozenset[str]:
    return frozenset(
        field.name
        for field in dataclasses.fields(cls)
        if field.init and field.default is field.default_factory is dataclasses.MISSING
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
    if origin in (tuple, Sequence) and isinstance(value, (str, Mapping)):
        raise TypeError(f"{value!r} is not a list")
    if origin is Sequence or (origin is tuple and args[-1] is Ellipsis):
        return (tuple if origin is tuple else list)(load(args[0], item) for item in value)
    if origin is tuple:
        return tuple(load(item_hint, item) for item_hint, item in zip(args, value, strict=True))
    if origin is Mapping or origin is dict or hint is Mapping:
        return {key: load(args[1], item) for key, item in value.items()} if args else dict(value)
    if isinstance(hint, type) and dataclasses.is_dataclass(hint):
        return from_dict(hint, value)
    if hint in _SCALARS and not isinstance(value, _SCALARS[hint]):
        raise TypeError(f"{value!r} is not of type {hint.__name__}")
    return value
