"""The article's own experiment on the main job's cluster: three nodes, cut pair by pair.

Told after the main job, which deployed the cluster. Every other drill is in
``tests/long/test_drills_live.py``.
"""

from __future__ import annotations

import pytest

from tests.cluster.drilling import assert_nothing_left, assert_passed, drill
from tests.cluster.story import Story

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]


def test_partition3_is_planned_and_touches_nothing(story: Story) -> None:
    before = story.daemons()
    found = drill(story, "partition3", "test=True", "fencing=off")
    assert found["problems"] == []
    assert any("everything is stopped until the drill ends: web1" in line for line in found["plan"])
    assert story.daemons() == before


def test_partition3_is_refused_without_its_words(story: Story) -> None:
    found = drill(story, "partition3", "confirm=alpha")
    assert "record" not in found
    assert any("fencing=off" in line for line in found["problems"])
    found = drill(story, "partition3", "confirm=beta", "fencing=off")
    assert any("confirm=alpha" in line for line in found["problems"])


def test_partition3_shows_what_quorum_predicts(story: Story) -> None:
    found = drill(story, "partition3", "confirm=alpha", "fencing=off")
    assert_passed(found)
    seen = {step["name"]: step for step in found["record"]["steps"]}
    last = seen["cut 2 from 3 also"]["snapshot"]
    assert not any(node["quorate"] for node in last["nodes"] if node["answered"])
    assert len(seen["cut 1 from 3"]["predicted"]) == 3
    assert_nothing_left(story)
    story.until(story.is_whole, timeout=300)
    assert story.host_of("web1")
