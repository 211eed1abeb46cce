"""Parses, renders and compares libvirt's domain XML, and gives each value in it an address.

An address is the dotted path of an element, without the levels ``domain`` and ``devices``. If an
element can occur several times, a key in brackets selects one. An attribute follows ``@``.
Examples: ``memory``, ``os.type@machine``, ``disk[hda].source@file``,
``interface[52:54:00:1c:2b:3a].source@bridge``.

Source: https://libvirt.org/formatdomain.html.
"""

from __future__ import annotations

import copy
import re
from functools import partial
from typing import Any, TypeAlias

from lxml import etree

from kvmha.core import limits, records, secrets, xml_text
from kvmha.core import values as core_values
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change
from kvmha.stack.vms.domain import defaults, match

Element: TypeAlias = Any  # lxml brings no types
# Address, element, attribute (empty for the element's text), and the value.
Value: TypeAlias = tuple[str, Element, str, str]

NAMESPACE = "urn:kvmha:domain:1"
OWNED = f"{{{NAMESPACE}}}owned"
_OUR_METADATA = re.compile(r"\{urn:kvmha:\w+:(\d{1,9})\}")  # with the version of its format
_UNFINISHED = "unfinished-restore"
_ALONE = ".//*[not(*)]/comment() | .//*[not(*)]/processing-instruction()"
_WRAPPERS = ("domain", "devices")
# Adding or removing one of these devices is reported as a single change.
_KEYED = ("disk", "interface", "channel", "watchdog", "hostdev")


def parse(text: str | bytes, *, where: str = "domain XML") -> Element:
    """Parse a domain XML, and return its root element.

    Raises KvmhaError if ``text`` is not a domain XML. ``where`` names its origin in that error.
    """
    hint = "repair the file, or move it away"
    root = xml_text.parse(text, where, hint=hint, limit=limits.DOMAIN, remove_blank_text=True)
    if root.tag == _UNFINISHED:
        command = root.get("command", "")
        raise KvmhaError(f"{where}: the restore of this VM has not finished", hint=command)
    if root.getroottree().docinfo.doctype:
        raise KvmhaError(
            f"{where} has a DOCTYPE", hint="remove the DOCTYPE; libvirt never writes one"
        )
    if root.tag != "domain":
        raise KvmhaError(f"{where} describes a <{root.tag}>, not a <domain>")
    may_have_remarks = isinstance(text, bytes) or "<!--" in text or "<?" in text
    for remark in root.xpath(_ALONE) if may_have_remarks else ():
        remark.getparent().addprevious(remark)  # an element with only comments is empty
    for element in root.iterfind("metadata/*"):
        if (ours := _OUR_METADATA.match(element.tag)) and int(ours[1]) > 1:
            raise records.NewerFormat(where, int(ours[1]))
    return root


def unfinished(name: str, command: str) -> str:
    """Return a placeholder XML for a VM that must not start before ``command`` has run."""
    root = etree.Element(_UNFINISHED, command=command)
    add(root, "name", name)  # the resource agent stops a VM by it
    return render(root)


def is_unfinished(text: str) -> bool:
    """Return True if ``text`` is the placeholder XML of a VM whose restore has not finished."""
    return text.startswith(f"<{_UNFINISHED}")


def render(root: Element) -> str:
    """Return the XML as text, two spaces a level, with a newline at its end."""
    return xml_text.indented(copy.deepcopy(root))


def add(parent: Element, tag: str, text: str | None = None, **attributes: str) -> Element:
    """Append an element to ``parent`` and return it."""
    element = etree.SubElement(parent, tag, attributes)
    element.text = text
    return element


def devices_by_name(root: Element) -> dict[str, Element]:
    """Return the device elements of a domain by name, such as ``disk[vda]``."""
    return dict(_device_list(root))


def values(root: Element) -> dict[str, str]:
    """Return every value of a domain XML, keyed by its address. Passwords are hidden.

    The metadata in which kvmha lists the values that came from the pillar is left out.
    """
    return {path: secrets.shown(name, value) or "" for path, _, name, value in walk(root)}


def diff(name: str, old: Element, new: Element) -> list[Change]:
    """Return the differences between two XMLs of domain ``name``.

    Adding or removing a whole disk or interface is one change.
    """
    was, now = ({path: value for path, _, _, value in walk(root)} for root in (old, new))
    had, has = _devices(old), _devices(new)
    came, went = has - had, had - has
    changes = []
    for device in sorted(went):
        source = describe(old, device)
        changes.append(Change(Action.DELETE, f"domain:{name}:{device}", source, None))
    for device in sorted(came):
        source = describe(new, device)
        changes.append(Change(Action.CREATE, f"domain:{name}:{device}", None, source))
    for address in [*was, *(address for address in now if address not in was)]:
        before, after = was.get(address), now.get(address)
        if before != after and device_of(address) not in came | went:
            show = partial(secrets.shown, address.rpartition("@")[2])
            where = f"domain:{name}:{address}"
            changes.append(Change.between(where, show(before), show(after)))
    return changes


def describe(root: Element, device: str) -> str:
    """Return the source of a disk or an interface, or the type of any other device."""
    child = next(child for name, child in _device_list(root) if name == device)
    source = child.find("source")
    if child.tag not in ("disk", "interface") and (source is None or not source.attrib):
        source = child
    if source is None:
        return f"type {child.get('type')}" if child.tag == "interface" else "nothing"
    return ", ".join(secrets.shown(*pair) or "" for pair in source.attrib.items())


def disk_files(root: Element) -> dict[str, str]:
    """Return the files of the disks of a domain by target device (``hda``)."""
    return {
        disk.find("target").get("dev", ""): disk.find("source").get("file", "")
        for disk in root.iterfind("devices/disk")
        if disk.find("source") is not None and disk.find("target") is not None
    }


def _device_list(root: Element) -> list[tuple[str, Element]]:
    devices = root.find("devices")
    return [] if devices is None else list(match.children(devices))


def _devices(root: Element) -> set[str]:
    return {name for name, child in _device_list(root) if child.tag in _KEYED}


def device_of(address: str) -> str:
    """Return the first part of an address: ``disk[hda]`` for ``disk[hda].source@file``.

    A name in brackets may contain dots.
    """
    return re.split(r"[.@](?![^\[]*\])", address, maxsplit=1)[0]


def walk(element: Element) -> list[Value]:
    """Return every attribute and text in ``element`` and its descendants.

    The metadata in which kvmha lists the values that came from the pillar is left out.
    """
    found: list[Value] = []
    _collect(element, "", found)
    return found


def _collect(element: Element, path: str, found: list[Value]) -> None:
    """Add the values of ``element``, whose address is ``path``."""
    tag, attributes, has_children = element.tag, element.items(), len(element)
    size = defaults.size_of(element) if tag in defaults.SIZES else None
    for name, value in attributes:
        if size is None or name != "unit":
            found.append((f"{path}@{name}", element, name, value))
    text = (element.text or "").strip()
    if text or not (has_children or attributes):
        found.append(
            (path, element, "", (text or "present") if size is None else core_values.size(size))
        )
    if has_children:
        prefix = "" if not path or tag in _WRAPPERS else f"{path}."
        for name, child in match.children(element):
            if (below := child.tag) != OWNED:
                _collect(child, "" if below in _WRAPPERS else prefix + name, found)
