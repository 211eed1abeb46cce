"""The master's calls for a qdevice, through the real entry. certutil is a stand-in."""

from __future__ import annotations

from dataclasses import replace

import pytest

from kvmha.core.errors import KvmhaError, Refused, refuse_options
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.deployment import qdevice
from kvmha.stack import node_calls
from kvmha.stack.corosync import qdevice as corosync_qdevice

PEM = "-----BEGIN CERTIFICATE-----\nqnetd\n"


class Minions:
    """Stand-ins for the nodes and the server, whose ``runner`` is their name."""

    def __init__(self, document) -> None:
        self.pillars = {node["name"]: {"kvmha": document} for node in document["nodes"]}
        self.pillars["qnetd"] = {"kvmha_qnetd": ["alpha"]}

    def cmd(self, minions, function, kwarg):
        return {it: self.reply(it, function, **kwarg) for it in minions if it in self.pillars}

    def reply(self, host, function, name, arguments, **_):
        minion = node_calls.Minion(
            host, {"id": host}, self.pillars[host], salt={"pkg.version": str}
        )
        refuse_options(arguments)
        try:
            return {"ret": node_calls.answer(minion, function.partition(".")[2], name, arguments)}
        except KvmhaError as error:
            return {"ret": str(error), "retcode": 1}


@pytest.fixture
def minions(example):
    return Minions(example("lab"))


@pytest.fixture
def master(minions, make_master, spec, monkeypatch):
    held = {}

    def install(host, authority, certificate):
        assert certificate == f"signed request of {host}"
        held[host] = {"cluster": "alpha", "authority": authority}

    for name, stand_in in {
        "certificate": lambda host: held.get(host, {"cluster": "", "authority": ""}),
        "request": lambda host, _cluster: f"request of {host}",
        "serve": lambda host: held.update({host: PEM}),
        "authority": lambda host: held.get(host, ""),
        "sign": lambda _host, _cluster, request: f"signed {request}",
        "install": install,
    }.items():
        monkeypatch.setattr(corosync_qdevice, name, stand_in)
    cluster = replace(spec, qdevice=replace(spec.qdevice, minion="qnetd"))
    monkeypatch.setattr(Master, "cluster", lambda *_: ("", cluster))
    monkeypatch.setattr(Master, "sync_minions", lambda *_: None)
    return make_master(minions, {})


def test_each_node_gets_its_certificate_and_then_needs_no_server(master, minions):
    assert len(qdevice.apply(master)["changes"]) == 4
    assert not qdevice.plan(master)["changes"]
    del minions.pillars["qnetd"]
    assert "does not respond" in qdevice.plan(master)["notes"][0]


def test_a_server_of_another_cluster_refuses(master, minions):
    minions.pillars["qnetd"] = {"kvmha_qnetd": ["beta"]}
    with pytest.raises(Refused, match="qnetd server qnetd: its pillar does not"):
        qdevice.plan(master)
