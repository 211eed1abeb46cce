"""What a drill acts on: a cluster, or a simulation of one."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Protocol

from kvmha.core.errors import KvmhaError
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.drills.record import DrillRecord

NO_ANSWER = "no response"  # reported for a node that is silent


class NoAnswer(KvmhaError):
    """The node that was to make a fault is silent."""

    def __init__(self) -> None:
        super().__init__(NO_ANSWER)


class Backend(Protocol):
    """The cluster that a drill acts on. Mappings are the nodes that failed: node -> why."""

    def observe(self, *, disks_hang: bool = False) -> Snapshot:
        """Return a new snapshot; while the shared ``disks_hang``, no node touches them."""

    def arm(self, seconds: float) -> Mapping[str, str]:
        """Set the dead-man timer of every node to ``seconds`` from now."""

    def inject(self, node: str, fault: str, arguments: Mapping[str, Any], *, may_end: bool) -> str:
        """Make a fault; return why that failed, empty when it is in force.

        Raises NoAnswer where ``node`` is silent: the fault may be in force. ``may_end`` says that
        the fault can end the node before it answers.
        """

    def inject_everywhere(self, fault: str, seconds: float) -> Mapping[str, str]:
        """Make a fault on all nodes at once; a node that takes longer than ``seconds`` failed."""

    def heal(self) -> Mapping[str, str]:
        """Take all faults of all nodes away."""

    def in_force(self) -> Sequence[str]:
        """Return the faults that are still in force, as words."""

    def stop_all(self, seconds: float) -> str:
        """Have Pacemaker stop all resources, for ``seconds`` at most; return why it did not."""

    def fencing_off(self, seconds: float) -> str:
        """Have nobody fenced, for ``seconds`` at most; return why that failed."""

    def resume(self) -> str:
        """Switch fencing on again, then let resources start."""

    def forget(self, resources: Sequence[str]) -> str:
        """Have Pacemaker forget the failures of ``resources``; return why that failed."""

    def clock(self) -> float:
        """Return seconds that never go back."""

    def pause(self, seconds: float) -> None:
        """Wait."""

    def say(self, text: str) -> None:
        """Tell whoever watches."""

    def keep(self, record: DrillRecord) -> None:
        """Keep what is known so far; a record without an end is ``interrupted``."""
