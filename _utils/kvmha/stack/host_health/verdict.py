"""When faults make a host sick, when a daemon is restarted, and when the host refuses VMs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Literal

from kvmha.core.immutable import immutable
from kvmha.stack.agents.state import SICK
from kvmha.stack.pacemaker.format_crm_mon import ClusterState

# A late daemon is ``slow`` if it computes or answers in part, and ``blocked`` if it waits for I/O.
Kind = Literal["disk", "leases", "dead", "hung", "slow", "blocked"]

# In seconds:
_SICK_AFTER = {"disk": 0, "leases": 15, "dead": 15, "hung": 10, "slow": 300, "blocked": 300}
_RESTART_AFTER = {"dead": 5, "hung": 40, "slow": 330}
_BETWEEN_RESTARTS = 120
_WELL_AFTER = 20
HELPERS = ("virtlockd", "virtlogd")


@immutable
class Fault:
    """``part`` is a daemon or a mount point; ``text`` names it too."""

    part: str
    kind: Kind
    text: str


@dataclass
class Verdict:
    """``reason`` says why the host is sick, if it is. All times are uptimes."""

    reason: str = ""
    last_fault: float = 0.0
    since: dict[Fault, float] = field(default_factory=dict)
    restarted: dict[str, float] = field(default_factory=dict)

    def see(self, now: float, faults: Sequence[Fault]) -> None:
        """Take the result of an examination."""
        self.since = {fault: self.since.get(fault, now) for fault in faults}
        if faults:
            self.last_fault = now
        lasting = [it.text for it in faults if now - self.since[it] >= _SICK_AFTER[it.kind]]
        if lasting or now - self.last_fault >= _WELL_AFTER:
            self.reason = "; ".join(lasting)

    def to_restart(self, now: float) -> list[Fault]:
        """Return the faults of the daemons whose restart is due.

        libvirt may only be waiting for a helper, and needs a disk to take over its guests.
        """
        is_unready = any(it.kind == "disk" or it.part in HELPERS for it in self.since)
        return [
            fault
            for fault, since in self.since.items()
            if fault.kind in _RESTART_AFTER and now - since >= _RESTART_AFTER[fault.kind]
            if now >= self.restarted.get(fault.part, -_BETWEEN_RESTARTS) + _BETWEEN_RESTARTS
            if fault.part in HELPERS or not is_unready
        ]

    def refuses_vms(self, status: ClusterState, node: str) -> bool:
        """Without a well host in service, a start is worth a try, unless it would hang."""
        has_alternative = any(
            it["online"] and not any(map(it.get, (SICK, "standby", "maintenance", "unclean")))
            for name, it in status["nodes"].items()
            if name != node
        )
        would_hang = any(fault.kind == "hung" for fault in self.since)
        return bool(self.reason) and (has_alternative or would_hang)
