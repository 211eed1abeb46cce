"""Declaration of pillar keys as dataclass fields, with their type, default and description."""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Callable, Iterator
from dataclasses import MISSING, fields
from datetime import timedelta
from typing import Any

from kvmha.core.immutable import immutable

# Kinds whose values cannot be passwords, so that messages may quote them.
_QUOTABLE_KINDS = (
    *("integer", "hour", "duration", "size", "rate"),
    *("name", "boolean", "address", "path", "device"),
)

Scalar = str | int | bool

PRESENT = "present"
LEVELS = ("none", "reload", "resource_restart", "cluster_stop", "data_loss")
# Recursive classes, which a field refers to by name: Meta(of="Rule").
RECURSIVE: dict[str, type] = {}


@immutable
class Meta:
    """The metadata of one pillar key, for the loader, the schema and the reference page.

    ``kind`` is one of text, name, word (any text, number or boolean, kept as text), integer,
    boolean, duration (kept as ``timedelta``), size (kept as bytes), rate (bytes per second),
    hour (22 or 22:00), address, path, device, scalars (a free mapping of scalars), nvsets (such a
    mapping, or a list of sets of name-value pairs), permission (see ``permission``) or object.

    * ``many``: the value is a list of that kind.
    * ``of``: the dataclass of an object, or its name if the class is recursive.
    * ``xml``: the value's location in the CIB (see ``xml_fields``).
    * ``only``: the kinds of the enclosing object for which the key is valid.
    * ``blank``: an empty string is a value, and does not mean unset.
    * ``key``: the path in corosync.conf, if not the field's name (see ``stack.corosync.keys``).
    * ``lines``: the value may have several lines, as may any value that goes into XML.
    * ``one_line``: a value for XML has only one line; a line break at its end is dropped.
    * ``reloadable``: a running corosync applies a change at a reload.
    * ``step``: a size is rounded up to a multiple of this.
    * ``former_default``: an earlier release's default, which its saved forms still contain.
    * ``alias``: a second name of the key.
    * ``bare_mib``: the range in which a size without a unit is read as MiB.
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
    one_line: bool = False
    reloadable: bool = False
    step: int = 1
    former_default: Any = None
    alias: str = ""
    bare_mib: range = range(0)

    @property
    def is_quotable(self) -> bool:
        """True if an error message may quote this key's value, because it cannot be a password."""
        return bool(self.choices) or self.kind in _QUOTABLE_KINDS


def field(kind: str, doc: str, *, example: Any = None, default: Any = MISSING, **rest: Any) -> Any:
    """Declare a pillar key as a dataclass field; ``rest`` is passed to ``Meta``.

    Without ``default``, the key is required; a required list needs at least one item. A callable
    ``default`` is called for each object.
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


def takes_one_item(meta: Meta) -> bool:
    """Return True if this list may be written as its only item: ``to: ops@example.com``."""
    return meta.many and meta.kind in ("text", "name", "address", "path", "device")


def class_of(meta: Meta) -> type | None:
    """Return the dataclass of a field's value, or None if the field does not hold objects."""
    return RECURSIVE[meta.of] if isinstance(meta.of, str) else meta.of


@functools.cache
def fields_of(cls: type) -> tuple[tuple[str, Meta], ...]:
    """Return the name and metadata of each pillar key of the model dataclass ``cls``."""
    return tuple((item.name, item.metadata["field"]) for item in fields(cls) if item.metadata)


def default_of(cls: type, name: str) -> Any:
    """Return the default of the field ``name`` of ``cls``, or None if it has none."""
    (attribute,) = (item for item in fields(cls) if item.name == name)
    if attribute.default_factory is not MISSING:
        return attribute.default_factory()
    return None if attribute.default is MISSING else attribute.default


def classes_of(cls: type) -> tuple[type, ...]:
    """Return ``cls`` and all dataclasses nested in it, each once, in the order of the keys."""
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
    """Yield key path, value and metadata of selected fields in ``item`` and its nested objects.

    A field is selected if its value is truthy and ``is_wanted`` accepts its metadata. ``place`` is
    the key path of ``item``. List items are yielded one by one. An object is yielded before its
    fields.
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
    """Declare a key that may be unset; it is then None, or an empty list, mapping or object.

    kvmha neither enforces an unset key nor gives it a default of its own.
    """
    empty: Any = () if rest.get("many") else dict if kind == "scalars" else rest.get("of")
    return field(kind, doc, example=example, default=empty, **rest)


def reloadable_field(kind: str, doc: str, example: Any = None, **rest: Any) -> Any:
    """Declare an optional key of corosync.conf that a running corosync applies at a reload."""
    return optional_field(kind, doc, example, reloadable=True, **rest)


def allow(doc: str) -> Any:
    """Declare a key whose value is a disruption level (see ``core.change``)."""
    return field("text", doc, default="none", choices=LEVELS, example="resource_restart")


def permission(doc: str) -> Any:
    """Declare a key whose value is a disruption level, or {level: [VM or node names]}."""
    return field("permission", doc, default="none", choices=LEVELS, example="resource_restart")


def state(doc: str, example: str = "absent") -> Any:
    """Declare the key ``state``, whose value is ``present`` or ``absent``."""
    return field("text", doc, default=PRESENT, choices=(PRESENT, "absent"), example=example)


class Removable:
    """Base class of pillar objects that can be removed with ``state: absent``."""

    state: str

    @property
    def present(self) -> bool:
        """Whether the object should exist, that is, its ``state`` is ``present``."""
        return self.state == PRESENT
