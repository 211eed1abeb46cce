"""``ocf:kvmha:Filesystem``: the distribution's agent, checked against the kernel's mount table."""

from __future__ import annotations

from kvmha.stack.agents.scripts import script

AGENT = "ocf:kvmha:Filesystem"
STOCK = "ocf:heartbeat:Filesystem"

SCRIPT = script("Filesystem")
