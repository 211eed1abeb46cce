"""Conversion of frozen dataclasses to plain data and back, for files, job returns and events."""

from __future__ import annotations

import dataclasses
import types
import typing
from collections.abc import Callable, Collection, Mapping, Sequence
from datetime import timedelta
from enum import Enum, EnumMeta
from functools import cache, partial
from typing import Any, TypeVar

from kvmha.core import printable
from kvmha.core.unknown import Unknown

T = TypeVar("T")
_Loader = Callable[[Any], Any]
_SCALARS: dict[Any, tuple[type, ...]] = {
    str: (str,),
    int: (int, float),
    float: (int, float),
    bool: (bool,),
}
_LISTS: dict[Any, type] = {
    Sequence: list,
    Collection: list,
    list: list,
    set: set,
    frozenset: frozenset,
}
_MILLISECOND = timedelta(milliseconds=1)  # the unit of a duration in plain data
_UNKNOWN = "?"  # the only key of an ``Unknown``: no field, VM or node has this name


def to_dict(value: Any) -> Any:
    """Convert ``value`` to dicts, lists and scalars that JSON can hold."""
    if value is None or type(value) in _SCALARS:
        return value
    if isinstance(value, Unknown):
        return {_UNKNOWN: value.reason}
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return _fields(value)
    if isinstance(value, Mapping):
        return {to_dict(key): to_dict(item) for key, item in value.items()}
    if isinstance(value, (list, tuple, set, frozenset)):
        items = [to_dict(item) for item in value]
        return items if isinstance(value, (list, tuple)) else sorted(items, key=str)
    if isinstance(value, timedelta):
        value //= _MILLISECOND
    return value.value if isinstance(value, Enum) else value


def _fields(value: Any) -> Any:
    """Convert a dataclass to a dict, with its own ``to_dict`` if it sets ``has_own_form``."""
    if hasattr(type(value), "has_own_form"):
        return value.to_dict()
    return {field.name: to_dict(getattr(value, field.name)) for field in dataclasses.fields(value)}


def from_dict(cls: type[T], data: Any, **parsed: Any) -> T:
    """Build the dataclass ``cls`` from the output of ``to_dict``, ignoring unknown keys.

    Keyword arguments supply fields that the caller has already converted. Raises TypeError if a
    field without a default is missing, or a value has the wrong type.
    """
    if hasattr(cls, "has_own_form"):
        return typing.cast(T, typing.cast(Any, cls).from_dict(data))
    loaders = _loaders(typing.cast(Any, cls))
    known = loaders.keys() - parsed.keys() if parsed else loaders
    values = {key: loaders[key](item) for key, item in data.items() if key in known} | parsed
    if missing := _required(typing.cast(Any, cls)) - values.keys():
        raise TypeError(f"missing keys: {', '.join(sorted(missing))}")
    return cls(**values)


@cache
def _required(cls: Any) -> frozenset[str]:
    return frozenset(
        field.name
        for field in dataclasses.fields(cls)
        if field.init and field.default is field.default_factory is dataclasses.MISSING
    )


@cache
def _loaders(cls: Any) -> dict[str, _Loader]:
    """Reading an annotation takes far longer than converting a value, so it is done once."""
    hints = typing.get_type_hints(cls)
    return {field.name: _loader(hints[field.name]) for field in dataclasses.fields(cls)}


def load(hint: Any, value: Any) -> Any:
    """Convert plain data to the type annotation ``hint``; raise TypeError if it does not match.

    In a dataclass that sets ``has_single_lines``, all strings lose their line breaks.
    """
    return _loader(hint)(value)


def _loader(hint: Any) -> _Loader:
    if hint in _SCALARS:
        return partial(_scalar, hint)
    if isinstance(hint, type) and dataclasses.is_dataclass(hint):
        return partial(_single_lines if hasattr(hint, "has_single_lines") else from_dict, hint)
    origin, args = typing.get_origin(hint), typing.get_args(hint)
    if origin in (typing.Union, types.UnionType):
        others = (it for it in args if it not in (types.NoneType, Unknown))
        return partial(_one_of, args, _loader(next(others, Unknown)))
    if origin is tuple or origin in _LISTS:
        is_fixed = origin is tuple and args[-1] is not Ellipsis
        return partial(
            _items, None if is_fixed else _LISTS.get(origin, tuple), [*map(_loader, args)]
        )
    if origin is Mapping or origin is dict or hint is Mapping:
        keys, items = args or (Any, Any)
        return partial(_mapping, keys if isinstance(keys, EnumMeta) else _same, _loader(items))
    return _duration if hint is timedelta else hint if isinstance(hint, EnumMeta) else _same


def _same(value: Any) -> Any:
    return value


def _scalar(hint: type, value: Any) -> Any:
    if not isinstance(value, _SCALARS[hint]):
        raise TypeError(f"{value!r} is not of type {hint.__name__}")
    return value


def _duration(value: Any) -> Any:
    return _scalar(int, value) * _MILLISECOND


def _single_lines(cls: type, value: Any) -> Any:
    return from_dict(cls, printable.data(value, printable.line))


def _one_of(hints: tuple[Any, ...], first: _Loader, value: Any) -> Any:
    """Convert ``value`` to one of the types in ``hints``, which are the members of a union.

    None and a serialized ``Unknown`` are recognized if the union includes them. Any other value is
    converted to the ``first`` of the remaining types.
    """
    if value is None and types.NoneType in hints:
        return None
    if Unknown in hints and isinstance(value, Mapping) and value.keys() == {_UNKNOWN}:
        return Unknown(printable.line(_scalar(str, value[_UNKNOWN])))
    return first(value)


def _items(kind: type | None, loaders: Sequence[_Loader], value: Any) -> Any:
    """Without a ``kind`` of collection, the result is a tuple with one item for each loader."""
    if type(value) is not list and isinstance(value, (str, Mapping)):
        raise TypeError(f"{value!r} is not a list")
    if kind:
        return kind(map(loaders[0], value))
    return tuple(convert(item) for convert, item in zip(loaders, value, strict=True))


def _mapping(keys: _Loader, items: _Loader, value: Any) -> Any:
    return {keys(key): items(item) for key, item in value.items()}
