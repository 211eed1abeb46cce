"""Builds the systemd timer that runs the scheduled backups and their boot tests on a node."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import timedelta
from typing import Any

from kvmha.stack.host.desired_timer import Settings, Timer

TIMER = Timer(
    "kvmha-backups",
    "Scheduled backups of virtual machines",
    "kvmha.unattended.backup_schedule",
    "/etc/kvmha/vm-backups.json",
)
TICK_SECONDS = 300
DIRECTORY_ERROR = "/run/kvmha/backup-directory-error"


def files(document: Mapping[str, Any], node: str) -> dict[str, str]:
    """Return path -> content of the timer's units and settings; ``document`` is the pillar data."""
    settings = TIMER.settings(Settings(node, document))
    return settings | TIMER.units(timedelta(seconds=TICK_SECONDS))
