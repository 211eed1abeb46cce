"""``ocf:kvmha:lvmlockd``: the distribution's agent, whose stop first releases all volumes."""

from __future__ import annotations

from kvmha.stack.agents.scripts import script

AGENT = "ocf:kvmha:lvmlockd"
STOCK = "ocf:heartbeat:lvmlockd"

SCRIPT = script("lvmlockd")
