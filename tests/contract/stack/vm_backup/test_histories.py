"""Whatever happens to a VM, each listed backup restores to the bytes of its instant.

``KVMHA_MODEL_MINUTES=30`` draws new histories for that long, and ``KVMHA_MODEL_SEED`` repeats one
seed. A failure prints its history: mend the cause, and add the history to FOUND.
"""

from __future__ import annotations

import json
import os
import random
import subprocess
import sys
import time
from collections import Counter
from contextlib import ExitStack

import pytest
from hypothesis import HealthCheck, Phase, assume, seed, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, rule, run_state_machine_as_test

from tests.conftest import ROOT, slow
from tests.contract.stack.vm_backup.backup_world import NAME, NODE, VM, new_world
from tests.support import backup_site

SEED = 27
# With their weights. What is done and undone between two backups is the easiest to overlook.
EVENTS = {
    "discard": 3,
    "snapshot": 3,
    "delete": 3,
    "revert": 2,
    "grow": 2,
    "add": 2,
    "remove": 2,
    "attach_by_hand": 1,
    "move": 1,
    "convert": 2,
    "stop": 2,
    "kill": 1,
    "start": 2,
    "expire": 2,
    "restore": 2,
    "reuse_name": 1,
    "delete snapshot": 6,
    "snapshot delete": 2,
    "snapshot revert delete": 1,
    "stop snapshot start delete": 1,
    "snapshot stop delete start": 1,
    "remove add": 1,
    "move move": 1,
    "kill start": 1,
}
events = st.sampled_from([event for event, weight in EVENTS.items() for _ in range(weight)])
numbers = st.integers(0, 99)  # for larger ones, Hypothesis also draws constants of the source code
# One history of a week for each seed. Shrinking it would take hours.
SETTINGS = settings(
    max_examples=1,
    stateful_step_count=8,
    phases=[Phase.generate],
    suppress_health_check=list(HealthCheck),
    report_multiple_bugs=False,
)
FOUND = [
    slow("start, snapshot, back_up, write, delete, snapshot, stop, back_up"),
    "start, remove 2, attach_by_hand, write, back_up",
    "back_up, reuse_name, expire",
]
# The running VM has other disks than its XML. Random histories seldom stay long in that state.
PENDING = [
    "remove 2, add, write, back_up, snapshot, write 1, grow 1, delete, back_up, stop, back_up",
    "remove 2, snapshot, write, add 1, snapshot, write 1, back_up, delete 1, revert, back_up",
    "add 2, attach_by_hand, snapshot, back_up, grow, write, snapshot, delete 1, delete, back_up",
    "snapshot, add, write, move 2, revert, delete, remove 1, back_up, grow, restore, back_up",
]
# Each brings a disk back to the path that it had at the last backup.
ROUND_TRIPS = [
    "kill, start",
    "move, write 3, move",
    "remove, add",
    "restore",
    "stop, snapshot, start, write 3, discard, delete",
    "snapshot, write 3, kill, start, delete",
    "snapshot, write 3, move, write 5, move, delete",
    "snapshot, grow, write 3, revert, delete",
]


@pytest.fixture(scope="module")
def site():
    with backup_site.site(VM, nas="256m") as made:
        yield made


class Days(RuleBasedStateMachine):
    """Each day has some events, between which the guest writes, and ends with a backup."""

    def __init__(self, site, counts):
        super().__init__()
        self.ending, self.opening = ExitStack(), new_world(site, counts)

    @initialize(number=numbers)
    def first_day(self, number):
        assume(number)  # Hypothesis begins with all zeros, which is the same day again and again
        self.world = self.ending.enter_context(self.opening)
        self.world.play(f"start, write {number}, {'snapshot, ' if number % 3 else ''}back_up")

    @rule(day=st.lists(st.tuples(events, numbers), min_size=1, max_size=3), stops=st.booleans())
    def next_day(self, day, stops):
        self.world.play("start")
        if (first := day[0][1]) % 3 == 0:  # most events lead to a full backup, but these do not
            self.world.play(f"write {first + 1}, discard {first}, back_up")
        for event, number in day:
            for index, step in enumerate(event.split()):
                self.world.play(f"write {number + 100 * index}, {step} {number}")
        self.world.play(f"write {len(self.world.history)}, {'stop, ' if stops else ''}back_up")

    def teardown(self):
        self.ending.__exit__(*sys.exc_info())


