"""Nights of backups on a simulated clock. With ``-s``, the months print the manual's figures."""

from __future__ import annotations

from itertools import pairwise

import pytest

from kvmha.stack.pillar import load
from kvmha.stack.vm_backup import schedule
from kvmha.stack.vm_backup.format_records import BACKUP, PROOF
from tests.unit.unattended.standin_backup_world import DAY, HOUR, START, StandInWorld

# In GB: 60 VMs with 10 TB.
SITES = {
    "mixed": [1500, 1000, 800, 500, 500, *[300] * 5, *[150] * 12, *[80] * 22, *[40] * 16],
    "4TB": [4000, 500, 500, *[200] * 7, *[120] * 10, *[80] * 20, *[40] * 20],
}


@pytest.fixture
def pillar(example, changed, tmp_path):
    def make(sizes, own=None, **settings):
        vms = [
            {
                "name": f"vm{n}",
                "memory": "1GiB",
                "disks": [{"file": "a.qcow2", "size": f"{gb * 10**9}B"}],
            }
            for n, gb in enumerate(sizes)
        ]
        vms[-1] |= {"backup": own} if own else {}
        backups = {"directory": "/mnt/nas", "every": "1d", "hour": 20} | settings
        changes = {"vm_backups": backups, "vms": vms, "storage.filesystems[0].mount": str(tmp_path)}
        return load(changed(example("three_node"), changes | {"validate": {}}))

    return make


@pytest.fixture
def site(pillar, monkeypatch):
    worlds = []

    def make(*args, **settings):
        worlds.append(StandInWorld(pillar(*args, **settings), monkeypatch))
        return worlds[-1]

    yield make
    for copy in worlds[0].active:
        copy.slot.close()


def longest_night(copies):
    """Return the most hours from 20:00 to the end of a copy, after the first round of proofs."""
    later = (it for it in copies if it.began > START + 4 * DAY)
    return max((it.began - START) % DAY + it.ended - it.began for it in later) / HOUR


def longest_gap(world, kind, vms):
    def times(vm):
        return [it.began for it in world.copies if (it.vm, it.kind) == (vm.name, kind)]

    return max(b - a for vm in vms for a, b in pairwise([*times(vm), world.now])) / HOUR


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "proofs", "night", "all_work"),
    [
        ("mixed", None, 6, 6),
        ("mixed", "7d", 6, 10),
        ("4TB", None, 11.5, 11.5),
        ("4TB", "7d", 11.5, 13),
    ],
)
def test_a_month_of_60_vms_and_10_tb(site, name, proofs, night, all_work):
    assert (len(SITES[name]), sum(SITES[name])) == (60, 10_000)
    world = site(SITES[name], **({"prove_every": proofs} if proofs else {}))
    for _ in range(31 * 4):
        world.run(DAY / 4)
        for vm, history in world.histories.items():
            assert not schedule.overdue(world.spec, vm, history, world.now, START)
    backups = [it for it in world.copies if it.kind == BACKUP]
    first = {it.vm: it.ended for it in reversed(backups)}
    figures = {
        "first round, h": ((max(first.values()) - START) / HOUR, 27),
        "longest night, h": (longest_night(backups), night),
        "with its proofs, h": (longest_night(world.copies), all_work),
        "longest gap, h": (longest_gap(world, BACKUP, world.spec.vms), 30),
        "room, TB": (world.most_room / 1e12, 35),
    }
    print(name, proofs, {key: round(value, 1) for key, (value, _) in figures.items()})
    assert len(first) == 60 and all(value < most for value, most in figures.values())
    assert not proofs or longest_gap(world, PROOF, world.spec.vms) < 11 * 24


def test_a_night_has_incremental_backups_then_full_ones_then_proofs_without_a_pause(site):
    world = site([100] * 6, full_every="3d", prove_every="3d")
    world.run(3 * DAY - HOUR)
    for _ in range(3):
        world.copies.clear()
        world.run(DAY)
        kinds = ["incremental" if it.parent else it.kind for it in world.copies]
        assert kinds == [*["incremental"] * 4, BACKUP, BACKUP, PROOF, PROOF]
        assert all(0 <= b.began - a.ended < 5 for a, b in pairwise(world.copies[4:]))


def test_neither_a_long_backup_nor_a_proof_holds_up_an_hourly_vm_of_the_same_node(site):
    world = site([2000, 10, 10, 10], {"every": "1h"}, at_once=2, prove_every="7d")
    world.run(12 * HOUR)
    assert world.histories["vm0"].proofs.good.time
    assert longest_gap(world, BACKUP, world.spec.vms[3:]) < 1.2


def test_nothing_begins_while_the_nas_is_away_and_all_goes_on_within_minutes(site):
    world = site([500] * 4)
    world.run(600)
    world.nas_error = "it hangs"
    world.run(5 * HOUR)
    assert len(world.copies) == 1
    world.nas_error, back = "", world.now
    world.run(6 * HOUR)
    assert world.copies[1].began < back + 300
    assert [len(it) for it in world.backups.values()] == [1] * 4


def test_new_settings_reach_a_run_that_has_begun(site, pillar):
    world = site([500] * 4)
    world.run(600)
    world.spec = pillar([500] * 4, exclude=["vm3"])
    world.run(6 * HOUR)
    assert [it.vm for it in world.copies] == ["vm0", "vm1", "vm2"]


def test_a_node_that_dies_in_the_queue_is_passed(site):
    world = site([100] * 3)
    world.run(600)
    del world.ticks["ha-host2"], world.dispatchers["ha-host2"]
    world.run(1200)
    assert [it.vm for it in world.copies] == ["vm0", "vm2"]


def test_a_new_vm_moves_few_others_to_another_night(pillar):
    before, after = pillar(SITES["mixed"]), pillar([*SITES["mixed"], 100])
    nights = [[schedule._cycle(it, vm.name, BACKUP) for it in (before, after)] for vm in before.vms]
    assert len({old for old, _ in nights}) == 7 and sum(old != new for old, new in nights) <= 3
