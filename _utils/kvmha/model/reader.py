"""Conversion of pillar data to the model's dataclasses, collecting all errors with their keys."""

from __future__ import annotations

import dataclasses
import functools
import itertools
import re
from collections.abc import Mapping
from typing import Any

from kvmha.core.errors import Problem
from kvmha.core.values import MILLISECOND, ZERO
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema import kinds, places
from kvmha.model.schema.fields import Meta, class_of, default_of, fields_of, takes_one_item
from kvmha.model.schema.form_yaml import KEY
from kvmha.model.vms import Vm, VmDefaults

_UNSET = ("", None)
_SEPARATOR = re.compile(r"[,\s]")  # a text with one may be meant as several items


def read_cluster(data: Mapping[str, Any]) -> tuple[ClusterSpec, Reader]:
    """Convert ``data`` to a ClusterSpec; return it and the Reader, which holds the errors.

    Only single values are checked, not the rules between them. Absent VMs are still in ``vms``.
    """
    reader = Reader(ClusterSpec, of_form=KEY in data)
    fields = {key: value for key, value in data.items() if key != KEY}
    return reader.object(ClusterSpec, _with_vm_defaults(fields, of_form=reader.of_form), ""), reader


def _with_vm_defaults(data: dict[str, Any], *, of_form: bool) -> dict[str, Any]:
    """Return ``data`` with the values of ``vm_defaults`` copied into each VM that lacks them.

    Nothing is copied if ``vm_defaults`` has an error, which would otherwise be repeated for each
    VM. An empty list is a VM's own value, except in a form, which cannot leave a list out.
    """
    defaults = data.get("vm_defaults")
    if not defaults or not kinds.is_list(data.get("vms")):
        return data
    reader, metas = Reader(VmDefaults, of_form=of_form), dict(fields_of(Vm))
    reader.object(VmDefaults, defaults, "")
    if reader.all_problems():
        return data
    given = [key for key in VmDefaults.INHERITED if not _unset(defaults.get(key), metas[key])]

    def lacks(vm: Mapping[str, Any], key: str) -> bool:
        values = (vm.get(name) for name in (key, metas[key].alias) if name)
        return all(it in _UNSET or (of_form and _unset(it, metas[key])) for it in values)

    def completed(vm: Any) -> Any:
        if not isinstance(vm, Mapping) or vm.get("name") in _UNSET:
            return vm
        inherited = (key for key in given if key not in _optional(Vm, vm))
        return {**vm, **{key: defaults[key] for key in inherited if lacks(vm, key)}}

    return data | {"vms": [completed(vm) for vm in data["vms"]]}


def normalized(spec: ClusterSpec) -> ClusterSpec:
    """Return ``spec`` with absent VMs in ``former_vms``, and ``pinned_to`` applied to ``avoid``."""

    def pinned(vm: Vm) -> Vm:
        others = tuple(node.name for node in spec.nodes if node.name != vm.pinned_to)
        return dataclasses.replace(vm, avoid=others)

    former = tuple(vm for vm in spec.vms if not vm.present)
    present = tuple(pinned(vm) if vm.pinned_to else vm for vm in spec.vms if vm.present)
    return dataclasses.replace(spec, vms=present, former_vms=former)


def read_part(cls: type, data: Mapping[str, Any]) -> tuple[Any, list[Problem]]:
    """Convert ``data`` to the model dataclass ``cls``; return it and the errors in its values."""
    reader = Reader(cls)
    return reader.object(cls, data, ""), reader.all_problems()


