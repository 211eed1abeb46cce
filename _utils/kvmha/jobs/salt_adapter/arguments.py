"""Arguments as people and Salt give them, made those that a function's annotations ask for.

Salt reads each as YAML: ``vm=no`` is False, ``vms=web1`` a text in the place of a list.
"""

from __future__ import annotations

import inspect
import types
from collections.abc import Callable, Iterable, Mapping
from typing import Any, Union, get_args, get_origin

from kvmha.core.errors import KvmhaError
from kvmha.core.values import boolean, nearest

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
# Keys of a request that some clients of salt-api pass on among the function's arguments.
_OF_SALT_API = ("timeout", "full_return", "tgt", "tgt_type")
# Words for one thing, however unlike they are spelt.
_SYNONYMS = (
    ("name", "vm", "vms"),
    ("node", "to", "from", "host", "target"),
    ("test", "dry_run", "preview"),
)


def open_to_any(signature: inspect.Signature) -> inspect.Signature:
    """Return ``signature`` with a parameter that takes all other keywords."""
    own = [it for it in signature.parameters.values() if it.kind is not it.VAR_KEYWORD]
    more = inspect.Parameter("more", inspect.Parameter.VAR_KEYWORD)
    return signature.replace(parameters=[*own, more])


def without_salts(
    signature: inspect.Signature, kwargs: Mapping[str, Any], *, is_local: bool
) -> dict[str, Any]:
    """Return ``kwargs`` without the keywords that Salt adds, such as ``__pub_user``.

    A remote caller can set these too, so they do not prove who called.
    """
    added = set() if is_local else {*_OF_SALT_API} - signature.parameters.keys()
    return {key: it for key, it in kwargs.items() if not key.startswith("__") and key not in added}


def unknown(function: str, signature: inspect.Signature, keys: Iterable[str]) -> list[str]:
    """Return a problem, with the nearest argument, for each of ``keys`` that ``function`` lacks.

    ``**more`` in ``signature`` stands for ``from``, which Python does not permit as a name.
    """
    named = (it for it in signature.parameters.values() if it.kind is not it.VAR_POSITIONAL)
    known = ["from" if it.kind is it.VAR_KEYWORD else it.name for it in named]

    def problem(key: str) -> str:
        alike = (it for words in _SYNONYMS if key in words for it in words if it in known)
        hint = nearest(next(alike, key), known) or f"salt-run -d {function} lists its arguments"
        return str(KvmhaError(f"{function} has no argument {key!r}", hint=hint))

    return [problem(key) for key in keys if key not in known]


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
    if name == "confirm" and isinstance(value, list):
        return ",".join(_convert_items(name, value, (list[str],)))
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
