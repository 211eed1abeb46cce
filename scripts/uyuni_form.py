"""The form of Uyuni and SUSE Multi-Linux Manager for the part of the pillar that fits one.

``uyuni_language`` knows the language of such forms and its traps.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema import form_yaml
from kvmha.model.schema.fields import Meta, class_of, default_of, fields_of
from kvmha.model.schema.written import limits, summary, written, yaml_line

Element = dict[str, Any]

_ALL: tuple[str, ...] = ()
# Keys that say what only a pillar file can: whole documents of others, and the locking daemon, of
# which no SUSE that kvmha supports has more than one.
NOT_ASKED = ("domain", "backend")
# What a form asks, with the keys of each part; all else is said in a pillar file.
PARTS = {
    "cluster": _ALL,
    "nodes": _ALL,
    "fencing": ("sbd",),
    "corosync": ("transport", "token", "consensus", "crypto_cipher", "crypto_hash"),
    "storage": _ALL,
    "libvirt": _ALL,
    "vms": _ALL,
    "time": _ALL,
    "firewalld": _ALL,
    "monitoring": _ALL,
    "consent": _ALL,
    "validate": _ALL,
    "unmanaged": _ALL,
    "deadlines": _ALL,
}
# Fields that are of no use until another one is set. They arrive all the same, so none
# whose default could then be a mistake.
VISIBLE = {"validate.vm": "this.parent.value.failover"}

# Words of keys that have a spelling of their own, in lower case.
_SPELT = {
    spelling.lower(): spelling
    for spelling in (
        *("CIB", "DHCP", "GFS2", "ID", "IQN", "iSCSI", "ISO", "libvirt", "LVM", "MAC", "OCFS2"),
        *("SBD", "vCPUs", "VM", "VMs", "WWID"),
    )
}
# The field for what has none: see ``kvmha.model.schema.form_yaml``.
_MORE = {
    "$name": "More settings (YAML)",
    "$type": "textarea",
    "$rows": 12,
    "$cols": 80,
    "$default": "",
    "$help": "Settings that have no field in this form; see the pillar reference. They are merged "
    "with the fields above, and override fields with the same key. For example placement: "
    "{apart: [{vms: [db1, ap1]}]}.",
}

_NAME = r"[A-Za-z0-9_][\w.\-]*"
_PATH = r"/\S*"
_DURATION = r"\d+(\.\d+)? *(ms|s|min|h)"
_SIZE = r"\d+(\.\d+)? *[KMGTP](iB|B)?"


def form() -> Element:
    """Return the form as ``form.yml`` says it: the keys of ``PARTS`` below ``kvmha``."""
    parts: Element = {"$type": "namespace"}
    for name, meta in fields_of(ClusterSpec):
        if name in PARTS:
            maker = _Maker(name, PARTS[name])
            parts[name] = maker.element(ClusterSpec, name, meta, name, asked=True)
    parts[form_yaml.KEY] = _MORE
    return {"kvmha": parts}


class _Maker:
    """Makes the elements of one part; ``keys`` are those of its top, empty: all."""

    def __init__(self, part: str, keys: tuple[str, ...]) -> None:
        self.part = part
        self.keys = keys
        self.above: list[type] = []

    def element(self, cls: type, name: str, meta: Meta, place: str, *, asked: bool) -> Element:
        """Return the element of a key; ``asked``: the form cannot be saved without it.

        Below a list that may be empty nothing is: the form shows one blank item of it.
        """
        below = class_of(meta)
        asked = asked and meta.required
        result: Element = {"$name": _label(name)}
        if below is not None and meta.many:
            prototype = self._children(below, place, asked=asked)
            result |= {"$type": "edit-group", "$help": _without_markdown(meta.doc), "$default": []}
            result |= {"$itemName": "${i}: ${name}"} if "name" in prototype else {}
            result |= {"$minItems": 1} if asked else {}
            return result | {"$prototype": {"$type": "group", **prototype}}
        if below is not None:
            children = self._children(below, place, asked=asked)
            return result | {
                "$type": "group",
                "$help": _without_markdown(summary(below)),
                **children,
            }
        result |= {"$visible": VISIBLE[place]} if place in VISIBLE else {}
        return result | _leaf(meta, default_of(cls, name), asked=asked)

    def _children(self, cls: type, place: str, *, asked: bool) -> Element:
        self.above.append(cls)
        children = {
            name: self.element(cls, name, meta, f"{place}.{name}", asked=asked)
            for name, meta in fields_of(cls)
            if self._is_asked(cls, name, meta, place)
        }
        self.above.pop()
        return children

    def _is_asked(self, cls: type, name: str, meta: Meta, place: str) -> bool:
        """Tell whether a key is in the form: no class within itself, no kind without an element.

        Nor an object that may be absent, unless ``PARTS`` names it: a form sends all it shows, so
        it would always be there.
        """
        if place == self.part and self.keys:
            return name in self.keys
        if class_of(meta) and not (meta.many or meta.required or default_of(cls, name)):
            return False
        if name in NOT_ASKED:
            return False
        return class_of(meta) not in self.above and ELEMENTS[meta.kind] is not None


def _leaf(meta: Meta, default: Any, *, asked: bool) -> Element:
    make = ELEMENTS[meta.kind]
    assert make is not None, "left out by _is_asked"
    element = make(meta, written(None if meta.many else default, meta)) | {"$help": _help(meta)}
    if asked:
        element["$required"] = True
    if not meta.many:
        return element
    group: Element = {"$type": "edit-group", "$help": element.pop("$help")}
    group["$default"] = written(default or (), meta)
    return group | ({"$minItems": 1} if asked else {}) | {"$prototype": element}


def _label(name: str) -> str:
    """Return the label of a key: ``watchdog_device`` is called "Watchdog device"."""
    first, *rest = [_SPELT.get(part, part) for part in name.split("_")]
    return " ".join([first if first in _SPELT.values() else first.capitalize(), *rest])


def _without_markdown(text: str) -> str:
    """Return a text without Markdown: the browser shows it as it is."""
    return text.replace("`", "'")


def _help(meta: Meta) -> str:
    """Return meaning, limits and an example: a form has no other place for them."""
    within = limits(meta)
    example = meta.example[0] if meta.many and meta.example else meta.example
    bounds = f" {within.capitalize()}." if within else ""
    if meta.choices or meta.kind == "boolean" or example is None:
        return _without_markdown(f"{meta.doc}{bounds}")
    return _without_markdown(f"{meta.doc}{bounds} For example {yaml_line(example)}.")


def _text(pattern: str = "") -> Callable[[Meta, Any], Element]:
    """Return the maker of a line of text; empty always fits, since ``$match`` looks at it too."""

    def make(meta: Meta, default: Any) -> Element:
        if meta.choices:
            return _select(meta.choices, default)
        if meta.lines:
            return {"$type": "textarea", "$rows": 6, "$cols": 80, "$default": default or ""}
        element = {"$type": "text", "$default": "" if default is None else default}
        return element | ({"$match": f"({pattern})?"} if pattern else {})

    return make


def _select(choices: tuple[str, ...], default: Any) -> Element:
    values = [*choices] if default in choices else ["", *choices]
    return {"$type": "select", "$values": values, "$default": default or ""}


def _number(meta: Meta, default: Any) -> Element:
    bounds = {"$min": meta.minimum, "$max": meta.maximum}
    element = {"$type": "number", "$default": "" if default is None else default}
    return element | {name: bound for name, bound in bounds.items() if bound is not None}


def _boolean(_meta: Meta, default: Any) -> Element:
    if default is None:  # neither: left to whoever knows better
        return _select(("true", "false"), default)
    return {"$type": "boolean", "$default": default}


def _scalars(_meta: Meta, default: Any) -> Element:
    key = {"$type": "text", "$name": "Name", "$default": ""}
    prototype = {"$key": key, "$type": "text", "$name": "Value", "$default": ""}
    return {"$type": "edit-group", "$default": default or {}, "$prototype": prototype}


# None: has no place in a form.
ELEMENTS: dict[str, Callable[[Meta, Any], Element] | None] = {
    "text": _text(),
    "name": _text(_NAME),
    "word": _text(),
    "integer": _number,
    "hour": _number,
    "boolean": _boolean,
    "duration": _text(_DURATION),
    "size": _text(_SIZE),
    "rate": _text(),
    "address": _text(),
    "path": _text(_PATH),
    "device": _text(_PATH),
    "scalars": _scalars,
    "permission": _text(),
    "nvsets": None,
    "object": lambda _meta, _default: {},
}
