"""The plan warns of a single link."""

from __future__ import annotations


def test_the_plan_warns_of_a_single_link(site_with):
    assert "LINK_SINGLE" in str(site_with({}).type("plan").answer)
