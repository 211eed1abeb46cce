"""Laying a wanted domain XML over one that exists, and the record of which values are the pillar's.

The record is in the metadata of the XML, since libvirt keeps metadata of foreign namespaces: the
address of every value and device that came from the pillar. What is recorded and no longer
wanted is removed; what was never recorded stays: it was added by hand, or by libvirt.
"""

from __future__ import annotations

import copy
import functools
from collections.abc import Iterable
from itertools import repeat
from typing import TypeAlias

from lxml import etree

from kvmha.core.xml_text import select, text_of
from kvmha.stack.vms.domain import defaults, match, overlays
from kvmha.stack.vms.domain.format import NAMESPACE, OWNED, Element, Value, devices_by_name, walk

Place: TypeAlias = tuple[Element, str]  # an element and its attribute, or nothing for its text

_OTHER_WHEN_TYPE_CHANGES = ("disk", "interface", "serial", "console")
# An identity that a machine keeps, whatever the pillar says later.
_KEPT = "uuid"
# Attributes that libvirt repeats in a child: element, attribute, path of the child, its attribute.
_REPEATED = (("graphics", "listen", "listen[@type='address']", "address"),)
# Elements that kvmha appends after a merge. None of them identifies its parent.
_APPENDED = "metadata | devices/controller | devices/*/address"


def merge(observed: Element, desired: Element) -> Element:
    """Return ``observed`` with all that ``desired`` says, without what the pillar no longer says.

    What neither mentions stays. A uuid stays too: it is the identity that the guest knows. So
    does what libvirt made of the words of ``desired`` (``domain_defaults``), and the overlay that
    a snapshot has put on a disk.
    """
    result = copy.deepcopy(observed)
    if _is_made_from(observed, desired):
        return result
    recorded = owned(observed)
    devices, values = devices_by_name(result), walk(result)
    repeated = _repeated(result)
    overlay = _Overlay()
    overlay.lay(result, overlays.following(desired, observed))
    for name, device in devices.items():
        if name in recorded and device not in overlay.devices and device.getparent() is not None:
            device.getparent().remove(device)
    for path, element, name, _ in values:
        if path in recorded and not overlay.wants(element, name):
            _take_out(element, name, overlay.whole | {element for element, _ in overlay.places})
    _repeat(repeated, overlay)
    if etree.tostring(result) != etree.tostring(observed, with_tail=False):
        devices, values = devices_by_name(result), walk(result)
    _record(
        result,
        [name for name, device in devices.items() if device in overlay.devices],
        [value for value in values if overlay.wants(value[1], value[2])],
    )
    return result


def _is_made_from(observed: Element, desired: Element) -> bool:
    """Return True for the usual case: ``desired`` to the letter, with its record and addresses."""
    mark = observed.find(f"metadata/{OWNED}")
    if mark is None or not _extends(observed, desired, {mark, *select(observed, _APPENDED)}):
        return False
    return bool(mark.text == _record_text(devices_by_name(desired), walk(desired)))


def _extends(have: Element, want: Element, appended: set[Element]) -> bool:
    """Return True if both are equal, except for last children of ``have`` that are ``appended``."""
    if have.tag != want.tag or have.text != want.text or have.items() != want.items():
        return bool(have.tag == want.tag == OWNED)
    count = len(want)
    if len(have) != count and (len(have) < count or not appended.issuperset(have[count:])):
        return False
    return not count or all(map(_extends, have, want, repeat(appended)))


def mark_owned(root: Element) -> None:
    """Record every value and device of ``root`` as the pillar's."""
    _record(root, devices_by_name(root), walk(root))


def owned(root: Element) -> frozenset[str]:
    """Return the addresses of the values and devices that are recorded as the pillar's."""
    return _addresses(root.findtext(f"metadata/{OWNED}") or "")


@functools.lru_cache(maxsize=4)
def _addresses(record: str) -> frozenset[str]:
    return frozenset(name.replace("%20", " ") for name in record.split())


def marker(names: Iterable[str], memory: int, refused: Iterable[str]) -> str:
    """Return the record of a running domain as XML, without the namespace that libvirt adds.

    It has its addresses, the memory that it was asked for, and the changes that it has refused.
    """
    element = etree.Element("owned", memory=str(memory), refused=" ".join(sorted(refused)))
    element.text = _listed(sorted(names))
    return text_of(element)


def asked_memory(root: Element) -> int:
    """Return the bytes that a running domain was last asked to make do with; 0: never asked."""
    mark = root.find(f"metadata/{OWNED}")
    return int(mark.get("memory", 0)) if mark is not None else 0


def ask_memory_at_start(root: Element) -> None:
    """Record the balloon's size: a guest has all its memory until its driver has started."""
    mark, sizes = root.find(f"metadata/{OWNED}"), select(root, "memory | currentMemory")
    wanted = {defaults.size_of(size) or 0 for size in sizes}
    mark.attrib.clear()
    if len(wanted) > 1:
        mark.set("memory", str(min(wanted)))


def refused(root: Element) -> set[str]:
    """Return the changes that a running domain has refused since its start."""
    mark = root.find(f"metadata/{OWNED}")
    return set(mark.get("refused", "").split()) if mark is not None else set()


