"""Guests whose checks do not pass, and that are not restarted. Pacemaker calls them started."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from kvmha.core.runner import Runner
from kvmha.stack.notifications import outbox
from kvmha.stack.notifications.condition import Condition
from kvmha.stack.vms.files import failing_guests

GUEST_CHECK_FAILED = "guest_check_failed"
_LASTING_SECONDS = 300.0  # a reboot, or the wait before a restart, takes less


def conditions(_runner: Runner, root: Path, _status: Mapping[str, Any]) -> list[Condition]:
    """Return a problem for each such guest on this host."""
    if not (settings := outbox.read_settings(root)):
        return []
    return [
        Condition(
            GUEST_CHECK_FAILED,
            vm,
            f"{vm} is left running on {settings.node} ({reason}). "
            f"Repair the cause, or run: salt-run kvmha.restart_vm {vm} confirm={vm}",
            f"{vm} no longer fails its guest check on {settings.node}.",
            after=_LASTING_SECONDS,
            is_local=True,
        )
        for vm, reason in failing_guests.reasons(root).items()
    ]
