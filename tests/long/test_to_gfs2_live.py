"""A cluster goes from OCFS2 to GFS2 by docs/how-to/change-filesystem.md, while its guests write.

web1 can keep running. web2 has its serial log in its folder, so it restarts once.
"""

from __future__ import annotations

import pytest

from tests.cluster.storage_loss import recover
from tests.cluster.story import background
from tests.long.day_two import edited, log, run
from tests.pieces.pillars import DISK, GFS2

pytestmark = [pytest.mark.lab, pytest.mark.sequence]
OLD, NEW, VMS = "/srv/vmstore", GFS2["mount"], ("web1", "web2")
ALLOW = "{resource_restart: [web2]}"
# Freezes the move when the disk is on GFS2, and the folder still on OCFS2.
HALF_WAY = f"""systemctl stop kvmha-notifications  # it would continue the minion
timeout 40 sh -c 'while test -e {OLD}/web1/disk0.raw; do sleep 0.3; done' &&
systemctl kill --signal=STOP salt-minion"""


def test_the_plan_announces_one_restart(story):
    with edited(story) as pillar:
        pillar["storage"]["filesystems"][:-1] = [GFS2]
    plan = run(story, f"plan allow='{ALLOW}'")
    assert "web2 then restarts once" in plan and "web1 then restarts" not in plan


@pytest.mark.disrupts(hosts=1)
def test_a_host_loses_its_power_in_the_middle_of_a_move(story):
    host, guest = story.host_of("web1"), story.guest("web1")
    boot = guest.wait().boot
    with background(story.start("kvmha.deploy", f"allow={ALLOW}")) as deployment:
        story.until(lambda: "copying those of web1" in log(story), during=deployment)
        story.until(lambda: story.succeeds(host, HALF_WAY), during=deployment)
        story.lab.master.run("pkill -KILL -f '[s]alt-run'", check=False)
    switched = guest.status().acknowledged
    story.until(lambda: guest.status().acknowledged > switched)
    before = guest.status()
    assert before.boot == boot
    story.lab.off(host)
    guest.wait(after=before)
    assert not guest.losses(before)
    recover(story)


@pytest.mark.disrupts(vms=["web2"])
def test_the_next_deployment_finishes_the_moves(story):
    before = {vm: story.guest(vm).wait() for vm in VMS}
    run(story, f"deploy allow='{ALLOW}'")
    assert story.guest("web1").status().boot == before["web1"].boot
    story.guest("web2").wait()
    for vm in VMS:
        assert not story.guest(vm).losses(before[vm])
        host = story.lab.node(story.host_of(vm))
        host.run(f"test -e {NEW}/{vm}/{vm}.xml -a ! -e {OLD}/{vm}")
        used = host.run(f"virsh dumpxml {vm}; ls -l /proc/$(pgrep -ox virtlockd)/fd").stdout
        assert f"{NEW}/.virtlockd/" in used and f"{OLD}/" not in used


def test_the_empty_filesystem_is_removed(story):
    with edited(story) as pillar:
        pillar["storage"]["filesystems"] = [GFS2]
    run(story, "deploy allow='{resource_restart: [fs-vmstore]}'")
    assert not any(story.everywhere(f"findmnt {OLD}").values())
    assert story.succeeds("ha-host1", f"blkid -p {DISK}vmstore | grep ocfs2")
    assert "No drift" in run(story, "drift")
