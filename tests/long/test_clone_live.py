"""A running VM is cloned, the clone boots under the cluster, and the list shows their usage."""

from __future__ import annotations

import json
from typing import Any

import pytest

from tests.cluster.story import Story
from tests.long.day_two import edited, run, starts

pytestmark = pytest.mark.lab
SOURCE, CLONE = "ocfs1", "copy1"


def answer(story: Story, command: str) -> dict[str, Any]:
    printed = story.lab.master.run(f"salt-run --out=json kvmha.{command}").stdout
    print(printed, flush=True)
    return dict(json.loads(printed))


def test_a_clone_of_a_running_vm_boots_beside_it(story: Story) -> None:
    before = starts(story, SOURCE)
    assert f"kvmha.start_vm {CLONE}" in run(story, f"clone_vm {SOURCE} {CLONE}")
    again = answer(story, f"clone_vm {SOURCE} {CLONE}")
    assert not again["changes"]
    with edited(story) as pillar:
        pillar["vms"].append(again["entry"])
    run(story, "deploy")
    story.until(lambda: starts(story, CLONE) > 0)
    assert starts(story, SOURCE) == before


def test_the_list_has_rates_since_the_last_list(story: Story) -> None:
    assert "CPUs busy" in run(story, "vms")

    def has_recent_rates() -> bool:
        usage = answer(story, f"vms {SOURCE}")["vms"][SOURCE]["usage"]
        assert usage["host_memory"] > 0 and usage["totals"]["cpu"] > 0
        return bool(0 < usage["period"] < usage["seconds_on_host"])

    story.until(has_recent_rates)
