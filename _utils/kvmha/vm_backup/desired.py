"""The timer that runs the scheduled backups and proofs on a node."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.host.desired_timer import Settings, Timer

TIMER = Timer(
    "kvmha-backups",
    "Scheduled backups of virtual machines",
    "kvmha.vm_backup.system_timer",
    "/etc/kvmha/vm-backups.json",
)
_INTERVAL = 300_000


def files(document: Mapping[str, Any], node: str) -> dict[str, str]:
    """Return path -> text of the timer's files; ``document`` is the pillar's."""
    settings = TIMER.settings(Settings(node, document))
    return settings | TIMER.units(_INTERVAL)
