"""``ocf:kvmha:controld``: Pacemaker's agent for DLM, which recovers from a stateful merge."""

from __future__ import annotations

from kvmha.stack.agents.scripts import script

AGENT = "ocf:kvmha:controld"
STOCK = "ocf:pacemaker:controld"

SCRIPT = script("controld")
