"""The pillar file as a JSON Schema, for editors: completion, meaning and typos while you write.

It takes what ``load`` takes from a person's hand: not blanks around words, nor the list of
nothing but blanks that a form may leave. Rules between keys are beyond a schema.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

from kvmha.core.values import TYPED_MS_PER
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema.fields import (
    Meta,
    class_of,
    classes_of,
    default_of,
    fields_of,
    takes_one_item,
)
from kvmha.model.schema.written import is_list, limits, summary, written

Schema = dict[str, Any]

_EMPTY = "empty"
_SCALAR: Schema = {"type": ["string", "number", "boolean"]}
_OCTET = r"(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)"
_NOT_ZERO = "(?=.*[1-9])"
_NUMBER = r"\d{1,15}(\.\d{1,9})? *"
_SIZE = _NOT_ZERO + _NUMBER + "([kKmMgGtTpP][iI]?[bB]?|[iI]?[bB])"


def json_schema(cls: type = ClusterSpec) -> Schema:
    """Return the JSON Schema (draft 2020-12) of a pillar file: ``cls`` below the key ``kvmha``.

    Unknown keys are mistakes everywhere but beside ``kvmha``: a pillar file may say more.
    """
    return {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "Pillar of kvmha",
        "description": summary(cls),
        "type": "object",
        "properties": {"kvmha": _reference(cls)},
        "required": ["kvmha"],
        "$defs": {
            **{inner.__name__: _object(inner) for inner in classes_of(cls)},
            _EMPTY: {"description": "An empty value selects the default.", "enum": ["", None]},
        },
    }


def schema_text(cls: type = ClusterSpec) -> str:
    """Return the schema as the text of a file."""
    return json.dumps(json_schema(cls), indent=2, ensure_ascii=False) + "\n"


def _object(cls: type) -> Schema:
    schema: Schema = {
        "description": summary(cls),
        "type": "object",
        "properties": {
            key: _property(cls, name, meta)
            for name, meta in fields_of(cls)
            for key in filter(None, (name, meta.alias))
        },
        "additionalProperties": False,
    }
    required = [name for name, meta in fields_of(cls) if meta.required]
    kinds = _kinds(cls)
    required = [name for name in required if name not in getattr(cls, "OPTIONAL_IF_ABSENT", ())]
    if cls is ClusterSpec:
        kinds.append(_memory_of_vms())
    schema |= {"required": required} if required else {}
    return schema | ({"allOf": kinds} if kinds else {})


def _memory_of_vms() -> Schema:
    """Return the rule that a VM needs ``memory``, unless it is absent or has it by default."""
    is_absent = {"properties": {"state": {"const": "absent"}}, "required": ["state"]}
    is_set = {"not": {"$ref": f"#/$defs/{_EMPTY}"}}
    defaults = {"type": "object", "properties": {"memory": is_set}, "required": ["memory"]}
    vms = {"items": {"if": is_absent, "else": {"required": ["memory"]}}}
    return {
        "if": {"properties": {"vm_defaults": defaults}, "required": ["vm_defaults"]},
        "else": {"properties": {"vms": vms}},
    }


def _kinds(cls: type) -> list[Schema]:
    """Return what holds for objects of each kind: keys of other kinds stay empty."""
    narrow = [(name, meta) for name, meta in fields_of(cls) if meta.only]
    if not narrow:
        return []
    key, of_kind = next((name, meta) for name, meta in fields_of(cls) if meta.choices)
    default = default_of(cls, key)
    conditions: list[Schema] = []
    for kind in of_kind.choices:
        foreign = {name: _absent(meta) for name, meta in narrow if kind not in meta.only}
        if not foreign:
            continue
        if kind == default:
            when: Schema = {"properties": {key: {"enum": [kind, "", None]}}}
        else:
            when = {"properties": {key: {"const": kind}}, "required": [key]}
        conditions.append({"if": when, "then": {"properties": foreign}})
    return conditions


def _absent(meta: Meta) -> Schema:
    values: list[Any] = [None, *([] if meta.blank else [""]), *([[]] if meta.many else [])]
    return {"enum": values}


def _property(cls: type, name: str, meta: Meta) -> Schema:
    within = limits(meta)
    schema: Schema = {"description": f"{meta.doc} ({within})" if within else meta.doc}
    default = None if class_of(meta) else written(default_of(cls, name), meta)
    if default is not None:
        schema["default"] = default
    if meta.example is not None:
        schema["examples"] = [meta.example]
    value = _value(meta)
    if meta.required:
        return schema | value
    return schema | {"anyOf": [value, {"$ref": f"#/$defs/{_EMPTY}"}]}


def _value(meta: Meta) -> Schema:
    schema: Schema = {"enum": list(meta.choices)} if meta.choices else _SHAPES[meta.kind](meta)
    if meta.kind == "permission":
        schema = {"anyOf": [schema, _SHAPES[meta.kind](meta)]}
    if bare := meta.bare_mib:
        schema |= {"type": ["string", "integer"], "minimum": bare[0], "maximum": bare[-1]}
    if not is_list(meta):
        return schema
    items = {"type": "array", "items": schema} | ({"minItems": 1} if meta.required else {})
    return {"anyOf": [items, schema]} if takes_one_item(meta) else items


def _reference(cls: type | None) -> Schema:
    assert cls is not None, "a key that holds objects declares their class"
    return {"$ref": f"#/$defs/{cls.__name__}"}


def _pattern(pattern: str) -> Callable[[Meta], Schema]:
    return lambda _meta: {"type": "string", "pattern": f"^{pattern}$"}


def _any_case(*keywords: str) -> str:
    """Return a pattern for the words: JSON Schema's have no flag that ignores case."""
    return "|".join(
        "".join(f"[{char}{char.upper()}]" if char.isalpha() else char for char in keyword)
        for keyword in keywords
    )


