"""One round: a task, something that gets in its way, and what has to hold afterwards."""

from __future__ import annotations

import shlex
import subprocess
from collections.abc import Sequence
from contextlib import suppress
from random import Random
from typing import TypeVar

from lab.shell import PATIENCE
from tests.chaos.mishaps import MISHAPS, power_loss, wait_until_settled
from tests.chaos.tasks import TASKS, VMS, Losses, Task
from tests.cluster.story import Story, background
from tests.cluster.watch import Watch
from tests.long.day_two import log, run

T = TypeVar("T")
_NO_VM_JOB = "for f in /srv/*/.*.lock; do test ! -e $f || flock -s -n $f true || exit; done"


def dealt(cards: Sequence[T], seed: int) -> T:
    """Return the card of a round: each deck has every card once."""
    deck, card = divmod(seed, len(cards))
    return Random(deck).sample(cards, len(cards))[card]


def play(story: Story, watch: Watch, seed: int) -> None:
    """Play a round; fail unless the cluster converges, and every interruption has its excuse."""
    chance, prepare = Random(seed), dealt(TASKS, seed)
    print(f"# {prepare.__name__}", flush=True)
    task = prepare(story, chance)
    excused = task.losses
    for command in task.commands:
        if task.is_drill:
            run(story, command)
        else:
            excused |= _disturbed(story, chance, task, command)
    task.afterwards()
    assert "Nothing to change" in run(story, "plan")
    run(story, "status silent=20")
    incidents = watch.take()
    assert not incidents.twice and not incidents.lost, incidents
    losses = Losses(frozenset(incidents.resets), frozenset(incidents.stopped & {*VMS}))
    print(f"=== {losses}", flush=True)
    assert excused | losses == excused, f"{losses}, but the round excuses only: {excused}"
    assert all(story.host_of(vm) for vm in VMS)


def _disturbed(story: Story, chance: Random, task: Task, command: str) -> Losses:
    """Run ``command`` with a mishap. If that stops it, the next run has to finish it."""
    mishap, delay = chance.choice(MISHAPS), chance.uniform(3, task.seconds)
    print(f"# salt-run kvmha.{command}, with {mishap.__name__} after {delay:.0f} s", flush=True)
    with background(story.start(*shlex.split(f"kvmha.{command}"))) as process:
        with suppress(subprocess.TimeoutExpired):
            process.wait(delay)
        excused = mishap(story, chance, task)
        status = process.wait(PATIENCE)
    print(log(story), flush=True)
    assert "Traceback" not in log(story)
    if mishap is power_loss:
        wait_until_settled(story)
    else:
        story.lab.wait_minions()
    if status:
        story.until(lambda: story.succeeds("ha-host1", _NO_VM_JOB))  # a node finishes its backup
        run(story, command)
    return excused
