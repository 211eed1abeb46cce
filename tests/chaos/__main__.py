"""``python -m tests.chaos --minutes 60 --seed 1``: random work and mishaps on a real cluster.

It builds a lab of four hosts, or takes the one that ``KVMHA_LAB`` names, and ends at the first
finding. A round depends on its own seed alone, so ``--seed`` with that number repeats its choices.
After each round, the promises are checked as after a test. With ``--outages``, the master is off,
and each round is a blackout, a full disk or the like, on three hosts. With ``--daemons``, each
round kills, freezes or restarts two daemons at once.
"""

from __future__ import annotations

import argparse
import os
import sys
import time
from collections.abc import Callable
from functools import partial
from itertools import count
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[2] / "_utils"))

from tests.chaos import daemons, nights, rounds
from tests.cluster.outages import night_of
from tests.cluster.story import Story
from tests.cluster.watch import Watch
from tests.pieces.catalog import UNATTENDED
from tests.pieces.piece import Site
from tests.pieces.pillars import lived_in


def repeat(story: Story, play: Callable[[int], None], first: int, minutes: float) -> None:
    """Play rounds until ``minutes`` are over; one that has begun is finished."""
    began = time.monotonic()
    for seed in count(first):
        print(f"=== seed {seed}", flush=True)
        try:
            play(seed)
        except Exception:
            print(f"=== FINDING with --seed {seed}")
            if os.environ.get("KVMHA_LAB"):  # a lab of our own collects it when it ends
                print(f"evidence: {story.lab.evidence()}")
            raise
        finally:
            spent = (time.monotonic() - began) / 60
            print(f"=== {spent:.1f} minutes", flush=True)
        if spent >= minutes:
            return


def main() -> None:
    """Do what the module says."""
    parser = argparse.ArgumentParser(prog="python -m tests.chaos", description=__doc__)
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("--seed", type=int, default=0, help="of the first round")
    kinds = parser.add_mutually_exclusive_group()
    kinds.add_argument("--daemons", action="store_true", help="two faults of daemons at a time")
    kinds.add_argument("--outages", action="store_true", help="faults that nobody repairs")
    chosen = parser.parse_args()
    site = Site(lived_in(slots=4, linux=True), nodes=4, kernel="compiled")
    site = UNATTENDED if chosen.outages or chosen.daemons else site
    with site.opened("chaos") as story, Watch(story.lab).running() as watch:
        if chosen.daemons:
            with night_of(story) as night:
                repeat(story, partial(daemons.play, night, watch), chosen.seed, chosen.minutes)
            return
        if not chosen.outages:
            repeat(story, partial(rounds.play, story, watch), chosen.seed, chosen.minutes)
            return
        story.lab.master.off()
        with night_of(story) as night:
            repeat(story, partial(nights.play, night, watch), chosen.seed, chosen.minutes)
        story.lab.master.on()


main()
