"""A round without an administrator: a cause of an outage comes and goes, and nobody repairs."""

from __future__ import annotations

from collections.abc import Callable
from random import Random

from tests.chaos.rounds import dealt
from tests.chaos.tasks import MEMBERS
from tests.cluster import outages
from tests.cluster.outages import PARTS, Night, Outage
from tests.cluster.watch import Watch

OUTAGES: tuple[Callable[[Random], Outage], ...] = (
    lambda chance: outages.blackout(
        chance.sample(PARTS, len(PARTS)), [chance.uniform(0, 60) for _ in PARTS]
    ),
    lambda chance: outages.battery(chance.choice(MEMBERS), chance.randint(120, 300)),
    lambda chance: outages.missing_disk(chance.uniform(10, 150)),
    lambda chance: outages.full_filesystem(chance.uniform(0, 60)),
    lambda chance: outages.switch_reboot(chance.uniform(10, 90)),
    lambda _: outages.lost_uplink(),
    lambda _: outages.panic(),
)


def play(night: Night, watch: Watch, seed: int) -> None:
    """Play a round; fail unless VMs and hosts come back, and nothing else was interrupted."""
    outage = dealt(OUTAGES, seed)(Random(seed))
    try:
        outages.survive(night, outage)
        night.story.until(night.story.is_whole)
    finally:
        night.print_messages()
    broken = list(watch.take().beyond(outage.disrupts))
    assert not broken, broken
