"""The network between all hosts is lost and returns, with a guest on OCFS2 and one on GFS2."""

from __future__ import annotations

import time
from contextlib import suppress

import pytest

from kvmha.core.wait import pause
from kvmha.stack.services.network_wait import UNIT
from lab.errors import LabError
from tests.cluster.network_outage import WRITE, cut_all, waited_out
from tests.cluster.story import Story

pytestmark = pytest.mark.lab

VMS = ("ocfs1", "gfs1")
_MOUNTED = "grep -q ' /srv/vmstore ' /proc/mounts && grep -q ' /srv/gfs ' /proc/mounts"


def boots(story: Story) -> dict[str, int]:
    return {node["name"]: node["boots"] for node in story.lab.status()["nodes"]}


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
    """The first host gets the network back ``gap`` seconds after the others.

    The short outages meet hosts without the service that would wait them out.
    """
    until_whole(story)
    if seconds < 300:
        story.everywhere(f"systemctl stop {UNIT}")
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
    story.everywhere(f"systemctl start {UNIT}")
    resets = {name: count - before[name] for name, count in boots(story).items()}
    print(f"# resets: {resets}")
    assert max(resets.values()) == 1
    assert started < 300
    history = story.nodes[0].run("stonith_admin --history '*' --verbose --output-as=xml").stdout
    assert 'status="pending"' not in history


def test_announced_work_costs_nothing_and_ends_without_the_master(story):
    until_whole(story)
    print(story.lab.master.run("salt-run kvmha.network_work duration=4min confirm=alpha").stdout)
    story.lab.master.off()
    try:
        with waited_out(story) as ask_for_locks:
            cut_all(story)
            began = time.monotonic()
            ask_for_locks()
            pause(began + 300 - time.monotonic())
    finally:
        story.lab.master.on()
    story.lab.wait_minions()