def seeds():
    if not (minutes := float(os.environ.get("KVMHA_MODEL_MINUTES", "0"))):
        yield int(os.environ.get("KVMHA_MODEL_SEED", SEED))
    end = time.monotonic() + 60 * minutes
    while time.monotonic() < end:
        yield random.SystemRandom().randrange(10**9)


def test_each_listed_backup_restores_after_a_random_history(site, capsys):
    counts = Counter()
    for number in seeds():
        print(f"KVMHA_MODEL_SEED={number}")
        run_state_machine_as_test(seed(number)(lambda: Days(site, counts)), settings=SETTINGS)
    with capsys.disabled():
        print("\n" + ", ".join(f"{name}: {count}" for name, count in sorted(counts.items())))
    assert counts["incremental"], "full backups alone prove little"


def test_the_steps_that_the_seeded_history_lacks(site):
    with new_world(site, Counter()) as world:
        world.play(
            "start, write, convert, back_up, write 1, kill, grow, back_up, restore 1, expire"
        )
        assert world.counts["expired"] == 2


@pytest.mark.parametrize("history", FOUND)
def test_a_history_that_once_failed(site, history):
    with new_world(site, Counter()) as world:
        world.play(history)


@pytest.mark.slow
@pytest.mark.parametrize("ending", ["back_up", "stop, back_up"])
def test_no_round_trip_hides_a_write(site, ending):
    with new_world(site, Counter()) as world:
        world.play("start, write, convert")
        for trip in ROUND_TRIPS:
            world.play(f"start, back_up, write 1, {trip}, write 2, {ending}")


@pytest.mark.slow
@pytest.mark.parametrize("history", PENDING)
def test_a_pending_change_of_disks_spoils_no_backup(site, history):
    with new_world(site, Counter()) as world:
        world.play(f"start, {history}")


def test_a_bitmap_that_is_split_between_two_files_is_not_trusted(site):
    """Without its catalogue, a VM gets the path of a former overlay again."""
    with new_world(site, Counter()) as world:
        world.play("remove, start, snapshot, back_up, write, delete")
        (site.files / ".snapshots.json").unlink()
        world.play("snapshot, stop, back_up")


BACK_UP_WITH_THE_RELEASE = f"""
import json, pathlib, sys
library, pillar, uri, private = sys.argv[1:]
sys.path.insert(0, library)
from kvmha.core.runner import Runner
from kvmha.jobs.system_node_calls import Here
from kvmha.pacemaker import format_crm_mon, system as pacemaker
from kvmha.pillar import load
from kvmha.vm_backup import system_backup, system_running
pacemaker.status = lambda _: format_crm_mon.NOT_RUNNING
system_running.PRIVATE = pathlib.Path(private)
system_backup.back_up(Here(Runner(), load(json.loads(pillar)), "{NODE}", uri=uri), "{NAME}")
"""


def test_a_chain_of_release_1e032b12_restores_and_is_not_built_upon(site, tmp_path):
    archive = subprocess.check_output(["git", "-C", ROOT, "archive", "1e032b12:_utils"])
    subprocess.run(["tar", "-x", "-C", tmp_path], input=archive, check=True)
    with new_world(site, Counter()) as world:
        given = tmp_path, json.dumps(world.pillar()), site.here.uri, site.folder / "lib/qemu"
        for history in ("start, write 1, write 2", "write 3, discard 6"):
            world.play(history)
            backup_site.run(sys.executable, "-c", BACK_UP_WITH_THE_RELEASE, *given)
            world.note_backup()
        world.play("write 4, back_up, write 5, back_up")
        assert [bool(it.parent) for it in world.listed().values()] == [False, True, False, True]
