"""What others do while a deployment runs, and what waits until after it."""

from __future__ import annotations

import pytest

from lab.shell import PATIENCE
from tests.cluster.story import Story, background
from tests.long.day_two import edited, log, run, starts

pytestmark = [pytest.mark.lab, pytest.mark.sequence]

PLANNED = "to be made"  # a backup follows, and only then the first change


def set_token(story: Story, token: str) -> None:
    with edited(story) as document:
        document["corosync"]["token"] = token


def test_an_edit_of_the_pillar_stops_the_run(story: Story) -> None:
    set_token(story, "11s")
    with background(story.start("kvmha.deploy")) as process:
        story.until(lambda: PLANNED in log(story), during=process)
        set_token(story, "12s")
        assert process.wait(PATIENCE) == 1
    assert "edited after this deployment was planned" in log(story)
    assert "12000" not in str(story.everywhere("cat /etc/corosync/corosync.conf"))


def test_a_change_by_hand_is_told_and_a_second_run_waits(story: Story) -> None:
    with background(story.start("kvmha.deploy")) as process:
        story.until(lambda: PLANNED in log(story), during=process)
        story.nodes[1].run("crm_attribute --name no-quorum-policy --update stop")
        assert "waiting for a deployment since" in run(story, "deploy")
        assert process.wait(PATIENCE) == 0, log(story)
    assert "also applied: ha-host1: ~ cib:property/no-quorum-policy" in log(story)


@pytest.mark.disrupts(vms=["web1"])
def test_more_memory_waits_for_a_restart_beside_a_host_in_standby(story: Story) -> None:
    busy = {story.host_of(vm) for vm in ("web1", "db1")}
    idle = next(node for node in story.nodes if node.name not in busy)
    before = starts(story, "web1"), starts(story, "db1")
    with edited(story) as document:
        document["vms"][0]["memory"] = "48MiB"
    assert "not deployed" in run(story, "restart_vm web1 confirm=web1", 1)
    idle.run("crm_standby -v on && crm_resource --wait")
    assert "salt-run kvmha.restart_vm web1 confirm=web1" in run(story, "deploy")
    assert not any(story.highstate_changes().values())
    idle.run("crm_standby -D && crm_resource --wait")
    run(story, f"restart_vm web1 confirm=web1 to={idle.name}")
    assert "49152" in idle.run("virsh -c qemu:///system dominfo web1").stdout
    assert "pending" not in run(story, "status silent=20")
    assert (starts(story, "web1") - 1, starts(story, "db1")) == before
