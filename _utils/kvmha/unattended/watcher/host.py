"""The lasting problems of this host itself: it is sick, or its system disk fills."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from kvmha.core.runner import Runner
from kvmha.stack.host_health.disks import used_shares
from kvmha.stack.notifications import outbox
from kvmha.stack.notifications.condition import Condition
from kvmha.stack.pacemaker.format_crm_mon import ClusterState
from kvmha.stack.storage.format_health import FILLING
from kvmha.unattended.watcher.care import Care

HOST_SICK, SYSTEM_DISK_FILLING = "host_sick", "system_disk_filling"
_RELIEVED = 0.85  # used share


@dataclass
class Host:
    """``care`` works in a thread of its own; ``filling`` has the used share by mount point."""

    care: Care
    filling: dict[str, float] = field(default_factory=dict)

    def sickness(self, _runner: Runner, root: Path, status: ClusterState) -> list[Condition] | None:
        """Pass on ``status``, and return the last verdict."""
        settings = outbox.read_settings(root)
        self.care.status = status
        self.care.node = node = settings.node if settings else ""
        if not self.care.verdict:
            return None
        if not (reason := self.care.verdict.reason):
            return []
        text = f"Host {node} is sick: {reason}. Its VMs run on, and others avoid it."
        return [Condition(HOST_SICK, node, text, f"Host {node} is healthy again.", is_local=True)]

    def space(self, _runner: Runner, root: Path, _status: ClusterState) -> list[Condition]:
        """Return the filesystems that will make it sick."""
        self.filling = {
            mount: share
            for mount, share in used_shares(root).items()
            if share >= (_RELIEVED if mount in self.filling else FILLING)
        }
        return list(self._filling(self.care.node))

    def _filling(self, node: str) -> Iterator[Condition]:
        for mount, share in self.filling.items():
            place = f"The filesystem {mount} of host {node}"
            text = f"{place} is {share:.0%} full. Free some space: a full host takes no VMs."
            ended = f"{place} is no longer running full."
            yield Condition(SYSTEM_DISK_FILLING, mount, text, ended, is_local=True)
