"""A Linux guest with snapshots migrates, grows and moves its disk, fails over, and is reverted."""

from __future__ import annotations

import pytest

from tests.cluster.storage_loss import recover
from tests.long.day_two import edited, run

pytestmark = [pytest.mark.lab, pytest.mark.sequence]


def test_a_vm_with_a_lun_is_refused(story):
    assert "is a volume or a LUN" in run(story, "snapshot_vm web1 one", 1)
    with edited(story) as pillar:
        del pillar["vms"][0]["disks"][1:]
        pillar["vms"][0]["migrate"] = True
    run(story, "deploy allow='{resource_restart: [web1]}'")


def test_a_vm_with_snapshots_migrates_and_its_disk_grows_and_moves(story):
    guest = story.guest("web1")
    before = guest.wait()
    for name in ("one", "two"):
        assert "was quiesced for" in run(story, f"snapshot_vm web1 {name}")
    assert "two" in run(story, "snapshots")
    assert "No drift" in run(story, "drift")
    host = story.host_of("web1")
    run(story, f"move_vm web1 to={next(node.name for node in story.nodes if node.name != host)}")
    with edited(story) as pillar:
        pillar["vms"][0]["disks"][0] |= {"filesystem": "fast", "size": "48MiB"}
    run(story, "deploy")
    assert story.succeeds("ha-host1", "test -e /srv/fast/web1/disk0.raw.kvmha-2.qcow2")
    assert "No drift" in run(story, "drift")
    assert guest.status().boot == before.boot and not guest.losses(before)


@pytest.mark.disrupts(hosts=1)
def test_it_fails_over_with_all_writes(story):
    guest, host = story.guest("web1"), story.host_of("web1")
    before = guest.status()
    story.lab.off(host)
    guest.wait(after=before)
    assert not guest.losses(before)
    recover(story)


@pytest.mark.disrupts(reverts=["web1"])
def test_it_is_reverted_and_its_snapshots_are_deleted(story):
    guest = story.guest("web1")
    before = guest.status()
    run(story, "revert_vm web1 two confirm=web1")
    reverted = guest.wait(after=before)
    assert reverted.found < before.acknowledged and reverted.journal == "intact"
    for name in ("one", "two"):
        run(story, f"delete_snapshot web1 {name} confirm=web1")
    assert guest.status().boot == reverted.boot and not guest.losses(reverted)
    assert story.lab.node("ha-host1").run("ls /srv/fast/web1").stdout.split() == ["disk0.raw"]