class Reader:
    """Converts pillar data to the model's dataclasses, and collects the errors.

    An invalid value is replaced by a unique placeholder, so that the validation rules can still
    compare the other values later. ``unread`` lists the invalid keys without list indexes, as the
    rules name them: ``nodes[].id``. ``root`` is the dataclass of the whole input. With ``of_form``,
    the data comes from a Uyuni form, and blank list items are ignored.
    """

    def __init__(self, root: type, *, of_form: bool = False) -> None:
        self.root = root
        self.of_form = of_form
        self.problems: list[Problem] = []
        self.doubts: list[Problem] = []
        self.masked: list[str] = []
        self.unread: set[str] = set()
        self._numbers = itertools.count(1)

    def all_problems(self) -> list[Problem]:
        """Return the errors, with all values that Salt has masked combined into one error."""
        return [masked_problem(self.masked), *self.problems] if self.masked else self.problems

    def object(self, cls: type, data: Any, place: str) -> Any:
        """Convert the mapping ``data`` at the pillar key ``place`` to the dataclass ``cls``."""
        if not isinstance(data, Mapping):
            message = f"expected a mapping, found {kinds.described(data)}"
            keys = ", ".join(name for name, _ in fields_of(cls))
            self._fail(place, data, message, f"its keys are {keys}", "WRONG_KIND")
            return self._blank(cls, place)
        data = self._without_aliases(cls, data, place)
        values: dict[str, Any] = {}
        misspelt, optional = self._unknown_keys(cls, data, place), _optional(cls, data)
        for name, meta in fields_of(cls):
            if name in optional and data.get(name) in _UNSET:
                values[name] = ZERO if meta.kind == "duration" else 0
                continue
            if name not in data and not meta.required and name not in misspelt:
                continue
            where = f"{place}.{name}" if place else name
            if not _unset(data.get(name), meta):
                values[name] = self._read_field(data[name], meta, where)
                self._check_valid_for_kind(cls, data, meta, where)
                continue
            if name in misspelt:
                self.unread.add(_pattern(where))
            elif meta.required:
                self._fail(where, None, "is missing", _field_hint(meta), "MISSING")
            elif name in data and data[name] is None and (meta.many or class_of(meta)):
                self.doubts.append(_left_empty(where, meta))
            if meta.required:
                values[name] = self._placeholder(meta, where)
        return cls(**values)

    def _without_aliases(self, cls: type, data: Mapping[str, Any], place: str) -> Mapping[str, Any]:
        """Return ``data`` with each key under its main name."""
        for name, meta in _aliased(cls):
            if meta.alias not in data:
                continue
            where, rest = f"{place}.{meta.alias}", dict(data)
            value, known = rest.pop(meta.alias), len(self.problems)
            if value not in _UNSET:
                self._read_item(value, meta, where)  # an error names the key as it is written
                if rest.get(name) not in (*_UNSET, value):
                    message = f"is another name for {name}, which has a different value"
                    self._fail(where, value, message, f"keep only {name}", "KEY_REPEATED")
                if len(self.problems) == known:
                    rest[name] = value
            data = rest
        return data

    def _check_valid_for_kind(
        self, cls: type, data: Mapping[str, Any], meta: Meta, place: str
    ) -> None:
        """Report the key at ``place`` if it is not allowed for the kind of object that contains it.

        Another key of the object selects the kind. The user's mistake may be in either key, so both
        are marked as invalid.
        """
        if not meta.only:
            return
        key, of_kind = next((name, field) for name, field in fields_of(cls) if field.choices)
        kind = data.get(key) or cls.__dataclass_fields__[key].default  # type: ignore[attr-defined]
        if kind not in meta.only and kind in of_kind.choices:
            hint = f"it applies only to {key} {' or '.join(meta.only)}"
            self._fail(place, None, f"is not valid for {key} {kind}", hint, "WRONG_FOR_KIND")
            self.unread.add(_pattern(f"{place.rpartition('.')[0]}.{key}"))

    def _read_field(self, value: Any, meta: Meta, place: str) -> Any:
        if meta.kind == "nvsets" and isinstance(value, Mapping):
            return self._read_plain_set(value, meta, place)
        if not meta.many:
            return self._read_item(value, meta, place)
        if takes_one_item(meta) and isinstance(value, str) and not _SEPARATOR.search(value):
            return (self._read_item(value, meta, place),)
        if not kinds.is_list(value):
            message = f"expected a list, found {kinds.described(value, meta)}"
            hint = "begin items with '- '"
            if meta.is_quotable and not isinstance(value, Mapping):
                hint = f"write [{value}]"
            self._fail(place, value, message, hint, "WRONG_KIND")
            return ()
        return tuple(
            self._read_item(item, meta, f"{place}[{index}]")
            for index, item in enumerate(value)
            if not (self.of_form and (item in _UNSET or _is_blank(item, meta)))
        )

    def _read_plain_set(self, value: Mapping[str, Any], meta: Meta, place: str) -> Any:
        """Convert a plain mapping of names to values into a tuple with one nvset."""
        if kinds.is_masked(value):
            self._fail(place, kinds.MASK, "", "", "")
            return ()
        try:
            values = kinds.read(value, dataclasses.replace(meta, kind="scalars"))
        except kinds.Unreadable as bad:
            self._fail(place, value, bad.message, bad.hint, bad.code)
            return ()
        if not values:
            return ()
        return (class_of(meta)(values=values),)  # type: ignore[misc]

    def _read_item(self, value: Any, meta: Meta, place: str) -> Any:
        inner = class_of(meta)
        if inner is not None:
            return self.object(inner, value, place)
        if value is None or (value == "" and not meta.blank):
            self._fail(place, value, "is empty", "set a value or remove it", "MISSING")
        elif kinds.is_masked(value):
            self._fail(place, kinds.MASK, "", "", "")
        else:
            if kinds.is_bare_size(value, meta):
                message = f"has no unit, and is read as {value}MiB"
                self.doubts.append(Problem(place, message, f"write {value}MiB", "REREAD"))
            try:
                return kinds.read(value, meta)
            except kinds.Unreadable as bad:
                in_items = places.hint_for_items(value, place, self.root) if meta.choices else ""
                self._fail(place, value, bad.message, in_items or bad.hint, bad.code)
        return self._placeholder(meta, place, of_list=False)

    def _unknown_keys(self, cls: type, data: Mapping[str, Any], place: str) -> set[str]:
        """Report unknown keys; return the field names that they are probably misspellings of."""
        names = _keys(cls)
        meant = set()
        for key in data:
            if key in names:
                continue
            hint, name = places.hint(str(key), list(names), place, self.root)
            if data[key] is None and not (name and str(key).isidentifier()):
                cause = kinds.comma_hint(key)
                is_elsewhere = key in places.places(self.root)
                hint, name = f"{hint}; {cause}" if is_elsewhere else cause, ""
            meant.add(name)
            shown = str(key) or "''"
            where = f"{place}.{shown}" if place else shown
            self.problems.append(Problem(where, "is not a known key", hint, "UNKNOWN_KEY"))
        return meant

    def _placeholder(self, meta: Meta, place: str, *, of_list: bool = True) -> Any:
        """Return a placeholder for an invalid value: of the right type, and unique if possible."""
        if meta.many and of_list:
            return ()
        inner = class_of(meta)
        if inner is not None:
            return self._blank(inner, place)
        if meta.kind == "duration":
            return -next(self._numbers) * MILLISECOND
        if meta.kind in ("integer", "hour", "size", "rate"):
            return -next(self._numbers)
        if meta.kind == "boolean":
            return False
        return {} if meta.kind == "scalars" else f"({place})"

    def _blank(self, cls: type, place: str) -> Any:
        required = ((name, meta) for name, meta in fields_of(cls) if meta.required)
        return cls(**{name: self._placeholder(meta, f"{place}.{name}") for name, meta in required})

    def _fail(self, place: str, value: Any, message: str, hint: str, code: str) -> None:
        self.unread.add(_pattern(place))
        if value == kinds.MASK:
            self.masked.append(place)
        else:
            self.problems.append(Problem(place, message, hint, code))


