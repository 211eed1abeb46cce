"""Each kind of storage fails and hangs, on one host and on all, under Linux guests."""

from __future__ import annotations

import time

import pytest

from tests.cluster.storage_loss import fail_over, hide_xml_and_move, recover
from tests.pieces.pillars import DISK_OF

pytestmark = pytest.mark.lab

ARRAY = ("sbd", *DISK_OF.values())


@pytest.fixture(autouse=True)
def whole(story):
    recover(story)


def stall(story, hosts, seconds):
    """Let all disks hang on ``hosts``: nobody may be fenced, and every guest must go on."""
    guests = {vm: story.guest(vm) for vm in DISK_OF}
    lives = {vm: guest.wait() for vm, guest in guests.items()}
    maps = " ".join(f"lab-{disk}" for disk in ARRAY)
    for host in hosts:
        story.lab.node(host).run(f"dmsetup suspend --nolockfs --noflush --noudevsync {maps}")
    time.sleep(seconds)  # the fault's length
    stalled = {vm: guest.status() for vm, guest in guests.items()}
    for host in hosts:
        story.lab.node(host).run(f"dmsetup resume --noudevsync {maps}")
    for vm, guest in guests.items():
        story.until(lambda: guest.status().acknowledged > stalled[vm].acknowledged + 45)  # noqa: B023
        now = guest.status()
        assert (now.boot, now.disk_errors) == (lives[vm].boot, 0), vm
    return {vm: stalled[vm].acknowledged - lives[vm].acknowledged for vm in guests}


def is_fenced(story, vm, fault):
    result = fail_over(story, vm, fault)
    assert result.fenced == [result.host]


@pytest.mark.disrupts(vms=["lun1"])
def test_a_vm_on_a_lun_does_not_run_twice_without_its_xml(story):
    hide_xml_and_move(story, "lun1")


@pytest.mark.parametrize("vm", ["lun1", "vol1"])
@pytest.mark.disrupts(vms=["lun1", "vol1"])
def test_a_vm_leaves_a_host_where_its_disk_fails_and_nobody_is_fenced(story, vm):
    result = fail_over(story, vm, lambda host: story.lab.disk_fail(host, DISK_OF[vm]))
    story.lab.disk_heal(result.host, DISK_OF[vm])


@pytest.mark.parametrize("vm", DISK_OF)
@pytest.mark.disrupts(hosts=1, vms=["*"])
def test_a_host_whose_disk_hangs_is_fenced(story, vm):
    is_fenced(story, vm, lambda host: story.lab.disk_hang(host, DISK_OF[vm]))


@pytest.mark.parametrize("vm", ["ocfs1", "gfs1"])
@pytest.mark.disrupts(hosts=1, vms=["*"])
def test_a_host_whose_filesystem_fails_is_reset(story, vm):
    def fail_until_the_reset(host):
        story.lab.disk_fail(host, DISK_OF[vm])
        story.lab.ask("mark_disk", node=host, disk=DISK_OF[vm], failed=False)

    is_fenced(story, vm, fail_until_the_reset)


@pytest.mark.disrupts(hosts=1, vms=["*"])
def test_a_host_whose_gfs2_withdraws_after_a_short_disk_error_is_fenced(story):
    def fail_until_it_withdraws(host):
        story.lab.disk_fail(host, "gfs")
        story.lab.node(host).run("systemd-run sh -c 'touch /srv/gfs; sync -f /srv/gfs'")
        story.until(lambda: story.succeeds(host, "grep 1 /sys/fs/gfs2/alpha:gfs/withdraw"))
        story.lab.disk_heal(host, "gfs")

    is_fenced(story, "gfs1", fail_until_it_withdraws)


def test_a_short_stall_of_one_host_disturbs_nothing(story):
    stall(story, [story.host_of("ocfs1")], 20)


def test_a_stall_of_the_whole_array_for_ten_minutes_disturbs_nothing(story):
    written = stall(story, [node.name for node in story.nodes], 600)
    assert max(written.values()) < 60, "the disks did not stall"
    story.until(lambda: story.succeeds("ha-host1", "crm_mon -1 | grep 'fencing-sbd.*Started'"))
