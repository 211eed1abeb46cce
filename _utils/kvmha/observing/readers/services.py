"""The readers of this node's services and their records."""

from __future__ import annotations

import os
import time
from datetime import datetime
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.observing.facts.aspects import Authkey, Events, Services
from kvmha.observing.readers.look import Look
from kvmha.stack.corosync import corosync
from kvmha.stack.fencing import format_tools
from kvmha.stack.host import services as host_services
from kvmha.stack.host.desired_runtime import PROPERTIES, fault
from kvmha.stack.host_health.examination import present_faults
from kvmha.stack.monitoring.desired import METRICS
from kvmha.stack.notifications.desired import SETTINGS, UNIT
from kvmha.stack.notifications.state_file import for_status
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.services import network_wait
from kvmha.stack.vm_backup.desired import TIMER as BACKUPS

LOG = Path(pacemaker.LOG)
_TAIL = 4 << 20  # bytes


def authkey(look: Look) -> Authkey:
    """Ask corosync whether it has read its key."""
    return Authkey(corosync.is_switching(look.runner))


def services(look: Look) -> Services:
    """Ask systemd for kvmha's units, and libvirt's daemons for a sign of life."""
    return Services(failed_units(look.runner), present_faults(Path("/"), look.seconds / 2))


def events(_look: Look) -> Events:
    """Read Pacemaker's log and the watcher's files."""
    return Events(tuple(fenced()), **for_status())


def failed_units(runner: Runner, root: Path = Path("/")) -> dict[str, str]:
    """Return unit -> fault, among the units that are deployed; with at most one program."""
    is_permanent = {UNIT: True} if files.below(root, SETTINGS).exists() else {}
    if files.below(root, network_wait.PATH).exists():
        is_permanent[network_wait.UNIT] = True
    for timer in (METRICS, BACKUPS):
        if files.below(root, timer.timer_path).exists():
            is_permanent |= {timer.unit: True, f"{timer.name}.service": False}
    states = (
        host_services.properties(runner, list(is_permanent), PROPERTIES) if is_permanent else []
    )
    if not all(states):
        raise KvmhaError("systemd does not respond", hint="on the node: systemctl status")
    return {
        unit: text
        for unit, state in zip(is_permanent, states, strict=True)
        if (text := fault(state, time.monotonic(), is_permanent=is_permanent[unit]))
    }


def fenced(path: Path = LOG) -> list[dict[str, Any]]:
    """Return the fencings that this node has carried out, by the end of Pacemaker's log."""
    try:
        with path.open("rb") as stream:
            stream.seek(max(stream.seek(0, os.SEEK_END) - _TAIL, 0))
            lines = stream.read().decode(errors="replace").splitlines()
    except FileNotFoundError:
        return []
    return list(format_tools.events(lines, datetime.now()))