def _integer(meta: Meta) -> Schema:
    schema: Schema = {"type": ["integer", "string"], "pattern": r"^[+-]?\d{1,15}(\.0*)?$"}
    bounds = {"minimum": meta.minimum, "maximum": meta.maximum}
    return schema | {name: bound for name, bound in bounds.items() if bound is not None}


def _hour(meta: Meta) -> Schema:
    in_base_60 = {"type": "integer", "multipleOf": 60, "minimum": 60, "maximum": 23 * 60}
    return {"anyOf": [_integer(meta), _pattern(r"([01]?\d|2[0-3]):00")(meta), in_base_60]}


def _boolean(_meta: Meta) -> Schema:
    # YAML 1.2, which editors speak, reads `yes` as text; so does 1.1 in quotes.
    spellings = _any_case("true", "yes", "on", "y", "false", "no", "off", "n")
    return {
        "type": ["boolean", "string", "integer"],
        "pattern": f"^({spellings}|0|1)$",
        "minimum": 0,
        "maximum": 1,
    }


_SHAPES: dict[str, Callable[[Meta], Schema]] = {
    "text": _pattern(r"[^\u0000-\u001f]*"),
    "word": lambda _meta: _SCALAR,
    "name": _pattern("[A-Za-z0-9_][A-Za-z0-9_.-]*"),
    "integer": _integer,
    "hour": _hour,
    "boolean": _boolean,
    "duration": _pattern(f"{_NOT_ZERO}({_NUMBER}({_any_case(*TYPED_MS_PER)}) *)+"),
    "size": _pattern(_SIZE),
    "rate": _pattern(f"{_SIZE} *(/s|/sec|ps)?"),
    "address": _pattern(rf"({_OCTET}(\.{_OCTET}){{3}}|[0-9A-Fa-f:]*:[0-9A-Fa-f:.]*(%.+)?)"),
    "path": _pattern(r"(?!.*/\.\.(/|$))/[^\s;]*"),
    "device": _pattern(r"(?!.*/\.\.(/|$))/[^\s;]*"),
    "scalars": lambda _meta: {"type": "object", "additionalProperties": _SCALAR},
    "permission": lambda meta: {
        "type": "object",
        "propertyNames": {"enum": list(meta.choices)},
        "additionalProperties": {"type": "array", "items": {"type": "string"}},
    },
    "nvsets": lambda meta: {
        "anyOf": [
            {"type": "object", "additionalProperties": _SCALAR},
            {"type": "array", "items": _reference(class_of(meta))},
        ]
    },
    "object": lambda meta: _reference(class_of(meta)),
}
