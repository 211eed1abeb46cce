"""The generation ID, whose change tells a guest that it was rolled back or cloned.

We store a value in the domain XML: for an empty ``<genid/>``, libvirt would make up another
at each start of our transient domains. Source: QEMU's docs/specs/vmgenid.
"""

from __future__ import annotations

import uuid

from kvmha.vms.domain.format import Element


def renew(root: Element) -> None:
    """Give a domain that has a generation ID a new one."""
    for element in root.iterfind("genid"):
        element.text = str(uuid.uuid4())


def keep(wanted: Element, stored: Element | None, *, is_preview: bool) -> None:
    """Give ``wanted`` the ID that is ``stored``: the pillar names only the first one."""
    had = None if stored is None else stored.findtext("genid")
    for element in wanted.iterfind("genid"):
        if had:
            element.text = had
        elif had is None and not element.text:
            element.text = "(a new one)" if is_preview else str(uuid.uuid4())
