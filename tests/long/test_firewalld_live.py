"""Hosts that come with firewalld, as SUSE's do: deployed, drilled and seen through it."""

from __future__ import annotations

import pytest

from lab.api import Lab
from tests.cluster.drilling import assert_nothing_left, assert_passed, drill
from tests.cluster.story import Story

pytestmark = pytest.mark.lab

RULES = "nft -s list ruleset"


def guard(lab: Lab) -> None:
    """Install firewalld as Debian does it: it starts, and lets ssh through and little else."""
    for node in lab.nodes:
        node.run("apt-get update -qq && apt-get install -y -qq firewalld nftables")
        assert node.run("firewall-cmd --state").stdout.strip() == "running"
        assert "high-availability" not in node.run("firewall-cmd --list-services").stdout
        # Connections that are older than the firewall are none that it knows.
        node.run("systemctl restart salt-minion")
    lab.wait_minions()


@pytest.fixture(scope="module")
def guarded(story: Story) -> Story:
    guard(story.lab)
    story.deploy()
    return story


def test_nodes_behind_firewalld_become_a_cluster_and_a_second_run_changes_nothing(guarded):
    rules = guarded.everywhere(RULES)
    assert all("udp dport 5405 accept" in said for said in rules.values())
    assert guarded.deploy()["changed"] == []
    assert guarded.everywhere(RULES) == rules


@pytest.mark.disrupts(hosts=1)
def test_a_drill_cuts_hosts_with_firewalld_and_leaves_its_rules_as_they_were(guarded):
    rules = guarded.everywhere(RULES)
    assert_passed(drill(guarded, "isolate", "confirm=alpha"))
    assert_nothing_left(guarded)
    assert guarded.everywhere(RULES) == rules
