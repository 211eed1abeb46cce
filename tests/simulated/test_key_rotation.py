"""What a live change of corosync's key reports."""

from __future__ import annotations

from tests.simulated.simulated_node import Node

LIVE = "rotate_key live=True confirm=alpha"


def test_it_is_refused_while_vms_run_and_the_hint_works(site_with) -> None:
    site = site_with()
    refused = site.type(LIVE)
    assert refused.status == 1 and "VMs are running: db1, web1" in str(refused.answer)
    assert "kvmha.deploy allow=cluster_stop" in str(refused.answer)
    assert not site.type("plan").answer["changes"]
    assert site.type("rotate_key confirm=alpha").status == 0
    assert site.type("plan").answer["changes"]
    assert site.type("deploy allow=cluster_stop").status == 0
    assert not site.type("plan").answer["changes"]


def test_a_host_that_the_switch_has_cost_is_named(site_with, monkeypatch) -> None:
    site, end_switch = site_with(), Node.key_rotation__end_switch
    assert site.type("stop_vm web1,db1 confirm=web1,db1").status == 0
    assert "was reset" not in str(site.type(LIVE).answer)

    def and_be_fenced(node: Node) -> None:
        end_switch(node)
        if node.host.name == "ha-host3":
            node.cluster.power_off("ha-host3")
            node.cluster.power_on("ha-host3")

    monkeypatch.setattr(Node, "key_rotation__end_switch", and_be_fenced)
    notes = site.type(LIVE).answer["notes"]
    assert [it.split()[0] for it in notes if "was reset during the switch" in it] == ["ha-host3"]
