"""Guests that stand still for another reason than an I/O error. Pacemaker calls them started."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from kvmha.core.names import vm_resource
from kvmha.core.runner import Runner
from kvmha.stack.notifications import outbox
from kvmha.stack.notifications.condition import Condition
from kvmha.stack.vms.libvirt import paused
from kvmha.unattended.watcher.space import VM_PAUSED

_LASTING_SECONDS = 60.0  # jobs pause a guest for less


def conditions(_runner: Runner, root: Path, status: Mapping[str, Any]) -> list[Condition]:
    """Return a problem for each of the cluster's VMs that stands still on this host."""
    if not (settings := outbox.read_settings(root)):
        return []
    resources = {item["id"] for item in status["resources"]}
    return [
        Condition(
            VM_PAUSED,
            f"{vm} stands still",
            f"{vm} stands still on {settings.node}, and the cluster will not resume it: {cause}",
            f"{vm} no longer stands still on {settings.node}.",
            after=_LASTING_SECONDS,
            is_local=True,
        )
        for vm, cause in paused.by_other_causes(root).items()
        if vm_resource(vm) in resources
    ]
