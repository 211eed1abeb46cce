"""Maps pillar keys to corosync.conf options, for building, exporting and validating the file.

A *scope* is the whole file or one of its repeated sections. Within a scope every value has a path,
which is also its name in corosync's cmap: ``totem.token``, ``quorum.device.net.host``. A field's
path is its parent's path plus its ``key``, or else its name. A *free mapping* is a pillar mapping
with arbitrary keys. Its path is ``prefix*``, and each key replaces the star.
"""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Iterator
from datetime import timedelta
from typing import Any

from kvmha.core import values
from kvmha.core.errors import Problem
from kvmha.core.immutable import immutable
from kvmha.model.corosync import CorosyncPart
from kvmha.model.schema import kinds
from kvmha.model.schema.fields import Meta, class_of

# corosync counts these in seconds, all other durations in milliseconds.
_SECONDS = frozenset({"totem.knet_pmtud_interval", "resources.watchdog_timeout"})
# The booleans that corosync and corosync-qdevice expect as 1/0 or on/off instead of yes/no.
_ONE_ZERO = frozenset(
    f"quorum.{key}"
    for key in (
        *("two_node", "wait_for_all", "last_man_standing", "auto_tie_breaker"),
        *("allow_downscale", "expected_votes_tracking", "cancel_wait_for_all"),
        "device.master_wins",
    )
)
_ON_OFF = frozenset(
    {
        "totem.secauth",
        "logging.fileline",
        "logging.function_name",
        "logging.blackbox",
        "quorum.device.net.keep_active_partition_tie_breaker",
    }
)


@immutable
class Option:
    """One corosync option, with its pillar key, its path in corosync.conf and its schema.

    ``place`` holds the parts of the pillar key, and ``meta`` holds the schema.
    """

    place: tuple[str, ...]
    path: str
    meta: Meta

    def value(self, scope: Any) -> Any:
        """Return this option's value in ``scope``, a dataclass of pillar settings."""
        return functools.reduce(getattr, self.place, scope)

    @property
    def free(self) -> bool:
        """Whether this option is a mapping with arbitrary keys."""
        return self.meta.kind == "scalars"

    @property
    def prefix(self) -> str:
        """The path prefix for the keys of a mapping with arbitrary keys."""
        return self.path.removesuffix("*")


@functools.cache
def options(scope: type) -> tuple[Option, ...]:
    """Return the options of the dataclass ``scope``, without entering repeated sections."""
    return tuple(_walk_options(scope, (), ""))


def every_option(scope: type = CorosyncPart, prefix: str = "") -> Iterator[tuple[str, Meta]]:
    """Yield the path and schema of every option below ``scope``, also in repeated sections."""
    for option in options(scope):
        path, section = f"{prefix}{option.path}", class_of(option.meta)
        if section:
            yield from every_option(section, f"{path}.")
        else:
            yield path, option.meta


@functools.cache
def lists(scope: type) -> frozenset[str]:
    """Return the paths of the repeated sections of ``scope``."""
    return frozenset(option.path for option in options(scope) if option.meta.many)


def _walk_options(scope: type, place: tuple[str, ...], prefix: str) -> Iterator[Option]:
    for field in dataclasses.fields(scope):
        meta: Meta = field.metadata["field"]
        path = f"{prefix}{meta.key or field.name}"
        inner = class_of(meta)
        if inner and not meta.many:
            yield from _walk_options(inner, (*place, field.name), f"{path}.")
        else:
            yield Option((*place, field.name), path, meta)


