"""The array refuses writes on all hosts for two minutes, as when its thin pool is full."""

from __future__ import annotations

from contextlib import contextmanager

import pytest

from kvmha.core.wait import pause
from tests.cluster.storage_loss import recover
from tests.long.day_two import run

pytestmark = pytest.mark.lab


@contextmanager
def refused_writes(story, *disks, first="true"):
    faults = [(node.name, disk) for node in story.nodes for disk in disks]
    try:
        for fault in faults:
            story.lab.disk_refuse_writes(*fault)
        story.nodes[0].run(f"systemd-run sh -c '{first}'")
        pause(120)
        yield
    finally:
        for fault in faults:
            story.until(lambda host=fault[0]: story.succeeds(host, "true"))
            story.lab.disk_heal(*fault)


def writes_again(story, guest):
    goal = guest.wait().acknowledged + 10
    story.until(lambda: guest.status().acknowledged > goal)
    return guest.status()


@pytest.mark.parametrize("disks", [["raw"], ["raw", "vmstore"]], ids=["lun", "lun-and-ocfs2"])
def test_a_guest_on_a_lun_pauses_and_goes_on(story, disks):
    """Its leases are on OCFS2, and libvirt releases them when it pauses."""
    guest = story.guest("lun1")
    before = guest.wait()
    with refused_writes(story, *disks):
        assert "I/O error" in " ".join(run(story, "status", status=1).split())
    after = writes_again(story, guest)
    assert (after.boot, after.disk_errors, guest.losses(before)) == (before.boot, 0, [])


@pytest.mark.disrupts(hosts=2, vms=["*"])
def test_the_vms_come_back_after_ocfs2_has_aborted_its_journal(story):
    guest, hosts = story.guest("lun1"), [node.name for node in story.nodes]
    before = guest.wait()
    with refused_writes(story, "raw", "vmstore", first="touch /srv/vmstore/new; sync"):
        pass
    story.until(lambda: story.running("lun1", hosts) and story.running("ocfs1", hosts))
    writes_again(story, guest)
    assert guest.losses(before) == []
    recover(story)
