"""A VM is handed to the stock agent and back, by docs/reference/suse-support.md."""

from __future__ import annotations

import pytest

from tests.long.day_two import edited
from tests.long.pages import Page, typed
from tests.pieces import pillars

pytestmark = [pytest.mark.lab, pytest.mark.sequence, pytest.mark.disrupts(vms=["test1"])]
PAGE, STEPS = Page("reference/suse-support.md"), "Run a VM with the stock agent"
ENTRY = pillars.one_vm()["kvmha"]["vms"][0] | {"name": "test1"}


def deploy(story, entry=None, cib=None):
    """Deploy with this entry of test1, or without one."""
    with edited(story) as pillar:
        others = [vm for vm in pillar["vms"] if vm["name"] != "test1"]
        pillar.update({"vms": [*others, entry] if entry else others, "cib": cib or {}})
    typed(story, "kvmha deploy")


def agents(story):
    listed = story.nodes[0].run("crm_resource --list").stdout.splitlines()
    return [line.split()[2] for line in listed if "test1" in line]


def test_the_stock_agent_runs_the_vm_from_its_disk(story):
    deploy(story, ENTRY)
    deploy(story, {"name": "test1", "state": "absent"})
    assert not story.host_of("test1")
    last = story.counts("test1")[-1]
    deploy(story, cib=PAGE.pillar(STEPS)["kvmha"]["cib"])
    assert agents(story) == ["(ocf:heartbeat:VirtualDomain):"]
    story.until(lambda: story.counts("test1")[-1] > last)
    assert story.deploy()["changes"] == 0


def test_the_vm_returns_to_kvmha(story):
    story.nodes[0].run("apt-get update -qq && apt-get install -y -qq crmsh")  # as SUSE's pattern
    PAGE.follow(story, STEPS)
    assert not story.host_of("test1")
    last = story.counts("test1")[-1]
    deploy(story, ENTRY)
    assert agents(story) == ["(ocf:kvmha:VirtualDomain):"]
    story.until(lambda: story.counts("test1")[-1] > last)
    typed(story, "kvmha status")
    deploy(story, {"name": "test1", "state": "absent"})
    deploy(story)
    typed(story, "kvmha delete-disks test1 --yes --allow data_loss")
