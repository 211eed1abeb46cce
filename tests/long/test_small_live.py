"""From two nodes to one, to two, and to more than the filesystems were made for."""

from __future__ import annotations

import pytest

from tests.long.day_two import edited, run, starts
from tests.pieces.pillars import nodes

pytestmark = [pytest.mark.lab, pytest.mark.sequence]


@pytest.mark.disrupts(vms=["web1"])
def test_two_nodes_become_one(story):
    with edited(story) as pillar:
        pillar["nodes"] = nodes(1)
    run(story, "deploy allow='{cluster_stop: [ha-host2], resource_restart: [web1]}'")


def test_one_node_becomes_two(story):
    with edited(story) as pillar:
        pillar["nodes"] = nodes(1, 2)
    run(story, "deploy")


@pytest.mark.disrupts(vms=["*"])
def test_a_third_node_gets_a_slot_and_a_journal(story):
    with edited(story) as pillar:
        pillar["nodes"] = nodes(1, 2, 3)
        for filesystem in pillar["storage"]["filesystems"]:
            filesystem["max_nodes"] = 4
    assert "db1 is down for about" in run(story, "plan", 1)
    before = starts(story, "db1")
    assert "db1 was down for at most" in run(story, "deploy allow=cluster_stop")
    assert starts(story, "db1") == before + 1
    assert story.succeeds("ha-host3", "mountpoint /srv/vmstore && mountpoint /srv/fast")
