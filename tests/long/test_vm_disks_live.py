"""Disks of running VMs grow and move; those of a VM that has left are deleted on request."""

from __future__ import annotations

import re

import pytest

from lab import san
from tests.long.day_two import LUN, attach_san, edited, run
from tests.pieces.pillars import DISK

pytestmark = [pytest.mark.lab, pytest.mark.sequence]


MIB = 1024**2


def on_host(story, vm: str, command: str) -> str:
    return story.lab.node(story.host_of(vm)).run(command).stdout


def sizes(story, vm: str) -> list[int]:
    stats = on_host(story, vm, f"virsh domstats --block --raw {vm}")
    return [int(size) // MIB for size in re.findall(r"capacity=(\d+)", stats)]


def test_a_disk_moves_and_grows_while_its_guest_writes(story):
    with edited(story) as pillar:
        pillar["vms"][1]["disks"] = [
            pillar["vms"][1]["disks"][0] | {"filesystem": "fast", "size": "8MiB"}
        ]
    run(story, "plan")
    run(story, "deploy")
    assert "/srv/fast/db1/disk0.raw" in on_host(story, "db1", "virsh domblklist db1")
    assert not story.succeeds("ha-host1", "test -e /srv/vmstore/db1/disk0.raw")
    assert sizes(story, "db1") == [8]
    assert "No drift" in run(story, "drift")


def test_a_vm_with_a_volume_and_a_lun_comes_and_the_disk_moves_back(story):
    attach_san(story)
    volumes = [{"name": "data", "size": "16MiB"}]
    with edited(story) as pillar:
        pillar["storage"] |= {
            "lvm": {"filter": ["r|^/dev/ubd|"]},
            "volume_groups": [{"name": "vg", "devices": [f"{DISK}lvm"], "volumes": volumes}],
        }
        disks = [{"volume": "vg/data", "size": "16MiB"}, {"device": LUN, "size": "256MiB"}]
        web1 = pillar["vms"][0]
        pillar["vms"][2:] = [web1 | {"name": "big1", "disks": [*web1["disks"], *disks]}]
        pillar["vms"][1]["disks"][0].pop("filesystem", None)
    run(story, "deploy")
    assert not story.succeeds("ha-host1", "test -e /srv/fast/db1 || cibadmin -Q | grep disk-fast")


def test_volume_and_lun_grow(story):
    san.grow(story.lab.spec, 1, 300)
    with edited(story) as pillar:
        pillar["storage"]["volume_groups"][0]["volumes"][0]["size"] = "32MiB"
        pillar["vms"][2]["disks"][2]["size"] = "300MiB"
    run(story, "plan")
    run(story, "deploy")
    assert sorted(sizes(story, "big1")) == [1, 32, 300]


@pytest.mark.disrupts(vms=["big1"])
def test_a_vm_leaves_and_then_its_disks(story):
    delete = "delete_disks big1 confirm=big1 allow='{data_loss: [big1]}'"
    assert "big1 is in the pillar" in run(story, delete, 1)
    with edited(story) as pillar:
        big1 = pillar["vms"].pop(2)
    assert "big1 runs on" in run(story, "status silent=20 drift=False")
    assert "runs on" in run(story, delete, 1)
    with edited(story) as pillar:
        pillar["vms"].append(big1 | {"state": "absent"})
    run(story, "deploy allow='{resource_restart: [big1]}'")
    with edited(story) as pillar:
        del pillar["vms"][2]
    assert "folders without a VM: /srv/vmstore/big1" in run(story, "plan")
    assert "needs permission" in run(story, "delete_disks big1 confirm=big1", 1)
    run(story, delete)
    assert not story.succeeds("ha-host1", "test -e /srv/vmstore/big1")
