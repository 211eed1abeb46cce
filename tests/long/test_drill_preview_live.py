"""A drill's preview and refusals.

The drills themselves run in ``tests/long/test_drills_live.py``.
"""

from __future__ import annotations

import pytest

from tests.cluster.drilling import drill
from tests.cluster.story import Story

pytestmark = pytest.mark.lab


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
