"""What a form has no field for: YAML in its one field ``yaml``, laid over the other fields.

A mapping is merged key by key, a list of things with names by their names; anything else is
replaced. So ``vms: [{name: web1, domain: {...}}]`` adds to the VM that the form describes. A key
with nothing below it, as YAML reads items that are not indented, leaves the fields as they are.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

import yaml

from kvmha.core import limits
from kvmha.core.errors import InvalidInput, Problem

KEY = "yaml"
_JINJA = re.compile(r"\{[{%#]")


class _Loader(yaml.SafeLoader):
    """Refuses a key that is there twice, as Salt does in a pillar; PyYAML keeps the last.

    The text is read on the server, too, and not by who wrote it. Aliases are refused: nine lines of
    them become gigabytes. So is what is nested deeper than Python follows.
    """

    _depth = 0

    def compose_node(self, parent: yaml.Node | None, index: Any) -> yaml.Node | None:
        """Return the next node with all below it."""
        line = self.peek_event().start_mark.line + 1  # type: ignore[no-untyped-call]
        if self.check_event(yaml.AliasEvent):
            raise _invalid(
                f"line {line}: aliases (*NAME) are not allowed in a form", "repeat the value"
            )
        if self._depth == limits.PILLAR_DEPTH.most:
            hint = "close all brackets, and check the structure against the pillar reference"
            raise _invalid(f"line {line}: {limits.PILLAR_DEPTH.excess}", hint)
        self._depth += 1
        node = super().compose_node(parent, index)
        self._depth -= 1
        return node

    def construct_object(self, node: yaml.Node, deep: bool = False) -> Any:
        """Return what ``node`` stands for; PyYAML lets errors of Python out, as for 2026-02-30."""
        try:
            return super().construct_object(node, deep=deep)
        except (AttributeError, KeyError, ValueError):
            line = node.start_mark.line + 1
            raise _invalid(f"line {line}: invalid number or date", "put it in quotes") from None

    def construct_mapping(self, node: yaml.MappingNode, deep: bool = False) -> dict[Any, Any]:
        """Return the mapping that ``node`` stands for."""
        known = set()
        for key in (key for key, _ in node.value if isinstance(key, yaml.ScalarNode)):
            if key.value in known:
                message = f"line {key.start_mark.line + 1}: {key.value} is a duplicate key"
                raise _invalid(message, "merge the two into one key")
            known.add(key.value)
        return super().construct_mapping(node, deep=deep)


def merge(document: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return ``document`` with what its key ``yaml`` says; that key stays, empty.

    So a document that comes from a form can be told from one that somebody wrote.
    Raises InvalidInput for a text that is no YAML, and for one that changes which cluster this is:
    a server gives corosync's key by the fields of the form.
    """
    if KEY not in document:
        return document
    fields = {key: value for key, value in document.items() if key != KEY}
    text = document[KEY]
    if text is None or not str(text).strip():
        return {**fields, KEY: ""}
    combined: Mapping[str, Any] = _merge_values(fields, _parse(str(text)))
    if "nodes" in fields and _members(combined) != _members(fields):
        hint = "use the form's own fields for the cluster's name and its nodes"
        raise _invalid("sets a cluster name or nodes that differ from the form", hint)
    return {**combined, KEY: ""}


def _parse(text: str) -> Mapping[str, Any]:
    if len(text) > limits.FORM.most:
        raise InvalidInput("pillar kvmha", [limits.problem(KEY, limits.FORM)])
    try:
        data = yaml.load(text, _Loader)
    except yaml.YAMLError as error:
        mark = getattr(error, "problem_mark", None)
        where = f"line {mark.line + 1}: " if mark else ""
        why = getattr(error, "problem", None) or "has a character that YAML does not allow"
        hint = "indent with spaces, as in a pillar"
        if mark and any(map(_JINJA.search, text.splitlines()[mark.line : mark.line + 1])):
            hint = "write the value itself: a form is not rendered by Jinja"
        raise _invalid(f"is not YAML: {where}{why}", hint) from None
    if isinstance(data, Mapping) and set(data) == {"kvmha"}:  # pasted from a pillar file
        data = data["kvmha"]
    if data is None:  # comments
        return {}
    if not isinstance(data, Mapping):
        hint = "for example: placement: {apart: [{vms: [db1, ap1]}]}"
        raise _invalid("contains no pillar keys", hint)
    return data


def _merge_values(base: Any, new: Any) -> Any:
    if new is None:
        return base
    if isinstance(base, Mapping) and isinstance(new, Mapping):
        changed = {
            key: _merge_values(base[key], value) if key in base else value
            for key, value in new.items()
        }
        return {**base, **changed}
    named = isinstance(base, list) and isinstance(new, list) and new and all(map(_name, new))
    return _merge_by_name(base, new) if named else new


def _merge_by_name(base: list[Any], new: list[Any]) -> list[Any]:
    """Return ``base`` with ``new``; a name that is there twice stays so, and is refused later."""
    left, items = [*new], []
    for item in base:
        named = [other for other in left if _name(other) == _name(item)]
        if named:
            left.remove(named[0])
        items.append(_merge_values(item, named[0]) if named else item)
    return [*items, *left]


def _name(item: Any) -> str:
    return str(item.get("name") or "").strip() if isinstance(item, Mapping) else ""


def _members(document: Mapping[str, Any]) -> tuple[str, list[str]]:
    nodes = document.get("nodes")
    listed = nodes if isinstance(nodes, list) else []
    ids = [str(node.get("minion") or "").strip() or _name(node) for node in listed if _name(node)]
    return _name(document.get("cluster")), ids


def _invalid(message: str, hint: str) -> InvalidInput:
    return InvalidInput("pillar kvmha", [Problem(KEY, message, hint, "NOT_YAML")])
