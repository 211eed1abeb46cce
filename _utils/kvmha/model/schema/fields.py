"""How a field of the vocabulary says its kind, default and meaning."""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Callable, Iterator
from dataclasses import MISSING, fields
from datetime import timedelta
from typing import Any

from kvmha.core.immutable import immutable

# Kinds whose values have a form that leaves no room for a password.
_CLOSED = ("name", "integer", "boolean", "duration", "size", "address", "path", "device")

Scalar = str | int | bool

PRESENT = "present"
LEVELS = ("none", "reload", "resource_restart", "cluster_stop", "data_loss")
# Classes that a field names by text, because they hold themselves: Meta(of="Rule").
RECURSIVE: dict[str, type] = {}


@immutable
class Meta:
    """What the loader, the schema and the reference page know of one field.

    ``kind`` is one of text, name, word (any text, number or boolean, kept as text), integer,
    boolean, duration (pillar text, kept as ``timedelta``), size (pillar text, kept as
    bytes), address, path, device, scalars (a free mapping of scalars), nvsets (such a mapping,
    or a list of sets of name-value pairs), permission (see there) or object; ``many`` makes it a
    list of them; ``of`` is the dataclass of an object, or its name where it holds itself. ``xml``
    is where the CIB keeps it (see ``xml_fields``); ``only`` names the kinds of the
    object that
    may have it; with ``blank`` an empty text is a value. ``key`` is where corosync.conf keeps it,
    if not under the field's own name (see ``stack.corosync.keys``); with ``reloadable`` a running
    corosync takes over a change of it. A value has one line, but where it goes into XML or with
    ``lines``. A size is rounded up to a multiple of ``step``. Forms that an earlier release
    has saved hold the ``former_default`` where nobody has filled them in. ``alias`` is a second
    name of the key. A size may lack its unit if it is in the range ``bare_mib``.
    """

    kind: str
    doc: str
    example: Any
    many: bool = False
    of: type | str | None = None
    choices: tuple[str, ...] = ()
    minimum: int | timedelta | None = None
    maximum: int | timedelta | None = None
    required: bool = False
    xml: str = ""
    only: tuple[str, ...] = ()
    blank: bool = False
    key: str = ""
    lines: bool = False
    reloadable: bool = False
    step: int = 1
    former_default: Any = None
    alias: str = ""
    bare_mib: range = range(0)

    @property
    def is_quotable(self) -> bool:
        """Tell whether a message may quote what stands here, though it is wrong."""
        return bool(self.choices) or self.kind in _CLOSED


def field(kind: str, doc: str, *, example: Any = None, default: Any = MISSING, **rest: Any) -> Any:
    """Return a dataclass field with its Meta, which takes ``rest``; without ``default``, required.

    A callable ``default`` is called for each object. A required ``many`` field needs at least
    one item.
    """
    metadata = {"field": Meta(kind, doc, example, required=default is MISSING, **rest)}
    if callable(default):
        return dataclasses.field(kw_only=True, default_factory=default, metadata=metadata)
    return dataclasses.field(kw_only=True, default=default, metadata=metadata)


def section(doc: str, cls: type) -> Any:
    """Return a field for an object that has its defaults if the pillar leaves it out."""
    return field("object", doc, of=cls, default=cls)


def part(doc: str, cls: type, xml: str = "", only: tuple[str, ...] = ()) -> Any:
    """Return a field for an object that may be absent."""
    return field("object", doc, of=cls, xml=xml, only=only, default=None)


def parts(doc: str, cls: type | str, xml: str = "", only: tuple[str, ...] = ()) -> Any:
    """Return a field for a list of objects, empty by default."""
    return field("object", doc, of=cls, xml=xml, only=only, many=True, default=())


def class_of(meta: Meta) -> type | None:
    """Return the dataclass of an object's field, or None where the field holds no objects."""
    return RECURSIVE[meta.of] if isinstance(meta.of, str) else meta.of


@functools.cache
def fields_of(cls: type) -> tuple[tuple[str, Meta], ...]:
    """Return the keys of a class of the vocabulary, each with what is known of it."""
    return tuple((item.name, item.metadata["field"]) for item in fields(cls) if item.metadata)


def default_of(cls: type, name: str) -> Any:
    """Return the default of the key ``name``, as the class keeps it; None where it has none."""
    (attribute,) = (item for item in fields(cls) if item.name == name)
    if attribute.default_factory is not MISSING:
        return attribute.default_factory()
    return None if attribute.default is MISSING else attribute.default


def classes_of(cls: type) -> tuple[type, ...]:
    """Return ``cls`` and all classes below it, each once, in the order of the keys."""
    classes: dict[type, None] = {}

    def walk(current: type) -> None:
        if current not in classes:
            classes[current] = None
            for _, meta in fields_of(current):
                below = class_of(meta)
                if below is not None:
                    walk(below)

    walk(cls)
    return tuple(classes)


def values_in(
    item: Any, place: str, is_wanted: Callable[[Meta], object]
) -> Iterator[tuple[str, Any, Meta]]:
    """Yield place, value and field of what is set in ``item`` and below it, if ``is_wanted``.

    The items of a list come one by one, and an object before what it holds.
    """
    cls: Any = type(item)
    for name, meta in fields_of(cls):
        if (value := getattr(item, name)) and ((wanted := is_wanted(meta)) or meta.of):
            where = f"{place}.{name}" if place else name
            for index, each in enumerate(value if meta.many else (value,)):
                at = f"{where}[{index}]" if meta.many else where
                if wanted:
                    yield at, each, meta
                if meta.of:
                    yield from values_in(each, at, is_wanted)


def optional_field(kind: str, doc: str, example: Any = None, **rest: Any) -> Any:
    """Return a field that may stay unsaid: None then; an empty list, mapping or object.

    What is unsaid is neither enforced nor given a default of ours.
    """
    empty: Any = () if rest.get("many") else dict if kind == "scalars" else rest.get("of")
    return field(kind, doc, example=example, default=empty, **rest)


def reloadable_field(kind: str, doc: str, example: Any = None, **rest: Any) -> Any:
    """Return such a field of corosync.conf, a change of which a running corosync takes over."""
    return optional_field(kind, doc, example, reloadable=True, **rest)


def allow(doc: str) -> Any:
    """Return a field that names a level of disruption, as ``core.change`` has them."""
    return field("text", doc, default="none", choices=LEVELS, example="resource_restart")


def permission(doc: str) -> Any:
    """Return such a field that may also say whom a level is allowed for: {level: [names]}."""
    return field("permission", doc, default="none", choices=LEVELS, example="resource_restart")


def state(doc: str, example: str = "absent") -> Any:
    """Return the field ``state`` of something that the pillar can have removed."""
    return field("text", doc, default=PRESENT, choices=(PRESENT, "absent"), example=example)


class Removable:
    """What has a field ``state``."""

    state: str

    @property
    def present(self) -> bool:
        """Whether the pillar wants it."""
        return self.state == PRESENT
