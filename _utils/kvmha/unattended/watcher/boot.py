"""The condition of a host whose cluster services have not started since it booted."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from kvmha.core.runner import Runner
from kvmha.stack.host.boot import reason
from kvmha.stack.notifications.condition import Condition


def conditions(_runner: Runner, root: Path, _status: Mapping[str, Any]) -> list[Condition]:
    """Return why they wait. Disks that come a few seconds late are worth no message."""
    why = reason(root)
    if not why:
        return []
    host = os.uname().nodename.partition(".")[0]
    services = f"The cluster services on {host}"
    begun, ended = f"{services} {why}.", f"{services} no longer wait."
    return [Condition("cluster_waiting", host, begun, ended, after=30, is_local=True)]
