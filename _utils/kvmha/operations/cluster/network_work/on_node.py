"""Announcing network work to the service kvmha-network-wait of a node."""

from __future__ import annotations

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.stack.corosync import network_marks
from kvmha.stack.host import services
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.services import network_wait

LONGEST_WORK = 8 * 3600  # seconds


@looks
def seconds_left(here: NodeContext) -> int | None:
    """Return how much longer work is announced here; None if it is not, 0 without the service."""
    if not (left := network_marks.announced_seconds()):
        return None
    return left if services.is_active(here.runner, network_wait.UNIT) else 0


@acts
def begin(here: NodeContext, seconds: int) -> None:
    """Announce work for the next ``seconds``. An adopted cluster gets the service with that."""
    if not 0 < seconds <= LONGEST_WORK:
        raise KvmhaError(f"seconds: {seconds} is not between 1 and {LONGEST_WORK}")
    if not services.is_active(here.runner, network_wait.UNIT):
        network_wait.apply(here.runner, here.cluster, here.node)
    network_marks.announce(seconds)


@acts
def end(_here: NodeContext) -> None:
    """End the announcement on this node."""
    files.remove(network_marks.ANNOUNCEMENT)
