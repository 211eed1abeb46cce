"""The memory that Pacemaker counts, without asking Pacemaker."""

from __future__ import annotations

from kvmha.stack.host import host
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import room


def counted() -> room.Room:
    """Return the memory that Pacemaker counts, from this host's copy of the CIB."""
    text = host.cib()
    if "placement-strategy" not in text:
        return room.Room()
    return room.read(cib.parse(text).find("configuration"))