def written(option: Option, value: Any) -> str:
    """Format the pillar ``value`` of ``option`` for corosync.conf."""
    if option.meta.kind == "duration":
        return str(value // _unit(option))
    if option.meta.kind == "boolean":
        return _boolean_spellings(option.path)[0 if value else 1]
    return scalar(value)


def scalar(value: str | int | bool) -> str:
    """Format an untyped pillar value for corosync.conf; booleans become yes or no."""
    return ("yes" if value else "no") if isinstance(value, bool) else str(value)


def pillar_value(option: Option, text: str) -> Any:
    """Convert the corosync.conf value ``text`` to the pillar value of ``option``.

    Returns None if ``text`` has the wrong type, or would be written back in another spelling. The
    pillar can then hold that value only in a mapping with arbitrary keys, not under ``option``.
    """
    value: Any = text
    is_number = text.isdecimal() and len(text) <= 20  # corosync's have at most 64 bits
    if option.meta.kind == "duration" and is_number:
        value = values.duration(values.span(int(text), _unit(option)))
    elif option.meta.kind == "boolean":
        value = dict(zip(_boolean_spellings(option.path), (True, False), strict=True)).get(text)
    elif option.meta.kind == "integer" and is_number:
        value = int(text)
    try:
        return value if text and written(option, kinds.read(value, option.meta)) == text else None
    except kinds.Unreadable:
        return None


def unwritable(scope: Any, place: str = "corosync") -> Iterator[Problem]:
    """Yield a problem for each pillar key or value in ``scope`` that corosync.conf cannot hold."""
    cls: type = type(scope)
    for option in options(cls):
        value, where = option.value(scope), ".".join((place, *option.place))
        if option.free:
            for key, item in value.items():
                path = f"{option.prefix}{key}"
                if reason := _bad_key(cls, str(key), path) or _bad_value(scalar(item)):
                    yield Problem(f"{where}.{key}", *reason)
        elif option.meta.of:
            for index, item in enumerate(value):
                yield from unwritable(item, f"{where}[{index}]")
        elif value is not None and (reason := _bad_value(written(option, value))):
            yield Problem(where, *reason)
        elif option.path in _SECONDS and value and value > values.ZERO and value % values.SECOND:
            hint = "use whole seconds"
            yield Problem(where, "corosync measures this option in seconds", hint, "NOT_WRITABLE")


def _bad_key(scope: type, key: str, path: str) -> tuple[str, str, str] | None:
    if path == "totem.key":
        message = "the key is a secret and must not be set here"
        return message, "store it in a file and set totem.keyfile", "SECRET_IN_SPEC"
    if any(f"{path}.".startswith(f"{section}.") for section in lists(scope)):
        hint = "set it in the pillar's list for that section"
        return "belongs to a repeatable section", hint, "NOT_WRITABLE"
    if set("\n{:") & set(key) or key.startswith("#") or key != key.strip(" \t\r"):
        hint = "remove line breaks, braces, colons and surrounding spaces"
        return f"{key!r} is not a valid key in corosync.conf", hint, "NOT_WRITABLE"
    return None


def _bad_value(text: str) -> tuple[str, str, str] | None:
    if set("\n{") & set(text) or text != text.strip(" \t\r"):
        message = f"{text!r} is not a valid value in corosync.conf"
        return message, "use a single line without '{' or surrounding spaces", "NOT_WRITABLE"
    return None


def repeats(scope: Any, place: str = "corosync") -> Iterator[Problem]:
    """Yield a problem for each free-form option in ``scope`` that has a dedicated pillar key."""
    cls: type = type(scope)
    known = {option.path: option for option in options(cls) if not option.free}
    for option in options(cls):
        where = ".".join((place, *option.place))
        if option.meta.many:
            for index, item in enumerate(option.value(scope)):
                yield from repeats(item, f"{where}[{index}]")
        for key in option.value(scope) if option.free else ():
            if other := known.get(f"{option.prefix}{key}"):
                hint = f"move it to {'.'.join((place, *other.place))}"
                yield Problem(f"{where}.{key}", "has its own pillar key", hint, "WORD_EXISTS")


def _unit(option: Option) -> timedelta:
    return values.SECOND if option.path in _SECONDS else values.MILLISECOND


def _boolean_spellings(path: str) -> tuple[str, str]:
    if path in _ONE_ZERO:
        return "1", "0"
    return ("on", "off") if path in _ON_OFF else ("yes", "no")
