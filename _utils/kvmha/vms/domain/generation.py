"""The generation ID, whose change tells a guest that it was rolled back or cloned.

The stored domain XML always has a value: for an empty ``<genid/>``, libvirt would make up another
at each start of our transient domains. Source: QEMU's docs/specs/vmgenid.
"""

from __future__ import annotations

import uuid

from kvmha.vms.domain.format import Element


def renew(root: Element) -> None:
    """Give a domain that has a generation ID a new one."""
    for element in root.iterfind("genid"):
        element.text = str(uuid.uuid4())