def _optional(cls: type, data: Mapping[str, Any]) -> tuple[str, ...]:
    """Return the required keys that ``data`` may omit because it has ``state: absent``."""
    return getattr(cls, "OPTIONAL_IF_ABSENT", ()) if data.get("state") == "absent" else ()


def _unset(value: Any, meta: Meta) -> bool:
    """Return True if a form or YAML left the field empty; a list of only blank items is empty."""
    if meta.many and kinds.is_list(value):
        return all(item in _UNSET or _is_blank(item, meta) for item in value)
    if value is None or (value == "" and not meta.blank):
        return True
    return not meta.required and not meta.many and _is_blank(value, meta)


def _is_blank(value: Any, meta: Meta) -> bool:
    """Return True if ``value`` is an object from a form that nobody has filled in.

    Uyuni's forms show one such item in an empty list: optional keys hold their defaults, and
    required keys are empty. An object can be blank only if its class has a required key, or
    requires one of several keys (``ONE_OF``). For other classes, an object with nothing but
    defaults may be intended.
    """
    cls = class_of(meta)
    if cls is None or meta.kind != "object" or not isinstance(value, Mapping):
        return False
    known = _keys(cls)
    return _needs_a_key(cls) and all(
        key in known and _is_untouched(item, cls, key, known[key]) for key, item in value.items()
    )


