"""Validation rules against values under ``cib`` that contradict another pillar key."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator
from typing import Any

from kvmha.core.errors import Problem
from kvmha.core.values import canonical, canonical_name
from kvmha.model.cib import Cib
from kvmha.model.cib.parts import NvSet
from kvmha.model.rules import objects_rule
from kvmha.model.schema.fields import class_of, default_of, fields_of
from kvmha.model.schema.written import written
from kvmha.model.schema.xml_fields import scalar_text
from kvmha.stack.resources.overlay import level_target
from kvmha.stack.resources.rules.objects import Objects, walked

# Pillar sections whose keys can affect any CIB object; other keys affect only their own object.
_COMMON = ("fencing", "libvirt.migration", "placement")
_SETS = ("params", "meta", "utilization")
_Values = dict[tuple[str, ...], tuple[str, str]]  # (owner, ..., option) -> value, pillar key
_Path = tuple[str | int, ...]


@objects_rule(
    *("cib.resources[].id", "cib.resources[].members", "cib.resources[].params"),
    *("cib.resources[].meta", "cib.resources[].utilization", "cib.resources[].ops"),
    *("cib.properties", "cib.rsc_defaults", "cib.nodes", "nodes[].name", "vms[].name"),
)
def values_have_one_place(objects: Objects) -> Iterator[Problem]:
    """Refuse a value under ``cib`` that contradicts the pillar key that also sets it.

    A value under ``cib`` may override a default, or a value that is derived from other keys.
    """
    own = _values(objects.own)
    for key, (value, place) in _values(objects.spec.cib).items():
        ours = own.get(key)
        if ours is None or canonical(ours[0]) == canonical(value):
            continue
        other_place = _find_setting(objects, key, ours[0])
        if other_place:
            yield _contradiction(place, value, other_place, ours[0])


@objects_rule("cib.fencing_levels", "fencing.levels", "nodes[].name")
def fencing_levels_have_one_place(objects: Objects) -> Iterator[Problem]:
    """Require the same devices in a fencing level that is specified twice."""
    own = {level_target(item): item.devices for item in objects.own.fencing_levels}
    for index, level in enumerate(objects.spec.cib.fencing_levels):
        ours = own.get(level_target(level), level.devices)
        if ours != level.devices:
            place = f"cib.fencing_levels[{index}].devices"
            devices = ",".join(level.devices)
            yield _contradiction(place, devices, "fencing.levels", ",".join(ours))


def _contradiction(place: str, value: str, other_place: str, ours: str) -> Problem:
    hint = "set it in only one of the two places"
    return Problem(place, f"is {value}, but {other_place} sets {ours}", hint, "VALUE_CONTRADICTS")


def _values(cib: Cib) -> _Values:
    """Map each CIB option that ``cib`` sets to its value and to the pillar key of that value.

    Attribute sets that have a Pacemaker rule are skipped, since they apply only conditionally.
    """
    values: _Values = {}
    for section in ("properties", "rsc_defaults"):
        _add_sets(values, (section,), getattr(cib, section), f"cib.{section}")
    for index, node in enumerate(cib.nodes):
        place = f"cib.nodes[{index}].utilization"
        _add_sets(values, ("node", node.name or ""), node.utilization, place)
    for placed in walked(cib.resources, "cib.resources"):
        resource = placed.resource
        for kind in _SETS:
            _add_sets(
                values, (resource.id, kind), getattr(resource, kind), f"{placed.place}.{kind}"
            )
        for index, op in enumerate(resource.ops):
            for name in ("interval", "timeout"):
                value = getattr(op, name)
                if value is not None:
                    key = (resource.id, "ops", op.name or "", op.role or "", name)
                    values.setdefault(key, (value, f"{placed.place}.ops[{index}].{name}"))
    return values


def _add_sets(values: _Values, owner: tuple[str, ...], sets: tuple[NvSet, ...], place: str) -> None:
    for index, nvset in enumerate(sets):
        if nvset.rule is not None:
            continue
        is_plain = sets == (NvSet(values=nvset.values),)
        where = place if is_plain else f"{place}[{index}].values"
        for name, value in nvset.values.items():
            values.setdefault(
                (*owner, canonical_name(name)), (scalar_text(value), f"{where}.{name}")
            )
        for number, pair in enumerate(nvset.pairs):
            if pair.name and pair.value is not None:
                where = f"{place}[{index}].pairs[{number}].value"
                values.setdefault((*owner, canonical_name(pair.name)), (pair.value, where))


def _find_setting(objects: Objects, key: tuple[str, ...], value: str) -> str:
    """Return the pillar key that sets the CIB option ``key`` to ``value``; empty if none does.

    A pillar key qualifies if it has that value, and if the CIB option changes when the pillar key
    is given another value.
    """
    places = [*_COMMON, *filter(None, [objects.own_places.get(key[0])])]
    for place in places:
        path = _path(place)
        for setting, item in _settings(_at(objects.spec, path), path):
            if canonical(item[0]) != canonical(value):
                continue
            changed = _replaced(objects.spec, setting, item[1])
            without = _values(Objects(changed).own).get(key)
            if without is None or canonical(without[0]) != canonical(value):
                return _text(setting)
    return ""


def _settings(item: Any, path: _Path) -> Iterator[tuple[_Path, tuple[str, Any]]]:
    """Yield each pillar setting below ``item`` that differs from its default.

    Each result is ``(path, (text, other))``. ``text`` is the setting's value as text. ``other`` is
    a different value, which the caller can substitute to test the effect of the setting.
    """
    cls: Any = type(item)
    for name, meta in fields_of(cls) if dataclasses.is_dataclass(item) else ():
        value, default = getattr(item, name), default_of(cls, name)
        if value == default:
            continue
        if class_of(meta) is not None:
            for index, entry in enumerate(value) if meta.many else ():
                yield from _settings(entry, (*path, name, index))
            if not meta.many:
                yield from _settings(value, (*path, name))
        elif meta.kind == "scalars":
            for key, entry in value.items():
                left = {other: text for other, text in value.items() if other != key}
                yield (*path, name, key), (str(entry), left)
        elif not meta.many:
            other = default
            if meta.required:
                other = f"{value}-" if isinstance(value, str) else value + 1
            yield (*path, name), (str(written(value, meta)), other)


def _path(place: str) -> _Path:
    steps = place.replace("[", ".").replace("]", "").split(".")
    return tuple(int(step) if step.isdigit() else step for step in steps)


def _text(path: _Path) -> str:
    parts = [f"[{step}]" if isinstance(step, int) else f".{step}" for step in path]
    return "".join(parts).removeprefix(".")


def _at(item: Any, path: _Path) -> Any:
    for step in path:
        item = item[step] if isinstance(step, int) else getattr(item, step)
    return item


def _replaced(item: Any, path: _Path, value: Any) -> Any:
    """Return a copy of ``item`` with ``value`` at ``path``; a dict is replaced as a whole."""
    if not path or isinstance(item, dict):
        return value
    first, *rest = path
    if isinstance(first, int):
        new = _replaced(item[first], tuple(rest), value)
        return (*item[:first], new, *item[first + 1 :])
    return dataclasses.replace(item, **{first: _replaced(getattr(item, first), tuple(rest), value)})
