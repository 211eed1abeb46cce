"""A guest that hangs: its process lives, nothing in it does. It is restarted, and it alone."""

from __future__ import annotations

import pytest

from tests.cluster.story import Story

pytestmark = pytest.mark.lab

VIRSH = "virsh --connect qemu:///system"


def test_monitor_is_a_program_on_the_shared_filesystem(story: Story) -> None:
    story.until(lambda: story.host_of("db1") is not None)
    host = story.host_of("db1")
    assert host is not None
    story.until(lambda: story.succeeds(host, "/srv/vmstore/db1/monitor"))


@pytest.mark.disrupts(vms=["db1"])
def test_guest_that_hangs_is_restarted(story: Story) -> None:
    story.until(lambda: None not in {story.host_of(vm) for vm in ("db1", "ap1", "ap2")})
    host = story.host_of("db1")
    assert host is not None
    boots = {vm: starts(story, vm) for vm in ("db1", "ap1", "ap2")}
    counted = story.counts("db1")[-1]
    story.lab.node(host).run(f"{VIRSH} suspend db1")
    assert story.host_of("db1") == host, "its process lives"
    story.until(lambda: starts(story, "db1") > boots["db1"])
    story.until(lambda: story.counts("db1")[-1] > counted)
    assert {vm: starts(story, vm) for vm in ("ap1", "ap2")} == {
        vm: boots[vm] for vm in ("ap1", "ap2")
    }
    # crm_mon forgets it with the next probe; the journal of the node that was DC does not.
    said = story.everywhere("journalctl --no-pager | grep -c 'db1.*silent on its serial line'")
    assert any(int(count or 0) for count in said.values()), said


def starts(story: Story, vm: str) -> int:
    """Return how often the guest has booted in all its lives."""
    return story.serial(vm).count("boot kvmha ")
