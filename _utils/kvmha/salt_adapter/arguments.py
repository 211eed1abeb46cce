"""Arguments as people and Salt give them, made those that a function's annotations ask for.

Salt reads each as YAML: ``vm=no`` is False, ``vms=web1`` a text in the place of a list.
"""

from __future__ import annotations

import inspect
import types
from collections.abc import Callable, Mapping
from typing import Any, Union, get_args, get_origin

from kvmha.core.errors import KvmhaError
from kvmha.core.values import boolean

_NAMES = {
    bool: "true or false",
    int: "an integer",
    float: "a number",
    str: "a string",
    list: "a list",
    dict: "a mapping",
}
_ENDLESS = 1e15  # whatever is counted: seconds and bytes are fewer
_QUOTE = "YAML reads yes, no, on and off as booleans; quote them twice to pass a string"


def by_name(signature: inspect.Signature, args: Any, kwargs: Mapping[str, Any]) -> dict[str, Any]:
    """Return the arguments of a call by their names, without those that are their default.

    Salt's ``module.run`` and mine give each default as if somebody had asked for it. Raises
    TypeError where Python would, and KvmhaError for a value of another type.
    """
    given = signature.bind(*args, **kwargs).arguments
    more: dict[str, Any] = {}
    for name, parameter in signature.parameters.items():
        if parameter.kind is parameter.VAR_KEYWORD:
            more = given.pop(name, {})
        elif name in given:
            given[name] = _convert(name, given[name], parameter.annotation)
    defaults = {name: parameter.default for name, parameter in signature.parameters.items()}
    return {name: value for name, value in given.items() if value != defaults[name]} | more


def _convert(name: str, value: Any, annotation: Any) -> Any:
    """Return ``value`` as one of the types of ``annotation``, a text of which is not looked at."""
    if isinstance(value, str) and (annotation is str or name == "spec"):  # spec may be a digest
        return value
    is_union = get_origin(annotation) in (Union, types.UnionType)
    hints = get_args(annotation) if is_union else (annotation,)
    kinds = [get_origin(hint) or hint for hint in hints]
    if not set(kinds) & _NAMES.keys() or any(_is(value, kind) for kind in kinds):
        return _convert_items(name, value, hints)
    for kind, hint in zip(kinds, hints, strict=True):
        try:
            return _convert_items(name, _CONVERSIONS[kind](value), (hint,))
        except (KeyError, TypeError, ValueError):
            continue
    names = " or ".join(_NAMES[kind] for kind in kinds if kind in _NAMES)
    raise KvmhaError(f"{name} must be {names}", hint=_QUOTE if isinstance(value, bool) else "")


def _convert_items(name: str, value: Any, hints: tuple[Any, ...]) -> Any:
    item = next((get_args(hint)[0] for hint in hints if get_origin(hint) is list), None)
    if item is None or not isinstance(value, list):
        return value
    return [_convert(f"each item of {name}", part, item) for part in value]


def _is(value: Any, kind: Any) -> bool:
    if isinstance(value, bool):
        return kind is bool
    if kind is float:
        return isinstance(value, int | float) and abs(value) < _ENDLESS
    return isinstance(value, Mapping if kind is dict else kind)


def _number(value: Any) -> float:
    """Return a text as a number; ValueError for anything else, ``nan`` and ``inf`` included."""
    if not isinstance(value, str) or not abs(float(value)) < _ENDLESS:
        raise ValueError(value)
    return float(value)


def _text(value: Any) -> str:
    """Return a number as text; ValueError for anything else."""
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise ValueError(value)
    return str(value)


def _list(value: Any) -> list[Any]:
    """Return a single value as a list; ValueError for what is none."""
    if not value or isinstance(value, bool | Mapping):
        raise ValueError(value)
    return list(value) if isinstance(value, tuple) else [value]


_CONVERSIONS: dict[Any, Callable[[Any], Any]] = {
    bool: boolean,
    int: lambda value: int(str(value)),  # not 3.7, nor True
    float: _number,
    str: _text,
    list: _list,
}
