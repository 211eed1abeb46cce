"""The faults of kvmha's own services and timers on this node."""

from __future__ import annotations

import time
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.host import system_services as services
from kvmha.host.desired_runtime import PROPERTIES, fault
from kvmha.monitoring.desired import METRICS
from kvmha.notifications.desired import SETTINGS, UNIT
from kvmha.vm_backup.desired import TIMER as BACKUPS


def failed_units(runner: Runner, root: Path = Path("/")) -> dict[str, str]:
    """Return unit -> fault, among the units that are deployed; with at most one program."""
    is_permanent = {UNIT: True} if files.below(root, SETTINGS).exists() else {}
    for timer in (METRICS, BACKUPS):
        if files.below(root, timer.timer_path).exists():
            is_permanent |= {timer.unit: True, f"{timer.name}.service": False}
    states = services.properties(runner, list(is_permanent), PROPERTIES) if is_permanent else []
    if not all(states):
        raise KvmhaError("systemd does not respond", hint="on the node: systemctl status")
    return {
        unit: text
        for unit, state in zip(is_permanent, states, strict=True)
        if (text := fault(state, time.monotonic(), is_permanent=is_permanent[unit]))
    }
