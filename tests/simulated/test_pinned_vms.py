"""Commands beside a VM that has only one host. The scenarios ``pinned_vm_*`` have the kills."""

from __future__ import annotations

import pytest

PIN = {"vms[0].pinned_to": "ha-host2", "vms[0].prefer": []}
AVOID = {"vms[0].avoid": ["ha-host1", "ha-host3"], "vms[0].prefer": []}
LEAVE = "maintenance ha-host2 confirm=ha-host2"


def runs(site):
    return [name for name, host in site.cluster.hosts.items() if "web1" in host.domains]


@pytest.mark.parametrize("keys", [PIN, AVOID])
def test_maintenance_stops_it_only_with_permission_and_leaves_the_cluster_well(site_with, keys):
    site = site_with(keys)
    assert "web1 is pinned to ha-host2, and has no failover" in str(site.type("status"))
    assert "stays down until that host" in str(site.type(f"{LEAVE} test=True"))
    assert site.type(LEAVE).status == 1 and runs(site) == ["ha-host2"]
    assert site.type(f"{LEAVE} allow=resource_restart").status == 0 and not runs(site)
    status = str(site.type("status"))
    assert "starts when that host is in service again" in status
    assert "web1 is not running" not in status
    assert site.type("deploy").status == 0
    assert "web1 starts on ha-host2" in str(site.type(f"{LEAVE} end=True test=True"))


def test_a_stopped_one_stays_stopped(site_with):
    site = site_with(PIN)
    for command in ("stop_vm web1 confirm=web1", LEAVE, f"{LEAVE} end=True"):
        assert site.type(command).status == 0
    assert not runs(site)


def test_it_comes_back_with_its_host(site_with):
    site = site_with(PIN)
    site.fault("power_off", "ha-host2")
    assert "web1 is not running: it is pinned to ha-host2" in str(site.type("status"))
    site.fault("power_on", "ha-host2")
    assert runs(site) == ["ha-host2"]


def test_only_the_pillar_moves_it(site_with, changed):
    site = site_with(PIN)
    refused = site.type("move_vm web1 to=ha-host1 confirm=web1")
    assert refused.status == 1 and "set pinned_to: ha-host1" in str(refused)
    site.document = changed(site.document, {"vms[0].pinned_to": "ha-host1"})
    assert site.type("deploy allow=resource_restart").status == 0
    assert runs(site) == ["ha-host1"]


def test_previews_name_its_outage(site_with, changed):
    site = site_with(PIN)
    site.fault("updates", "ha-host2", "kernel")
    assert "for ha-host2: web1 is pinned" in str(site.type("patch test=True"))
    assert "failover:db1" in str(site.type("prove_failover test=True"))
    site.document = changed(site.document, {"corosync.system.priority": "max"})
    assert "until the node is back: web1" in str(site.type("plan allow=cluster_stop"))


@pytest.mark.parametrize(
    ("keys", "edit", "reason"),
    [
        (PIN, {"vms[0].pinned_to": "ha-host1"}, "web1 is still pinned to ha-host2"),
        (AVOID | {"vms[0].avoid": ["ha-host1"]}, {}, "replace it with pinned_to: ha-host3"),
    ],
)
def test_a_removal_neither_strands_nor_pins_a_vm(site_with, changed, keys, edit, reason):
    site = site_with(keys)
    site.document = changed(site.document, {"nodes[1]": None} | edit)
    outcome = site.type("deploy allow=cluster_stop")
    assert outcome.status and reason in str(outcome)
    assert runs(site) and site.cluster.hosts["ha-host2"].pacemaker


def test_another_node_can_be_removed(site_with, changed):
    site = site_with(PIN)
    site.document = changed(site.document, {"nodes[2]": None})
    assert site.type("deploy allow=cluster_stop").status == 0
    assert not site.cluster.stopped and not site.cluster.hosts["ha-host3"].pacemaker