@functools.cache
def _keys(cls: Any) -> Mapping[str, Meta]:
    return dict(fields_of(cls))


@functools.cache
def _aliased(cls: Any) -> list[tuple[str, Meta]]:
    return [(name, meta) for name, meta in fields_of(cls) if meta.alias]


@functools.cache
def _needs_a_key(cls: Any) -> bool:
    return any(meta.required for _, meta in fields_of(cls)) or hasattr(cls, "ONE_OF")


def _is_untouched(value: Any, cls: type, name: str, meta: Meta) -> bool:
    if _unset(value, meta) or _is_blank(value, meta):
        return True
    inner = class_of(meta)
    if inner is not None and not meta.many and isinstance(value, Mapping):
        known = _keys(inner)
        return all(
            key in known and _is_untouched(item, inner, key, known[key])
            for key, item in value.items()
        )
    if meta.required or meta.many or meta.kind == "object":
        return False
    try:
        return kinds.read(value, meta) in (default_of(cls, name), meta.former_default)
    except kinds.Unreadable:
        return False


def _pattern(place: str) -> str:
    return re.sub(r"\[\d+\]", "[]", place)


def _field_hint(meta: Meta) -> str:
    return ", ".join(filter(None, (meta.doc.rstrip("."), kinds.example(meta))))


def _left_empty(place: str, meta: Meta) -> Problem:
    """Return the warning for a pillar key that was written without a value.

    For a list, the warning explains the effect of having no items. That explanation is the text
    after ``none:`` in the key's description.
    """
    if not meta.many:
        hint = "indent its keys under it, or remove it"
        return Problem(place, "is empty, and is ignored", hint, "LEFT_EMPTY")
    meaning = meta.doc.partition("none: ")[2].rstrip(".")
    message = f"is empty, which means none{': ' * bool(meaning)}{meaning}"
    name = place.rpartition(".")[2]
    steps = (f"write {name}: [] if that is intended, otherwise add items", kinds.example(meta))
    return Problem(place, message, ", ".join(filter(None, steps)), "LEFT_EMPTY")


def masked_problem(places: list[str]) -> Problem:
    """Return a single error for all the keys, ``places``, whose values Salt has masked."""
    more = f", as are {len(places) - 1} more values" if len(places) > 1 else ""
    return Problem(
        places[0],
        f"is masked by Salt{more}: pillar.get returns asterisks in Salt 3008",
        "read the spec from __pillar__['kvmha'], or in SLS from pillar['kvmha'] | json",
        "MASKED",
    )
