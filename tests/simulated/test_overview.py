"""The data of the page for Cockpit, and its answer whether a failover would work."""

from __future__ import annotations

import re

from kvmha.observing.views import failover
from tests.conftest import ROOT


def state_of(site):
    outcome = site.type("overview")
    assert outcome.status == 0, outcome.problems
    return outcome.answer["state"]


def test_a_sound_cluster(site_with):
    site = site_with({"vms[0].tags": ["web"]})
    state = state_of(site)
    (host,) = (name for name, it in site.cluster.hosts.items() if "web1" in it.domains)
    assert state["problems"] == [] and state["failover"]["text"] == "A failover would work now"
    assert [it["name"] for it in state["hosts"] if "web1" in it["vms"]] == [host]
    assert {it["name"] for it in state["storage"]} == {"/srv/vmstore", "/srv/fast"}
    web1 = state["vms"]["web1"]
    assert (web1["state"], web1["hosts"], web1["tags"]) == ("running", [host], ["web"])
    assert web1["disks"] == [{"name": "disk0.raw", "size": 2**20}]


def test_two_of_three_hosts_cannot_spare_another(site_with):
    site = site_with()
    site.fault("power_off", "ha-host2")
    site.cluster.settle()
    state = state_of(site)
    assert state["problems"] and state["failover"]["kind"] == "bad"
    assert "no quorum" in state["failover"]["reasons"][0]
    assert [it["state"]["kind"] for it in state["hosts"]] == ["", "bad", ""]


def test_a_host_in_maintenance_is_marked(site_with):
    assert [it["in_maintenance"] for it in state_of(site_with(out=2))["hosts"]] == [0, 0, 1]


def test_without_any_host_nothing_is_promised(site_with):
    site = site_with()
    for name in list(site.cluster.hosts):
        site.cluster.power_off(name)
    state = state_of(site)
    assert state["failover"]["kind"] == "bad" and state["vms"]["web1"]["state"] == "unknown"


def test_the_outlook_goes_by_codes_that_exist():
    listed = re.findall(r"`(\w+)`", (ROOT / "docs/reference/status-codes.md").read_text())
    assert {*listed} >= failover._PREVENTING | failover._ENDANGERING | failover._UNTESTED
