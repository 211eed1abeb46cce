"""From two nodes to one, to two, and to more than the filesystems were made for."""

from __future__ import annotations

import pytest

from tests.long.day_two import (
    edited,
    lived_in,
    nodes,
    run,
    starts,
    undisturbed,
)

pytestmark = [pytest.mark.lab, pytest.mark.timeout(2400)]


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    with lived_in("small", tmp_path_factory.mktemp("lab"), members=2, slots=2) as made:
        yield made


def test_two_nodes_become_one(story):
    with edited(story) as pillar:
        pillar["nodes"] = nodes(1)
    with undisturbed(story, "db1"):
        run(story, "deploy allow='{cluster_stop: [ha-host2], resource_restart: [web1]}'")


def test_one_node_becomes_two(story):
    with edited(story) as pillar:
        pillar["nodes"] = nodes(1, 2)
    with undisturbed(story, "web1", "db1"):
        run(story, "deploy")


def test_a_third_node_gets_a_slot_and_a_journal(story):
    with edited(story) as pillar:
        pillar["nodes"] = nodes(1, 2, 3)
        for filesystem in pillar["storage"]["filesystems"]:
            filesystem["max_nodes"] = 4
    assert "db1 is down for about" in run(story, "plan", 1)
    before = starts(story, "db1")
    with undisturbed(story):
        assert "db1 was down for at most" in run(story, "deploy allow=cluster_stop")
    assert starts(story, "db1") == before + 1
    assert story.succeeds("ha-host3", "mountpoint /srv/vmstore && mountpoint /srv/fast")
