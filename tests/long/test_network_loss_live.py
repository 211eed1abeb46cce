"""The network between all hosts is lost and returns, with a guest on OCFS2 and one on GFS2."""

from __future__ import annotations

import time
from contextlib import suppress
from itertools import combinations

import pytest

from kvmha.core.wait import pause
from lab.errors import LabError
from tests.cluster.drilling import assert_nothing_left, assert_passed, drill
from tests.cluster.story import Story

pytestmark = pytest.mark.lab

VMS = ("ocfs1", "gfs1")
TIMEOUTS = "corosync-cmapctl totem. runtime.config.totem."
RING = "corosync-quorumtool -s | grep 'Ring ID'"
# Each write needs a lock that another host has held last.
WRITE = "for top in /srv/vmstore /srv/gfs; do date >> $top/written || exit; done"
_MOUNTED = "grep -q ' /srv/vmstore ' /proc/mounts && grep -q ' /srv/gfs ' /proc/mounts"


def boots(story: Story) -> dict[str, int]:
    return {node["name"]: node["boots"] for node in story.lab.status()["nodes"]}


def cut_all(story: Story) -> None:
    print(f"# {time.strftime('%T')} the network is lost", flush=True)
    for node, peer in combinations(story.nodes, 2):
        story.lab.cut(node.name, peer.name)


def until_whole(story: Story) -> None:
    story.until(lambda: all(story.succeeds(it.name, _MOUNTED) for it in story.nodes))
    for node in story.nodes:
        node.run(WRITE)
    story.nodes[0].run("crm_resource --wait")


def are_started(story: Story) -> bool:
    """Return True if each guest executes on a host whose DLM works."""
    look = "dlm_tool ls && grep -l 'domstatus state=.running' /run/libvirt/qemu/*.xml"
    running = ""
    for node in story.nodes:
        with suppress(LabError):
            text = node.run(look, timeout=15).stdout
            running += "" if "new change" in text else text
    return all(f"/{vm}.xml" in running for vm in VMS)


@pytest.mark.disrupts(hosts=2)
@pytest.mark.parametrize(("seconds", "gap"), [(30, 0), (300, 0), (40, 15)])
def test_outage_resets_no_host_twice(story, seconds, gap):
    """The first host gets the network back ``gap`` seconds after the others."""
    until_whole(story)
    before, places = boots(story), {vm: story.host_of(vm) for vm in VMS}
    cut_all(story)
    pause(seconds)
    if gap:
        story.lab.heal()
        for peer in story.nodes[1:]:
            story.lab.cut("ha-host1", peer.name)
        pause(gap)
    story.lab.heal()
    returned = time.monotonic()
    story.until(lambda: boots(story) != before and are_started(story))
    started = time.monotonic() - returned
    print(f"# {seconds} s, {places}: all VMs ran {started:.0f} s after the return", flush=True)
    until_whole(story)
    resets = {name: count - before[name] for name, count in boots(story).items()}
    print(f"# resets: {resets}")
    assert max(resets.values()) == 1
    assert started < 300
    assert "pending" not in story.nodes[0].run("stonith_admin --history '*' --output-as=xml").stdout


def test_announced_work_costs_nothing_and_ends_without_the_master(story):
    until_whole(story)
    before = story.daemons(), story.everywhere(RING), story.everywhere(TIMEOUTS)
    announce = "salt-run kvmha.network_work duration=4min confirm=alpha"
    print(story.lab.master.run(announce).stdout, flush=True)
    story.nodes[0].run("systemctl kill --signal=KILL kvmha-network-work")
    story.lab.master.off()
    try:
        cut_all(story)
        began = time.monotonic()
        story.everywhere(f"({WRITE}) < /dev/null &> /dev/null &")
        pause(began + 300 - time.monotonic())
        story.lab.heal()
        until_whole(story)
        print(f"# all locks were granted {time.monotonic() - began - 300:.0f} s later", flush=True)
        story.until(lambda: story.everywhere(TIMEOUTS) == before[2])
        service = "systemctl is-active kvmha-network-work"
        story.until(lambda: set(story.everywhere(service).values()) == {"inactive"})
    finally:
        story.lab.master.on()
    story.lab.wait_minions()
    assert (story.daemons(), story.everywhere(RING)) == before[:2]
    assert "<failure " not in story.nodes[0].run("crm_mon --output-as=xml").stdout


@pytest.mark.disrupts(hosts=2)
def test_the_drill(story):
    until_whole(story)
    story.lab.wait_minions()
    assert_passed(drill(story, "lose_network", "confirm=alpha"))
    assert_nothing_left(story)
