"""A guest that AppArmor confines keeps all its access through backups and snapshots."""

from __future__ import annotations

import pytest

from tests.long.day_two import run

pytestmark = pytest.mark.lab


def test_a_backup_leaves_the_confined_guest_on_its_network(story):
    run(story, "backup_vm web1")
    story.guest("web1").wait()
    assert not story.succeeds(story.host_of("web1"), "dmesg | grep 'DENIED.*/dev/tap'")


@pytest.mark.disrupts(vms=["web1"])
def test_it_migrates_with_a_snapshot_from_before_its_start_and_a_later_one(story):
    run(story, "snapshot_vm web1 earlier")
    run(story, "restart_vm web1 confirm=web1")
    story.guest("web1").wait()
    run(story, "snapshot_vm web1 later")
    before = story.guest("web1").wait()
    target = next(node.name for node in story.nodes if node.name != story.host_of("web1"))
    run(story, f"move_vm web1 to={target}")
    for snapshot in ("earlier", "later"):
        run(story, f"delete_snapshot web1 {snapshot} confirm=web1")
    assert story.host_of("web1") == target and story.guest("web1").wait().boot == before.boot
