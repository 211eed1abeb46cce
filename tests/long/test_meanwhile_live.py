"""What others do while a deployment runs, and what waits until after it."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.cluster.story import Story, background
from tests.long.day_two import edited, lived_in, log, run, starts

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]

PLANNED = "to be made"  # a backup follows, and only then the first change


@pytest.fixture(scope="module")
def story(tmp_path_factory) -> Iterator[Story]:
    with lived_in("meanwhile", tmp_path_factory.mktemp("pillar")) as cluster:
        yield cluster


def set_token(story: Story, token: str) -> None:
    with edited(story) as document:
        document["corosync"]["token"] = token


def test_an_edit_of_the_pillar_stops_the_run(story: Story) -> None:
    set_token(story, "11s")
    with background(story.start("kvmha.deploy")) as process:
        story.until(lambda: PLANNED in log(story), during=process)
        set_token(story, "12s")
        assert process.wait(600) == 1
    assert "edited after this deployment was planned" in log(story)
    assert "12000" not in str(story.everywhere("cat /etc/corosync/corosync.conf"))


def test_a_change_by_hand_is_told_and_a_second_run_is_refused(story: Story) -> None:
    with background(story.start("kvmha.deploy")) as process:
        story.until(lambda: PLANNED in log(story), during=process)
        story.nodes[1].run("crm_attribute --name no-quorum-policy --update stop")
        assert "is busy with a deployment since" in run(story, "deploy", 1)
        assert process.wait(600) == 0, log(story)
    assert "also applied: ha-host1: ~ cib:property/no-quorum-policy" in log(story)


def test_more_memory_waits_for_a_restart_beside_a_host_in_standby(story: Story) -> None:
    busy = {story.host_of(vm) for vm in ("web1", "db1")}
    idle = next(node for node in story.nodes if node.name not in busy)
    before = starts(story, "web1"), starts(story, "db1")
    with edited(story) as document:
        document["vms"][0]["memory"] = "48MiB"
    assert "not deployed" in run(story, "restart_vm web1 confirm=web1", 1)
    idle.run("crm_standby -v on && crm_resource --wait", timeout=300)
    assert "salt-run kvmha.restart_vm web1 confirm=web1" in run(story, "deploy")
    assert not any(story.highstate_changes().values())
    idle.run("crm_standby -D && crm_resource --wait", timeout=300)
    run(story, f"restart_vm web1 confirm=web1 to={idle.name}")
    assert "49152" in idle.run("virsh -c qemu:///system dominfo web1").stdout
    assert "pending" not in run(story, "status")
    assert (starts(story, "web1") - 1, starts(story, "db1")) == before
