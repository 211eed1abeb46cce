"""The array refuses writes on all hosts for two minutes, as when its thin pool is full."""

from __future__ import annotations

import pytest

from kvmha.core.wait import pause
from tests.cluster.storage_loss import boots, reset_since
from tests.long.day_two import run

pytestmark = pytest.mark.lab


@pytest.mark.parametrize(
    ("disks", "paused"),
    [(["raw"], ["lun1"]), (["raw", "vmstore"], ["lun1", "ocfs1"])],
    ids=["lun", "lun_and_ocfs2"],
)
def test_guests_pause_and_go_on(story, disks, paused):
    guest, hosts = story.guest("lun1"), [node.name for node in story.nodes]
    before, booted = guest.wait(), boots(story)
    qemus = story.everywhere("cat /run/libvirt/qemu/{lun1,ocfs1}.pid")
    faults = [(host, disk) for host in hosts for disk in disks]
    try:
        for fault in faults:
            story.lab.disk_refuse_writes(*fault)
        pause(120)
        assert not reset_since(story, booted)
        status = " ".join(run(story, "status", status=1).split())
    finally:
        for fault in faults:
            story.lab.disk_heal(*fault)

    story.until(lambda: all(story.running(vm, hosts) for vm in paused))
    goal = guest.wait().acknowledged + 10
    story.until(lambda: guest.status().acknowledged > goal)
    after = guest.status()
    assert (after.boot, after.disk_errors, guest.losses(before)) == (before.boot, 0, [])
    for node in story.nodes:
        node.run("cd /srv/vmstore && touch .responds && sync -f . && rm .responds")
    assert story.everywhere("cat /run/libvirt/qemu/{lun1,ocfs1}.pid") == qemus
    assert not reset_since(story, booted)
    assert status.count("I/O error") >= len(paused), status
