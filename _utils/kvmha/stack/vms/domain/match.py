"""Which element of one domain XML is which of another: by what identifies it, else by its like."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, TypeAlias

from lxml import etree

from kvmha.stack.vms.domain.defaults import is_same, normalized

Element: TypeAlias = Any  # lxml brings no types

# What tells an element from its siblings of the same name; all of it must be there.
IDENTITY = {
    "disk": ("target@dev",),
    "interface": ("mac@address",),
    "controller": ("@type", "@index"),
    "channel": ("target@name",),
    "filesystem": ("target@dir",),
    "input": ("@type", "@bus"),
    "graphics": ("@type",),
    "timer": ("@name",),
    "feature": ("@name",),
    "entry": ("@name",),
    "event": ("@name",),
    "parameter": ("@name",),
    "cell": ("@id",),
    "sibling": ("@id",),
    "memnode": ("@cellid",),
    "vcpupin": ("@vcpu",),
    "iothreadpin": ("@iothread",),
}
_PCI = ("domain", "bus", "slot", "function")
# Of several like these one more is one more device, never another in the place of the first.
_MANY = ("disk", "controller", "channel", "filesystem", "input", "hostdev", "redirdev")
# Lists that are said whole: what is not among them is not wanted.
WHOLE = ("boot", "page", "tag", "host", "vcpusched", "codec")
_KIND = ("@type", "@model", "@bus", "@mode", "target@type", "source/address@bus", "source@network")


def children(element: Element) -> Iterator[tuple[str, Element]]:
    """Yield the child elements, each with a name that is its own among its siblings."""
    counts: dict[str, int] = {}
    for child in element:
        name = child.tag
        if not isinstance(name, str):
            continue  # a comment
        if name[0] == "{":
            name = name.rpartition("}")[2]
        elif (name in IDENTITY or name == "hostdev") and (key := identity(child)):
            name = f"{name}[{key}]"
        count = counts[name] = counts.get(name, 0) + 1
        yield (name if count == 1 else f"{name}[{count}]"), child


def pairs(have: Element, want: Element) -> Iterator[tuple[Element | None, Element]]:
    """Yield each child of ``want`` with the child of ``have`` that it means, or None."""
    unmatched = dict(children(have))
    unresolved = []
    for name, child in children(want):
        if name in unmatched and _fits(unmatched[name], child):
            yield unmatched.pop(name), child
        else:
            unresolved.append(child)
    for child in unresolved:
        like = _like(unmatched, child)
        yield (unmatched.pop(like) if like else None), child


def identity(element: Element) -> str:
    """Return what tells ``element`` from its siblings of the same name, or nothing."""
    if element.tag == "hostdev":
        return _host_device(element.find("source"))
    values = [_value(element, path) for path in IDENTITY.get(element.tag, ())]
    return ("" if element.tag == "controller" else ".").join(values) if all(values) else ""


def _host_device(source: Element | None) -> str:
    """Return what tells a device of the host from others; USB: the model before the port."""
    if source is None:
        return ""
    model = [_value(source, path) for path in ("vendor@id", "product@id")]
    if all(model):
        return ":".join(model)
    values = []
    for element in sorted(source.iter(etree.Element), key=lambda child: str(child.tag)):
        if element is not source:
            attributes = {
                name: normalized(value) for name, value in element.items() if name != "type"
            }
            if set(_PCI) - {"domain"} <= set(attributes):
                attributes = {name: attributes.get(name, "0") for name in _PCI}
            values += [value for _, value in sorted(attributes.items())]
        values.append((element.text or "").strip())
    return ".".join(filter(None, values))


def _fits(have: Element, want: Element) -> bool:
    """Tell whether elements with the same name may be one: named ones are, others by their kind."""
    return want.tag not in (*_MANY, "console") or bool(identity(want)) or _alike(have, want)


def _like(unmatched: dict[str, Element], want: Element) -> str:
    same = [
        name
        for name, candidate in unmatched.items()
        if candidate.tag == want.tag and not _differs(candidate, want)
    ]
    alike = [name for name in same if _alike(unmatched[name], want)]
    if alike or want.tag in (*_MANY, "console") or identity(want):
        return alike[0] if alike and not identity(want) else ""
    return same[0] if same else ""


def _differs(have: Element, want: Element) -> bool:
    """Tell whether both are named, each otherwise."""
    return bool(identity(have) and identity(want)) and identity(have) != identity(want)


def _alike(have: Element, want: Element) -> bool:
    for path in _KIND:
        mine, other = _value(want, path), _value(have, path)
        name = path.rpartition("@")[2]
        if mine and other and not is_same(want, name, other, mine):
            return False
    return True


def _value(element: Element, path: str) -> str:
    child_path, _, name = path.partition("@")
    child = element.find(child_path) if child_path else element
    value = "" if child is None else child.get(name, "")
    return value.lower() if name == "address" else value
