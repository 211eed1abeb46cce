"""When a host is fenced to prove a failover: at the first deployment, later on request only."""

from __future__ import annotations

import pytest

from kvmha.core.errors import Refused
from kvmha.operations.deployment import failover_test as failover
from tests.fleet.minions import finished_job

TIMES = {"host": "ha-host2", "seconds": 60.0, "detection": 9.0, "fencing": 30.0, "start": 21.0}
IN_USE = ["ha-host1: Pacemaker has run there before"]


class Nodes:
    """Minions of a cluster that runs web1 on ha-host1, with what was proven of it."""

    def __init__(self) -> None:
        self.proofs: dict = {}
        self.fenced: list[str] = []

    def start(self, minions, _function, request, _progress):
        answer, asked = getattr(self, request["name"].rpartition(".")[2]), request["arguments"]
        assert answer == self.observe or request["confirm"] == "alpha"
        return finished_job({name: {"ret": {"result": answer(name, asked)}} for name in minions})

    def observe(self, name, _asked):
        running = {"web1": "running"} if name == "ha-host1" else {}
        return {"name": name, "answered": True, "domains": running, "proofs": self.proofs}

    def fence_and_measure(self, _name, asked):
        self.fenced.append(asked["node"])
        return TIMES

    def keep_result(self, _name, asked):
        self.proofs = {asked["vm"]: asked["result"]}


@pytest.fixture
def nodes():
    return Nodes()


@pytest.fixture
def deploy(nodes, make_master, example, changed, monkeypatch):
    """Return a function that does what the last stage of a deployment does, or ``function``."""
    monkeypatch.setattr(failover, "validate", lambda _master, _spec: [])

    def call(in_use=(), pillar=None, function=failover.apply, **asked):
        document = changed(example("lab"), pillar or {})
        master = make_master(nodes, {"kvmha": document}, in_use=list(in_use))
        monkeypatch.setattr(type(master.world), "start", nodes.start)
        return function(master, **asked)

    return call


def test_first_deployment_proves_it_once(deploy, nodes):
    assert deploy(function=failover.plan)["impact"][0].startswith("ha-host1 is fenced")
    assert nodes.fenced == []
    deploy()
    assert nodes.fenced == ["ha-host1"]
    again = deploy()
    assert again["changes"] == [] and nodes.fenced == ["ha-host1"]
    assert again["notes"][0].startswith("web1: proven: fenced ha-host1")


def test_a_result_says_that_the_guest_was_not_checked(deploy):
    deploy(pillar={"vms[0].heartbeat": "cpu"})
    assert deploy()["notes"][0].endswith("; guest not checked")


def test_a_proof_that_is_none_is_no_error(deploy, nodes):
    nodes.proofs = {"web1": {"written": "by another release"}}
    assert "failover has never been tested" in deploy(in_use=IN_USE)["notes"][0]


def test_longer_token_makes_the_proof_old_and_fences_nobody(deploy, nodes):
    deploy()
    for in_use in ([], IN_USE):  # an old proof counts more than hosts that look new
        later = deploy(in_use=in_use, pillar={"corosync.token": "12s"})
        assert later["changes"] == [] and later["impact"] == []
        assert "is out of date: corosync in the pillar changed" in later["notes"][0]
    assert nodes.fenced == ["ha-host1"]


def test_hosts_in_use_are_never_fenced_by_a_deployment(deploy, nodes):
    result = deploy(in_use=IN_USE)
    assert result["changes"] == [] and nodes.fenced == []
    assert "failover has never been tested" in result["notes"][0]
    assert IN_USE[0] in result["notes"][1]


def test_on_request_it_asks_for_the_clusters_name(deploy, nodes):
    with pytest.raises(Refused) as refused:
        deploy(in_use=IN_USE, function=failover.on_request)
    assert "ha-host1 is fenced" in str(refused.value) and "confirm=alpha" in str(refused.value)
    assert nodes.fenced == []
    deploy(in_use=IN_USE, function=failover.on_request, confirm="alpha")
    assert nodes.fenced == ["ha-host1"]
