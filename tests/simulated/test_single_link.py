"""The plan warns of a single link."""

from __future__ import annotations


def test_the_plan_warns_of_a_single_link(site_with):
    answer = str(site_with({}).type("plan").answer)
    assert "LINK_SINGLE" in answer
    assert "restarts VMs if it lasts more than 3 minutes" in answer
