"""Two nodes with a Linux guest on iSCSI, and no option in the pillar, lose their array."""

from __future__ import annotations

import time

import pytest

from tests.cluster.storage_loss import boots, reset_since
from tests.long.day_two import run

pytestmark = pytest.mark.lab

STALL = 300  # seconds; longer than the timeouts of open-iscsi, multipath and the SCSI layer
REPORTS = "attrd_updater --name kvmha-storage --query --all"
SESSIONS = "cat /sys/class/iscsi_session/session*/state"


def survives_a_stall(story, portals):
    assert set(story.everywhere(SESSIONS).values()) == {"\n".join(["LOGGED_IN"] * portals)}
    guest, host = story.guest("web1"), story.lab.node(story.host_of("web1"))
    before, booted = guest.wait(), boots(story)
    qemu = host.run("cat /run/libvirt/qemu/web1.pid").stdout

    story.lab.san_stall()
    try:
        end = time.monotonic() + STALL
        story.until(lambda: host.run(REPORTS).stdout.count("hangs:fs-vmstore") == len(story.nodes))
        story.until(lambda: "LOGGED_IN" not in host.run(SESSIONS).stdout)
        for command in ("stop_vm web1 test=True", "stop_vm web1 confirm=web1"):
            assert "while storage fs-vmstore stalls" in run(story, command, status=1)
        time.sleep(max(end - time.monotonic(), 0))
    finally:
        story.lab.san_resume()

    story.until(lambda: "hangs:" not in host.run(REPORTS).stdout)
    goal = guest.wait().acknowledged + 10
    story.until(lambda: guest.status().acknowledged > goal)
    after = guest.status()
    assert (after.boot, after.disk_errors, guest.losses(before)) == (before.boot, 0, [])
    assert host.run("cat /run/libvirt/qemu/web1.pid").stdout == qemu
    assert not reset_since(story, booted)
    errors = story.everywhere("dmesg | grep -iE 'timing out command|abort.*journal|journal.*abort'")
    assert not any(errors.values()), errors
    story.until(lambda: "FAILED" not in "".join(story.everywhere(SESSIONS).values()))
    story.until(story.is_whole)


def test_two_portals_survive_five_minutes_without_the_array(story):
    survives_a_stall(story, portals=2)


def test_udev_lets_a_disk_on_one_portal_retry_without_a_limit(story):
    """As after a boot, when no deployment sets it."""
    node, files = story.nodes[0], "/sys/class/scsi_disk/*/max_retries"
    node.run(f"echo 5 | tee {files}; udevadm trigger --settle --action=add /sys/block/sd*")
    assert set(node.run(f"cat {files}").stdout.split()) == {"-1"}


def test_one_portal_survives_five_minutes_without_the_array(story):
    survives_a_stall(story, portals=1)