class _Overlay:
    """Lays one element over another, and remembers the places and devices that were wanted.

    ``whole`` are the elements of which every place was.
    """

    def __init__(self) -> None:
        self.places: set[Place] = set()
        self.whole: set[Element] = set()
        self.devices: set[Element] = set()

    def wants(self, element: Element, name: str) -> bool:
        """Return True if the attribute ``name`` of ``element``, or its text, was wanted."""
        return element in self.whole or (element, name) in self.places

    def lay(self, have: Element, want: Element) -> None:
        """Make ``have`` say all that ``want`` says."""
        if have.tag in _OTHER_WHEN_TYPE_CHANGES and not _is_type(have, want.get("type")):
            for child in list(have):
                have.remove(child)
            have.attrib.clear()
        same = defaults.sized(have, want)
        for name, value in want.attrib.items():
            self.places.add((have, name))
            if name in same or defaults.is_same(want, name, have.get(name, "\0"), value):
                continue
            have.set(name, value)
        text = (want.text or "").strip()
        if text or not (len(want) or want.attrib):  # of an empty element that it is there
            self.places.add((have, ""))
            if text != (have.text or "").strip():
                have.text = want.text
        if len(want):
            self._lay_children(have, want)

    def _lay_children(self, have: Element, want: Element) -> None:
        for existing, child in list(match.pairs(have, want)):
            if child.tag == OWNED:
                continue
            if existing is None and defaults.is_default(child):
                continue
            element = existing
            if child.tag == "devices":  # each of them is recorded
                element = etree.SubElement(have, child.tag) if existing is None else existing
                self.lay(element, child)
            elif existing is None:
                element = copy.deepcopy(child)
                have.append(element)
                self._claim(element)
            elif _is_equal(existing, child):
                self._claim(existing)
            elif child.tag != _KEPT:
                self.lay(existing, child)
            if have.tag == "devices":
                self.devices.add(element)
        for tag in {child.tag for child in want.iterchildren(*match.WHOLE)}:
            for extra in have.findall(tag)[len(want.findall(tag)) :]:
                have.remove(extra)

    def _claim(self, element: Element) -> None:
        if element.tag != _KEPT:
            self.whole.update(element.iter())


def _is_type(have: Element, kind: str | None) -> bool:
    if not kind:
        return True
    source = have.find("source")
    by_network = source is not None and "network" in source.attrib
    if have.tag == "interface" and by_network != (kind == "network"):
        return False  # one that runs is of the type that its network is made of
    return defaults.is_same(have, "type", have.get("type", ""), kind)


def _is_equal(have: Element, want: Element) -> bool:
    """Tell whether ``have`` means just what ``want`` says, though perhaps in another unit."""
    if len(have) != len(want) and _count(have) != _count(want):
        return False
    if etree.tostring(have) == etree.tostring(want):
        return True
    return bool(defaults.canonical(have) == defaults.canonical(want))


def _count(element: Element) -> int:
    return sum(not defaults.is_default(child) for child in element.iterchildren("*"))


def _take_out(element: Element, name: str, desired: set[Element]) -> None:
    """Take out an attribute, or the text, and every element that is then empty and not wanted."""
    if name:
        element.attrib.pop(name, None)
    else:
        element.text = None
        if element.tag in defaults.SIZES:
            element.attrib.pop("unit", None)
    parent = element.getparent()
    while parent is not None and not (len(element) or element.attrib or element.text):
        if element in desired:
            return
        parent.remove(element)
        element, parent = parent, parent.getparent()


_Repeated = tuple[Element, str, str | None, Element, str]


def _repeated(root: Element) -> list[_Repeated]:
    """Return the attributes that libvirt has written twice: where, their value, and again where."""
    duplicates = []
    for tag, name, path, again in _REPEATED:
        for element in root.iter(tag):
            child = element.find(path)
            if child is not None and child.get(again) == element.get(name):
                duplicates.append((element, name, element.get(name), child, again))
    return duplicates


def _repeat(repeated: list[_Repeated], overlay: _Overlay) -> None:
    """Change the second place of a value as the first was, where nobody asked for the second."""
    for element, name, old, child, again in repeated:
        new = element.get(name)
        if new == old or overlay.wants(child, again) or child.getparent() is None:
            continue
        if new is None:
            child.getparent().remove(child)
        else:
            child.set(again, new)


def _record(root: Element, devices: Iterable[str], values: Iterable[Value]) -> None:
    metadata = root.find("metadata")
    if metadata is None:
        metadata = etree.SubElement(root, "metadata")
    mark = metadata.find(OWNED)
    if mark is None:
        mark = etree.SubElement(metadata, OWNED, nsmap={"kvmha": NAMESPACE})
    mark.text = _record_text(devices, values)


def _record_text(devices: Iterable[str], values: Iterable[Value]) -> str:
    return _listed([*devices, *(path for path, at, _, _ in values if at.tag != _KEPT)])


def _listed(names: Iterable[str]) -> str:
    return " ".join([name.replace(" ", "%20") for name in dict.fromkeys(names)])
