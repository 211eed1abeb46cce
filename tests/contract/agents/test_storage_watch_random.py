"""The script of StorageWatch in random stalls of two to five hosts; a test's number is its seed."""

from __future__ import annotations

import math
import random

import pytest

from kvmha.stack.resources.agents.storage_watch import SCRIPT
from tests.support.real.watching_hosts import Hosts, released

STORAGE = {"fs-x": ["x1", "x2"], "fs-y": ["y"], "lun-z": ["z"]}
SEEDS = range(24)


def cluster(folder, chance, size, script):
    """Return hosts with one VM each; some are out of service, and the rest have quorum."""
    hosts = Hosts(folder, "abcde"[:size], STORAGE, script)
    hosts.params["holds"], hosts.sbd = "fs-x=/ fs-y=/", ["sbd"]
    if size % 2 == 0 and chance.random() < 0.5:
        hosts.qdevice, hosts.flags = chance.choice([0, 1, 1]), "Qdevice"
    elif size > 2 and chance.random() < 0.3:
        hosts.votes["a"] = 2
    hosts.wait(5)
    if size > 2 and chance.random() < 0.5:
        hosts.set_mode(chance.choice(hosts.names[1:]), chance.choice(["down", "standby"]))
    for host in hosts.serving:
        hosts.vms[host] = host, chance.choice(["fs-x", "fs-y", "fs-x fs-y", "fs-x lun-z"])
    hosts.wait(5)
    return hosts


def have_quorum_without(hosts, gone):
    left = [host for host in hosts.names if host not in gone and hosts.modes.get(host) != "down"]
    return bool(left) and sum(map(hosts.votes.get, left)) + (hosts.qdevice or 0) >= hosts.quorum


def an_uneven_return_harms_nobody(hosts, chance):
    first = chance.randrange(30, 70, 5)
    begins = {host: chance.randrange(0, 20, 5) for host in hosts.serving}
    ends = {host: first + chance.choice([180, chance.randrange(0, 180, 5)]) for host in begins}
    ends[chance.choice(hosts.serving)] = first
    fault = chance.choice([hosts.hang, hosts.hang, hosts.fail])
    for second in range(0, max(ends.values()) + 15, 5):
        fault([host for host in begins if begins[host] == second])
        hosts.heal([host for host in ends if ends[host] == second])
        hosts.wait(5)
        assert not hosts.asking + hosts.lost, f"harm after {second} s: {begins}, {ends}"


def slow_disks_harm_nobody(hosts, chance):
    slow = chance.sample(hosts.serving, chance.randint(1, len(hosts.serving)))
    for second in range(0, 100, 5):
        for host in slow:
            hosts.delay(host, chance.randint(6, 25), chance.choice(["x1", "x2", "y", "z"]))
        hosts.wait(5)
        assert not hosts.asking + hosts.lost, f"harm after {second} s"


def a_lone_loss_is_given_up_in_time_if_quorum_stays(hosts, chance):
    host = chance.choice(hosts.serving)
    chance.choice([hosts.hang, hosts.fail])(host, *chance.choice([(), ("x2",), ("y", "sbd")]))
    hosts.wait(30)
    assert not hosts.asking, "harm before the timeout"
    hosts.wait(5)
    assert hosts.asking == ([host] if have_quorum_without(hosts, host) else []), "harm"


def any_fencing_helps(hosts, chance):
    """Disks hang for good. The agent needs 10 s to learn of a hang."""
    disks = ["x1", "y", "z", "sbd"]
    begins = {
        (host, disk): chance.choice([0, 0, chance.randrange(0, 60, 5)])
        for host in hosts.serving
        for disk in chance.sample(disks, chance.choice([0, 1, 1, 2]))
    }

    def is_read(host, needed, second):
        return all(second < begins.get((host, disk), math.inf) + 10 for disk in needed)

    for second in range(0, 280, 5):
        for host, disk in (key for key in begins if begins[key] == second):
            hosts.hang(host, disk)
        hosts.wait(5)
        blocked = [host for host in hosts.having("kvmha-lost-lun-z") if "z" in hosts.vms[host][1]]
        fenced, harm = {*hosts.asking, *blocked}, f"harm after {second} s: {begins}"
        assert len(fenced) <= 1, harm
        for host in fenced:
            hosts.set_mode(host, "down")
            needed = [disk for name in hosts.vms[host][1].split() for disk in STORAGE[name]]
            assert have_quorum_without(hosts, host), harm
            assert any(is_read(other, needed, second) for other in hosts.serving), harm
            assert any(is_read(other, ["sbd"], second) for other in hosts.serving), harm


PROPERTIES = {  # with the seeds that are not marked slow
    an_uneven_return_harms_nobody: (0, 1),
    slow_disks_harm_nobody: (0, 2),
    a_lone_loss_is_given_up_in_time_if_quorum_stays: (0, 1, 2, 3),
    any_fencing_helps: (1, 3),
}


def check(holds, seed, folder, script):
    chance = random.Random(f"{holds.__name__} {seed}")
    hosts = cluster(folder / str(seed), chance, 2 + seed % 4, script)
    try:
        holds(hosts, chance)
    finally:
        hosts.heal(hosts.names)


@pytest.mark.parametrize(
    ("holds", "seed"),
    [
        pytest.param(holds, seed, marks=() if seed in quick else pytest.mark.slow)
        for holds, quick in PROPERTIES.items()
        for seed in SEEDS
    ],
)
def test_property(holds, seed, tmp_path):
    check(holds, seed, tmp_path, SCRIPT)


@pytest.mark.slow
@pytest.mark.parametrize("holds", PROPERTIES)
def test_the_agent_that_counts_no_votes_lacks_the_property(holds, tmp_path):
    def check_all():
        for seed in SEEDS:
            check(holds, seed, tmp_path, released())

    with pytest.raises(AssertionError, match=r"^harm"):
        check_all()
