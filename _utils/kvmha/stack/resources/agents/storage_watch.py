"""``ocf:kvmha:StorageWatch``: finds the host that cannot reach a disk that another host can."""

from __future__ import annotations

from kvmha.stack.agents.scripts import script

AGENT = "ocf:kvmha:StorageWatch"

SCRIPT = script("StorageWatch")
