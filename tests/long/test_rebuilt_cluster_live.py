"""Hosts and SAN are lost. A new cluster gets the Linux guest back from the NAS, by the manual."""

from __future__ import annotations

import pytest
import yaml

from kvmha.core import files
from lab.nas import NFS, Nas
from lab.recipe import SHARED_DISKS
from tests.long.day_two import edited, run

pytestmark = pytest.mark.lab


@pytest.mark.disrupts(hosts=3, vms=["*"], reverts=["web1"])
def test_a_vm_is_restored_onto_a_rebuilt_cluster(story):
    guest = story.guest("web1")
    before = guest.wait()
    run(story, "backup_vm web1")
    after = guest.status()
    lose_everything(story)
    with edited(story) as pillar:
        pillar["cluster"]["name"], pillar["vms"] = "beta", []
        del pillar["storage"]["filesystems"][1:]
    story.deploy()

    printed = run(story, "restore_vm web1 cluster=alpha --out=yaml")
    entry = yaml.safe_load(printed[printed.index("\nentry:") :])["entry"]
    with edited(story) as pillar:
        pillar["vms"] = [entry | {"start_timeout": "10min"}]
    story.deploy()
    assert before.acknowledged <= guest.wait(after=before).found <= after.acknowledged + 1
    assert not guest.losses(before)


def lose_everything(story):
    """Leave new hosts, empty disks, and a master that has no keys or records of the cluster."""
    lab = story.lab
    for node in story.nodes:
        lab.off(node.name)
    for disk in map(lab.paths.disk, SHARED_DISKS):
        size = disk.stat().st_size
        files.resize(disk, 0)
        files.resize(disk, size)
    for part in ("etc", "cache"):
        files.remove_folder(lab.paths.salt / part / "kvmha")
    lab.master.run("salt-key --yes --delete-all")
    for node in story.nodes:
        lab.reinstall(node.name)
        Nas(lab).attach(node, NFS)
    lab.wait_minions()
