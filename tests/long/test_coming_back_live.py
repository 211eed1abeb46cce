"""When the cause of an outage is gone, the VMs come back without a command or the Salt master."""

from __future__ import annotations

import re

import pytest

from kvmha.core.wait import pause
from tests.cluster import outages, uplinks
from tests.cluster.drilling import SLOW
from tests.cluster.outages import PARTS, survive
from tests.cluster.storage_loss import recover
from tests.long.day_two import run

pytestmark = pytest.mark.lab


@pytest.fixture(scope="module")
def listening(story):
    with outages.night_of(story) as night:
        for node in story.nodes:
            night.forget_problems(node)
        yield night
    story.lab.master.on()


@pytest.fixture
def night(listening):
    listening.story.lab.master.off()
    listening.earlier = len(listening.servers.got("webhook"))
    yield listening
    listening.print_messages()


@pytest.mark.disrupts(vms=["web1"])
def test_a_missing_disk_is_one_message_with_the_reason_and_one_at_the_end(night):
    survive(night, outages.missing_disk(100))
    night.until_resolved("vm_failed")
    (failed,), (_,) = night.messages("vm_failed"), night.messages("resolved")
    assert "disk0.raw" in failed and "No such file" in failed


def test_a_guest_resumes_when_its_filesystem_has_room_again(night):
    guest = night.story.guest("web1")
    grown = guest.wait().grown
    survive(night, outages.full_filesystem(30))
    night.story.until(lambda: guest.status().grown > grown)
    night.until_resolved("filesystem_filling", "vm_paused")
    assert len(night.messages("filesystem_filling")) == len(night.messages("vm_paused")) == 1


@pytest.mark.disrupts(vms=["web1"])
def test_a_guest_that_panics_is_restarted(night):
    survive(night, outages.panic())
    night.story.until(lambda: any("panic" in text for text in night.messages("vm_failed")))


def test_a_lost_cable_is_a_message_and_a_lost_uplink_a_migration(night):
    host = night.host
    uplinks.cut(host, (1,))
    night.until_told("bond_member_lost")
    night.print_messages()
    assert night.host.name == host.name
    survive(night, outages.lost_uplink())
    night.until_resolved("uplink_lost")
    assert night.host.name != host.name


def test_nothing_moves_when_all_hosts_lose_the_uplink(night):
    host = night.host
    survive(night, outages.switch_reboot(60))
    pause(30)  # in which a late verdict would move it
    assert night.host.name == host.name


@pytest.mark.disrupts(hosts=4)  # see outages.blackout
def test_a_blackout_after_which_the_san_returns_last(night):
    for node in night.story.nodes:  # what saltutil.clear_cache does
        node.run("rm -r /var/cache/salt/minion/extmods && sync")
    survive(night, outages.blackout(PARTS, (0, 0, 0, 60, 120), "cluster_waiting"))
    night.until_resolved("blackout", "cluster_waiting")
    assert "SBD" in night.messages("cluster_waiting")[0]
    sessions = "iscsiadm --mode session | wc -l"
    night.story.until(lambda: set(night.story.everywhere(sessions).values()) == {"2"})
    night.story.until(night.story.is_whole)


@pytest.mark.disrupts(hosts=4, vms=["*"])
def test_on_battery_all_hosts_power_off_in_order(night):
    survive(night, outages.battery("ha-host2", 240))
    night.until_resolved("blackout")
    assert not night.messages("blackout")
    night.story.until(night.story.is_whole)
    for log in night.story.everywhere("journalctl -u kvmha-poweroff -o cat").values():
        assert "powering off" in log.splitlines() and "by force" not in log, log
    assert "web1" in night.host.run("/usr/local/sbin/kvmha vms").stdout


@pytest.mark.disrupts(hosts=3, vms=["*"])
def test_a_blackout_from_which_the_guests_host_does_not_return(night):
    story, dead = night.story, night.host.name
    others = [node.name for node in story.nodes if node.name != dead]
    survive(night, outages.blackout(("san", *others, "switch"), (0, 0, 20, 60)))
    story.lab.master.on()
    story.until(
        lambda: not story.lab.master.run(f"salt -L {','.join(others)} test.ping").returncode
    )
    run(story, "plan")
    assert re.search(rf"^ +{dead} +.* ago", run(story, f"status {SLOW}", status=1), re.MULTILINE)
    before = story.guest("web1").wait()
    run(story, "stop confirm=alpha")
    run(story, "start confirm=alpha")
    story.guest("web1").wait(after=before)
    recover(story)
    story.lab.master.run(f"salt -t 120 {dead} saltutil.sync_all")  # its cache was cleared
