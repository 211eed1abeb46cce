"""The generation ID, whose change tells a guest that it was rolled back or cloned.

We store a value in the domain XML: for an empty ``<genid/>``, libvirt would make up another
at each start of our transient domains. Source: QEMU's docs/specs/vmgenid.

The metadata records the ID before the first rollback. While the pillar names that one, it has not
been edited, and a deployment keeps the renewed ID.
"""

from __future__ import annotations

import uuid

from lxml import etree

from kvmha.stack.vms.domain.format import Element

_NAMESPACE = "urn:kvmha:generation:1"
_RECORD = f"{{{_NAMESPACE}}}renewed"


def renew(root: Element, original: Element | None = None) -> None:
    """Give a domain that has a generation ID a new one. A copy names its ``original``."""
    _set(root, str(uuid.uuid4()), _first(root if original is None else original))


def carry_over(root: Element, current: Element) -> None:
    """Give an older XML of a domain the ID of the ``current`` one."""
    if value := current.findtext("genid"):
        _set(root, value, _first(current))


def keep(wanted: Element, stored: Element | None, *, is_preview: bool) -> None:
    """Give ``wanted`` the ID that is ``stored``, unless the pillar names a new one."""
    had = None if stored is None else stored.findtext("genid")
    for element in wanted.iterfind("genid"):
        if had and _digits(element.text or "") in ("", _first(stored)):
            element.text = had
        elif had is None and not element.text:
            element.text = "(a new one)" if is_preview else str(uuid.uuid4())


def _first(root: Element) -> str:
    value, record = root.findtext("genid", ""), root.find(f"metadata/{_RECORD}")
    is_renewed = record is not None and record.get("to") == value
    return _digits(record.get("from", "") if is_renewed else value)


def _digits(value: str) -> str:
    return "".join(filter(str.isalnum, value.lower()))


def _set(root: Element, value: str, first: str) -> None:
    for element in root.findall("genid"):
        element.text = value
        etree.strip_elements(root, _RECORD)
        if first != _digits(value):
            metadata, *_ = root.findall("metadata") or [etree.SubElement(root, "metadata")]
            renewal = {"from": first, "to": value}
            etree.SubElement(metadata, _RECORD, renewal, nsmap={"generation": _NAMESPACE})
