"""A VM is handed to the stock agent and back, by docs/reference/suse-support.md."""

from __future__ import annotations

import pytest

from tests.long.day_two import edited
from tests.long.pages import Page, typed
from tests.pieces import pillars

pytestmark = [pytest.mark.lab, pytest.mark.sequence, pytest.mark.disrupts(vms=["test1"])]
PAGE, STEPS = Page("reference/suse-support.md"), "Run a VM with the stock agent"
ENTRY = pillars.one_vm()["kvmha"]["vms"][0] | {"name": "test1", "stop_timeout": "10s"}


def describe(story, *entries, cib=None):
    """Give test1 this entry or none, and the cluster these objects of its own."""
    with edited(story) as pillar:
        pillar["vms"] = [*(vm for vm in pillar["vms"] if vm["name"] != "test1"), *entries]
        pillar["cib"] = {"properties": pillar["cib"]["properties"], **(cib or {})}


def deploy(story, *entries, cib=None):
    describe(story, *entries, cib=cib)
    typed(story, "kvmha deploy --allow '{resource_restart: [test1]}'")  # a terminal would ask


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
    typed(story, "kvmha status")


def test_the_vm_returns_to_kvmha(story):
    PAGE.follow(story, STEPS)
    assert not story.host_of("test1")
    last = story.counts("test1")[-1]
    deploy(story, ENTRY)
    assert agents(story) == ["(ocf:kvmha:VirtualDomain):"]
    story.until(lambda: story.counts("test1")[-1] > last)
    deploy(story, {"name": "test1", "state": "absent"})
    describe(story)
    typed(story, "kvmha delete-disks test1 --yes --allow data_loss")
