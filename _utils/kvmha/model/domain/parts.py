"""Fields that the vocabulary of domains is made of.

Values are kept as libvirt writes them. An element that has nothing but attributes is a plain
mapping: its keys are libvirt's names of the attributes. Source:
https://libvirt.org/formatdomain.html.
"""

from __future__ import annotations

from typing import Any

from kvmha.model.schema.fields import field


def xml_value(doc: str, xml: str, example: Any = None, *, one_line: bool = True) -> Any:
    """Return a field for one value, absent by default."""
    return field("word", doc, xml=xml, example=example, default=None, blank=True, one_line=one_line)


def xml_values(doc: str, xml: str, example: Any = None) -> Any:
    """Return a field for the same value of several elements."""
    return field("word", doc, xml=xml, example=example, many=True, default=())


def switch(doc: str, xml: str, *, off: bool = False) -> Any:
    """Return a field that libvirt spells on and off."""
    example = "off" if off else "on"
    return field("text", doc, xml=xml, example=example, choices=("on", "off"), default=None)


def consent(doc: str, xml: str) -> Any:
    """Return a field that libvirt spells yes and no."""
    return field("text", doc, xml=xml, example="yes", choices=("yes", "no"), default=None)


def flag(doc: str, xml: str) -> Any:
    """Return a field that tells whether an empty element is there."""
    return field("boolean", doc, xml=f"{xml}!", example=True, default=False)


def size(doc: str, xml: str, example: str = "4GiB") -> Any:
    """Return a field for an element that holds a size."""
    return field("size", doc, xml=f"{xml}#", example=example, default=None)


def attributes(doc: str, xml: str, example: Any = None) -> Any:
    """Return a field for an element that has nothing but attributes."""
    return field("scalars", doc, xml=f"{xml}@*", example=example, default=dict)


def attributes_of_each(doc: str, xml: str, example: Any = None) -> Any:
    """Return a field for several elements that have nothing but attributes."""
    return field("scalars", doc, xml=f"{xml}@*", example=[example], many=True, default=())


def more(example: Any = None) -> Any:
    """Return the field ``more``: attributes that have no word of their own."""
    return field(
        "scalars",
        "Additional XML attributes that have no key of their own.",
        xml="@*",
        default=dict,
        example=example or {"x": "1"},
    )


def raw() -> Any:
    """Return the field ``raw``: elements that have no word, as they stand."""
    return field(
        "word",
        "Additional child elements that have no key of their own, as XML.",
        xml="*",
        many=True,
        default=(),
        example=["<x y='1'/>"],
    )


def address() -> Any:
    """Return the field ``address`` of a device."""
    return attributes(
        "Device address in the guest. Default: the next free one.",
        "address",
        {"type": "pci", "domain": 0, "bus": 1, "slot": 0, "function": 0},
    )


def alias() -> Any:
    """Return the field ``alias`` of a device."""
    return xml_value("User-defined alias, beginning with `ua-`.", "alias@name", "ua-system")


def boot() -> Any:
    """Return the field ``boot`` of a device."""
    return attributes("Position in the boot order.", "boot", {"order": 1})


def driver(example: Any) -> Any:
    """Return the field ``driver`` of a device."""
    return attributes("Options of the host driver.", "driver", example)
