"""``python -m tests.chaos --minutes 60 --seed 1``: random work and mishaps on a real cluster.

It builds a lab of four hosts, or takes the one that ``KVMHA_LAB`` names, and ends at the first
finding. A round depends on its own seed alone, so ``--seed`` with that number repeats its choices.
web1 is the Linux guest: after each round, its journal must have every acknowledged write.
"""

from __future__ import annotations

import argparse
import os
import sys
import tempfile
import time
from itertools import count
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[2] / "_utils"))

from tests.chaos.rounds import play, task_of
from tests.cluster.story import Story
from tests.long.day_two import lived_in


def rounds(story: Story, first: int, minutes: float) -> None:
    """Play rounds until ``minutes`` are over; one that has begun is finished."""
    began = time.monotonic()
    for seed in count(first):
        print(f"=== seed {seed}: {task_of(seed).__name__}", flush=True)
        try:
            play(story, seed)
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
    chosen = parser.parse_args()
    with (
        tempfile.TemporaryDirectory() as folder,
        lived_in("chaos", Path(folder), hosts=4, linux=True) as story,
        story.watched(every=15),  # in between, the guests notice a second writer themselves
    ):
        rounds(story, chosen.seed, chosen.minutes)


main()
