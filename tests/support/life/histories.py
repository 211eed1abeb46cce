"""Histories of a VM, for any driver: drawn at random, and written by hand.

A history is a text such as ``start, write 7, back_up``. Each step is a method of ``model.Life``,
with a number that chooses its details.
"""

from __future__ import annotations

import os
import random
import time
from collections.abc import Iterator, Sequence

# A history has only a few themes, so that each of their orders is likely. All have backups.
THEMES = (
    *[("snapshot", "delete")] * 3,
    ("snapshot", "revert", "delete"),
    *[("stop", "start")] * 2,
    ("kill", "start"),
    ("crash",),
    ("migrate",),
    ("migrate", "failover"),
    ("grow",),
    ("grow", "failover"),
    ("move",),
    ("convert", "discard"),
    ("add", "remove"),
    ("add", "attach_by_hand", "discard"),
    ("restore",),
    ("expire",),
    ("expire", "reuse_name", "start", "start"),
    ("cd",),
    ("clone",),
    ("rename",),
)
_OF_A_RUNNING_VM = ("stop", "kill", "crash", "migrate", "failover", "discard", "attach_by_hand")
_LENGTH = 14

# Each has failed once.
FOUND = (
    "start, snapshot, back_up, write, delete, snapshot, stop, back_up",
    "start, remove 2, attach_by_hand, write, back_up",
    "back_up, reuse_name, expire",
    "start, back_up, snapshot, write, back_up, delete",
    "start, back_up, migrate, failover, grow 1",
    "start, back_up, migrate, crash, snapshot, grow 1, write, delete",
    "start, snapshot, write, move 1, clone 1",
    "start, snapshot, add, move, write, revert, rename",
)
# The running VM has other disks than its XML. Random histories seldom stay long in that state.
PENDING = (
    "remove 2, add, write, back_up, snapshot, write 1, grow 1, delete, back_up, stop, back_up",
    "remove 2, snapshot, write, add 1, snapshot, write 1, back_up, delete 1, revert, back_up",
    "add 2, attach_by_hand, snapshot, back_up, grow, write, snapshot, delete 1, delete, back_up",
    "snapshot, add, write, move 2, revert, delete, remove 1, back_up, grow, restore, back_up",
)
# Each brings a disk back to the path that it had at the last backup.
ROUND_TRIPS = (
    "crash",
    "migrate, write 3, migrate",
    "move, write 3, move",
    "remove, add",
    "restore",
    "snapshot, write 3, restore",
    "stop, snapshot, start, write 3, discard, delete",
    "snapshot, write 3, failover, delete",
    "snapshot, write 3, move, write 5, move, delete",
    "snapshot, grow, write 3, revert, delete",
)


def draw(seed: int) -> str:
    """Return the history of ``seed``. In a third of them, commands create and change the VM."""
    dice = random.Random(seed)
    themes = dice.sample(THEMES, dice.randint(3, 5))
    kinds = ["back_up"] * (len(themes) // 2) + [kind for theme in themes for kind in theme]
    steps, taken = ["start", "write", "back_up"], ["start", "back_up"]
    for _ in range(_LENGTH):
        taken.append(dice.choice([kind for kind in kinds if _is_useful(kind, taken)] or ["start"]))
        steps += [f"write {dice.randrange(100)}"] if dice.random() < 0.7 else []
        steps.append(f"{taken[-1]} {dice.randrange(100)}")
    first = ["create_vm"] if seed % 3 == 2 else []
    return ", ".join([*first, *steps, "back_up"])


def _is_useful(kind: str, taken: Sequence[str]) -> bool:
    """A guess that saves steps. The model leaves out those that do not apply after all."""
    runs = [it for it in taken if it in ("start", "stop", "kill", "reuse_name")][-1] == "start"
    if kind in ("delete", "revert"):
        return taken.count("snapshot") > taken.count("delete")
    if kind in _OF_A_RUNNING_VM:
        return runs
    return not runs if kind == "start" else kind != taken[-1] or kind == "snapshot"


def chosen(sample: Sequence[int]) -> Iterator[str]:
    """Yield the histories that the environment asks for, or else those of the seeds ``sample``."""
    if history := os.environ.get("KVMHA_MODEL_HISTORY"):
        yield history
        return
    for seed in _seeds(sample):
        print(f"KVMHA_MODEL_SEED={seed}", flush=True)
        yield draw(seed)


def _seeds(sample: Sequence[int]) -> Iterator[int]:
    minutes = float(os.environ.get("KVMHA_MODEL_MINUTES", "0"))
    end, given = time.monotonic() + 60 * minutes, os.environ.get("KVMHA_MODEL_SEED")
    yield from map(int, given.split(",")) if given else () if minutes else sample
    while time.monotonic() < end:
        yield random.SystemRandom().randrange(10**9)
