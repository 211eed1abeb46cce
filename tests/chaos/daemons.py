"""A round of two faults at once from ``tests.cluster.daemon_matrix``."""

from __future__ import annotations

from random import Random

from tests.chaos.rounds import dealt
from tests.cluster.daemon_matrix import CELLS, MOVED, Cell, survive
from tests.cluster.outages import Night
from tests.cluster.promises import Disruptions
from tests.cluster.watch import Watch


def _takes_the_host(cell: Cell) -> bool:
    return bool(cell.disrupts.hosts) or cell.outcome is MOVED


def play(night: Night, watch: Watch, seed: int) -> None:
    """Hit the guest's host, and any host with a fault that leaves it a member: quorum must hold."""
    chance, first, host = Random(seed), dealt(CELLS, seed), night.host
    mild = [it for it in CELLS if it.daemon != first.daemon and not _takes_the_host(it)]
    second, other = chance.choice(mild), chance.choice([host, *night.story.nodes])
    night.earlier = len(night.servers.got("webhook"))
    try:
        survive(night.story, [(second, other), (first, host)])
    finally:
        night.print_messages()
    # A host that must go restarts the VMs whose migration the second fault breaks.
    allowed = Disruptions(vms=["*"]) if first.outcome is MOVED else first.disrupts
    incidents = watch.take()
    assert not list(incidents.beyond(allowed)) and {*incidents.resets} <= {host.name}, incidents
