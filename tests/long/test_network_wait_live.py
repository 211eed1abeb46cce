"""The hosts wait out a loss of their network by default, and a waiting host can be fenced.

``test_network_loss_live.py`` has announced work, longer outages, and those without the service.
"""

from __future__ import annotations

import time

import pytest

from kvmha.core.values import SECOND
from kvmha.core.wait import pause
from kvmha.stack.corosync.desired_network_wait import OUTAGE, WAIT
from kvmha.stack.services.network_wait import UNIT
from tests.cluster.drilling import assert_nothing_left, assert_passed, drill
from tests.cluster.network_outage import (
    cut_all,
    cut_off,
    fencings,
    journal,
    members,
    on_members,
    until_all,
    waited_out,
)
from tests.cluster.storage_loss import boots, recover, reset_since

pytestmark = pytest.mark.lab

HOST, PEER = "ha-host1", "ha-host2"  # ocfs1 prefers the first


def come_back(story):
    story.lab.heal()
    recover(story)
    story.until(lambda: story.host_of("ocfs1") and story.host_of("gfs1"))
    until_all(story, "watching")


@pytest.mark.disrupts(hosts=1)
def test_nobody_waits_for_a_host_that_is_cut_off_alone(story):
    until_all(story, "watching")
    earlier, began = fencings(story, HOST, PEER), time.time()
    cut_off(story, HOST)
    story.until(lambda: fencings(story, HOST, PEER) > earlier)
    print(f"# it counted as fenced after {time.time() - began:.0f} s")
    print(log := journal(story, PEER, began))
    assert "one side still has its network" in log and "[waiting]" not in log
    come_back(story)


def test_three_minutes_cost_nothing_although_the_services_fail(story):
    with waited_out(story) as ask_for_locks:
        cut_all(story)
        began = time.monotonic()
        ask_for_locks()
        until_all(story, "waiting")
        pause(20)
        story.lab.node(HOST).run(f"systemctl kill --signal=KILL {UNIT}")
        story.lab.node(PEER).run(f"systemctl kill --signal=STOP {UNIT}")
        pause(began + OUTAGE // SECOND - time.monotonic())


def test_links_that_return_one_by_one_and_flap_cost_nothing(story):
    with waited_out(story) as ask_for_locks:
        cut_all(story)
        ask_for_locks()
        pause(20)
        for seconds_up in (0, 10, 1):
            story.lab.heal()
            pause(seconds_up)
            cut_off(story, HOST)
            pause(30)
        story.lab.heal()
        pause(3)
        cut_all(story)
        pause(30)


@pytest.mark.disrupts(hosts=1)
def test_a_waiting_host_without_disks_resets_before_it_counts_as_fenced(story):
    """The worst case: its service hangs, and the others do not wait."""
    story.lab.master.run("salt-run kvmha.network_work duration=1h confirm=alpha")
    host, earlier, before = story.lab.node(HOST), fencings(story, HOST, PEER), boots(story)
    trap = (
        "until corosync-cmapctl -g runtime.config.totem.consensus | grep -q 360000; do :; done;"
        f" systemctl kill --signal=STOP {UNIT}; touch /run/frozen"
    )
    host.run(f"({trap}) < /dev/null &> /dev/null &")
    began = time.time()
    cut_off(story, HOST)
    story.until(lambda: story.succeeds(HOST, "test -e /run/frozen"))
    story.lab.disk_hang(HOST, "sbd")
    story.until(lambda: reset_since(story, before) or fencings(story, HOST, PEER) > earlier)
    print(f"# {HOST} was reset after {time.time() - began:.0f} s")
    assert fencings(story, HOST, PEER) == earlier
    story.until(lambda: fencings(story, HOST, PEER) > earlier)
    print(f"# it counted as fenced after {(seconds := time.time() - began):.0f} s")
    print(journal(story, PEER, began))
    assert seconds < WAIT // SECOND, "the others have waited too"
    come_back(story)
    story.lab.master.run("salt-run kvmha.network_work end=True confirm=alpha")


def test_a_stall_of_all_sbd_disks_resets_nobody_during_announced_work(story):
    story.lab.master.run("salt-run kvmha.network_work duration=1h confirm=alpha")
    for name in members(story):
        story.lab.disk_hang(name, "sbd")
    try:
        pause(45)  # three times the watchdog's timeout
    finally:
        for name in members(story):
            story.lab.disk_heal(name, "sbd")
        on_members(story, "rm /run/kvmha/network-work")


@pytest.mark.disrupts(hosts=2)
def test_a_host_that_crashes_during_the_outage_costs_no_other(story):
    """It is fenced when it returns, so it may boot twice."""
    before = boots(story)
    cut_all(story)
    until_all(story, "waiting")
    pause(20)
    story.lab.kill(HOST)
    pause(20)
    returned = time.monotonic()
    come_back(story)
    print(f"# all was back {time.monotonic() - returned:.0f} s after the network")
    assert reset_since(story, before) == [HOST]


def test_the_drill(story):
    story.lab.wait_minions()
    assert_passed(drill(story, "lose_network", "confirm=alpha"))
    assert_nothing_left(story)


def test_two_hosts_wait_too(story):
    with waited_out(story) as ask_for_locks:
        cut_all(story)
        ask_for_locks()
        pause(OUTAGE // SECOND)
