"""A VM with a snapshot gets another name, and is then reverted.

No power cut may follow in this lab: the guest never flushes, so its overlay would lose writes.
"""

from __future__ import annotations

import pytest

from tests.long.day_two import edited, run

pytestmark = pytest.mark.lab


def identity(story, vm: str) -> str:
    command = f"virsh dumpxml {vm} | grep -E '<uuid>|<mac '"
    return story.lab.node(story.host_of(vm)).run(command).stdout


@pytest.mark.disrupts(vms=["gfs1"], reverts=["wiki"])
def test_a_renamed_vm_keeps_its_identity_and_its_snapshot(story):
    def boots(vm: str) -> int:
        return story.nodes[0].run(f"cat /srv/gfs/{vm}/serial.log").stdout.count("boot kvmha ")

    run(story, "snapshot_vm gfs1 before")
    before, count = identity(story, "gfs1"), boots("gfs1")
    with edited(story) as pillar:
        entry = next(vm for vm in pillar["vms"] if vm["name"] == "gfs1")
        entry |= {"name": "wiki", "former_names": ["gfs1"]}
    run(story, "rename_vm wiki confirm=wiki")
    run(story, "deploy")
    story.until(lambda: boots("wiki") > count)
    assert boots("wiki") == count + 1 and not story.host_of("gfs1")
    assert identity(story, "wiki") == before

    run(story, "revert_vm wiki before confirm=wiki")
    story.until(lambda: boots("wiki") > count + 1)
    assert identity(story, "wiki") == before
    assert all(story.succeeds(node.name, "test ! -e /srv/gfs/gfs1") for node in story.nodes)
    assert "No drift" in run(story, "drift")
