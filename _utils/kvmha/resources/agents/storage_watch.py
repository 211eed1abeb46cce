"""``ocf:kvmha:StorageWatch``: finds the host that cannot reach a disk that another host can."""

from __future__ import annotations

from kvmha.agents.scripts import script
from kvmha.agents.state import STORAGE_REPORT

AGENT = "ocf:kvmha:StorageWatch"
REPORT = STORAGE_REPORT

SCRIPT = script("StorageWatch")
