"""Frozen dataclasses that share their methods. See ADR 80.

``dataclass(frozen=True)`` compiles six methods for each class, in each process. That would be half
of the time that importing the library takes.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from dataclasses import MISSING, FrozenInstanceError, dataclass, field, fields
from operator import attrgetter
from typing import TYPE_CHECKING, Any, TypeVar

if TYPE_CHECKING:
    from typing_extensions import dataclass_transform
else:

    def dataclass_transform(**_options):
        """Do nothing: Python 3.10 lacks this mark for type checkers."""
        return lambda function: function


T = TypeVar("T")


@dataclass_transform(frozen_default=True, field_specifiers=(field,))
def immutable(cls: type[T]) -> type[T]:
    """Do what ``dataclass(frozen=True)`` does, without support for InitVar and ``init=False``."""
    for name, method in _METHODS.items():
        if name not in vars(cls):
            setattr(cls, name, method)
    return dataclass(init=False, repr=False, eq=False)(cls)


class _Layout:
    """The fields of one class, as its methods need them."""

    def __init__(self, cls: Any) -> None:
        listed = fields(cls)
        self.positional = [it.name for it in listed if not it.kw_only]
        self.defaults = {it.name: it.default for it in listed}
        self.factories = {
            it.name: it.default_factory for it in listed if it.default_factory is not MISSING
        }
        self.required = {it.name for it in listed if it.default is MISSING} - {*self.factories}
        self.compared = attrgetter("__class__.__name__", *(it.name for it in listed if it.compare))
        self.has_post_init = hasattr(cls, "__post_init__")


_layout: Callable[[type], _Layout] = functools.cache(_Layout)


def _init(self: Any, /, *args: Any, **given: Any) -> None:
    cls, layout = type(self), _layout(type(self))
    if args:
        count = len(args) + len(given)
        given.update(zip(layout.positional, args, strict=False))
        if len(given) != count:
            raise TypeError(f"{cls.__name__} got too many arguments, or one of them twice")
    values = self.__dict__
    values.update(layout.defaults)
    values.update(given)
    if len(values) > len(layout.defaults):
        unknown = sorted(given.keys() - layout.defaults.keys())
        raise TypeError(f"{cls.__name__} has no {', '.join(unknown)}")
    if lacking := layout.required.difference(given):
        raise TypeError(f"{cls.__name__} needs {', '.join(sorted(lacking))}")
    for name, factory in layout.factories.items():
        if name not in given:
            values[name] = factory()
    if layout.has_post_init:
        self.__post_init__()


def _repr(self: Any) -> str:
    shown = (f"{it.name}={getattr(self, it.name)!r}" for it in fields(self) if it.repr)
    return f"{type(self).__qualname__}({', '.join(shown)})"


def _eq(self: Any, other: Any) -> Any:
    if type(self) is not type(other):
        return NotImplemented
    compared = _layout(type(self)).compared
    return compared(self) == compared(other)


def _hash(self: Any) -> int:
    return hash(_layout(type(self)).compared(self))


def _setattr(self: Any, name: str, _value: Any) -> None:
    raise FrozenInstanceError(f"cannot assign to {name} of a {type(self).__name__}")


def _delattr(self: Any, name: str) -> None:
    raise FrozenInstanceError(f"cannot delete {name} of a {type(self).__name__}")


_METHODS = {
    "__init__": _init,
    "__repr__": _repr,
    "__eq__": _eq,
    "__hash__": _hash,
    "__setattr__": _setattr,
    "__delattr__": _delattr,
}
