"""The interface through which a drill acts on a real or simulated cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Protocol

from kvmha.core.errors import KvmhaError
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.drills.record import DrillRecord, Takeover

NO_ANSWER = "no response"  # reported for a node that is silent


class NoAnswer(KvmhaError):
    """The node on which a fault was to be injected does not respond."""

    def __init__(self) -> None:
        super().__init__(NO_ANSWER)


class Backend(Protocol):
    """A drill's operations on a cluster. A returned mapping lists failures: node -> reason."""

    def observe(self, *, disks_hang: bool = False) -> Snapshot:
        """Return a new snapshot; with ``disks_hang``, the nodes do not read the shared disks."""

    def arm(self, seconds: float) -> Mapping[str, str]:
        """Set the dead-man timer of every node to ``seconds`` from now."""

    def inject(self, node: str, fault: str, arguments: Mapping[str, Any], *, may_end: bool) -> str:
        """Inject ``fault`` on ``node``; return an error message, or "" on success.

        Raises NoAnswer if the node does not respond; the fault may then be active. ``may_end``
        means that the fault can take the node down before it responds.
        """

    def inject_everywhere(self, fault: str, seconds: float, lead: float) -> Mapping[str, str]:
        """Inject ``fault`` on all nodes in ``lead`` seconds; one fails if it takes ``seconds``."""

    def takeover(self, node: str, vms: Sequence[str]) -> Takeover:
        """Return how ``node`` was fenced after its injected death, and the first start of ``vms``.

        Raises KvmhaError if that cannot be determined.
        """

    def heal(self) -> Mapping[str, str]:
        """Remove all faults from all nodes."""

    def in_force(self) -> Sequence[str]:
        """Return a description of each fault that is still active."""

    def stop_all(self, seconds: float) -> str:
        """Stop all resources for up to ``seconds``; return an error message or ""."""

    def fencing_off(self, seconds: float) -> str:
        """Disable fencing for up to ``seconds``; return an error message or ""."""

    def resume(self) -> str:
        """Enable fencing again, then let resources start; return an error message or ""."""

    def forget(self, resources: Sequence[str]) -> str:
        """Clean up the failures of ``resources`` in Pacemaker; return an error message or ""."""

    def clock(self) -> float:
        """Return the seconds of a monotonic clock."""

    def pause(self, seconds: float) -> None:
        """Sleep for ``seconds``."""

    def say(self, text: str) -> None:
        """Show a progress line to the user."""

    def keep(self, record: DrillRecord) -> None:
        """Save the drill's record so far; an unfinished one has the verdict ``interrupted``."""
