"""A longer watchdog, then a shorter one, in a running cluster without SBD disks.

The orchestration does all of it. A wrong order ends Pacemaker, and resets nodes.
"""

from __future__ import annotations

import json

import pytest

from tests.cluster.story import DAEMONS, Story
from tests.pieces.pillars import DISKLESS, cluster

pytestmark = pytest.mark.lab

WAIT = "crm_attribute --query --quiet --name stonith-watchdog-timeout"


def waits(story: Story) -> str:
    return str(story.lab.node("ha-host1").run(WAIT).stdout).strip()


def change(story: Story, time: str) -> None:
    """Have the pillar say another watchdog timeout."""
    pillar = cluster(3, DISKLESS | {"watchdog_timeout": time})
    (story.lab.paths.salt / "srv/pillar/kvmha.sls").write_text(json.dumps(pillar))


def test_the_watchdog_changes_and_no_node_is_lost(story):
    names = [node.name for node in story.nodes]
    assert waits(story) == "30s"
    change(story, "20s")
    preview = story.deploy("allow=cluster_stop", "test=True")
    restarts = [line for line in preview["impact"] if "cluster services restart" in line]
    assert [line.partition(":")[0] for line in restarts] == names
    story.deploy("allow=cluster_stop")
    assert waits(story) == "40s"
    change(story, "15s")
    story.deploy("allow=cluster_stop")
    assert waits(story) == "30s"
    daemons = story.everywhere(DAEMONS)
    assert not story.deploy("allow=cluster_stop")["changes"]
    assert story.everywhere(DAEMONS) == daemons
