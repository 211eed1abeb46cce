"""Hosts that a real firewalld guards: what it lets through, and cuts that leave it alone."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.drills.faults import cuts
from kvmha.operations.drills.faults import kinds as faults
from kvmha.operations.drills.faults.dead_man import DeadMan, Made, State
from kvmha.operations.drills.faults.fault import Here
from kvmha.stack.host import desired_firewall
from kvmha.stack.host import firewall as host_firewall
from kvmha.stack.pillar import load
from tests.contract.stack.host import firewall
from tests.support.real import hosts
from tests.support.real.disks import needs, run

DLM = 21064


@dataclass
class Guarded:
    """Host 1 of ``spec``'s three, behind a firewalld whose file of our policy is ``file``."""

    runner: firewall.Guarded
    spec: ClusterSpec
    file: str

    def plan(self) -> list[str]:
        return [
            change.text()
            for change in host_firewall.plan(self.runner, self.spec, self.file).changes
        ]

    def apply(self) -> None:
        host_firewall.apply(self.runner, self.spec, self.file)
        assert self.plan() == []

    def answers(self, source: int, port: int = DLM) -> bool:
        with hosts.serving(1, port):
            return hosts.answers(source, hosts.links(1)[0], port)

    def reload(self) -> None:
        self.runner.run(["firewall-cmd", "--reload"])

    def rules(self) -> str:
        return run(hosts.IP, "netns", "exec", self.runner.host, "nft", "-s", "list", "ruleset")


@pytest.fixture
def host(tmp_path, example, changed) -> Iterator[Guarded]:
    needs("firewalld", "dbus-daemon", "nft", "ping")
    links = {f"nodes[{number - 1}].links": hosts.links(number) for number in (1, 2, 3)}
    document = changed(example("three_node"), links)
    with hosts.three() as names, firewall.running(names[0], tmp_path) as runner:
        yield Guarded(runner, load(document), f"{tmp_path}/etc/policies/kvmha.xml")


def test_the_nodes_speak_through_the_firewall_and_nobody_else_does(host):
    assert not host.answers(2)
    assert host.plan()[:2] == [
        f"+ firewalld:{port}/udp = open for "
        + ", ".join(link for number in (1, 2, 3) for link in hosts.links(number))
        for port in (5405, 5406)
    ]
    host.apply()
    assert host.answers(2)
    assert host.answers(3)
    assert not host.answers(2, port=DLM + 1)
    host.reload()
    assert host.plan() == []
    host.spec = replace(host.spec, nodes=host.spec.nodes[:2])
    assert all(line.startswith("~ firewalld:") for line in host.plan())
    host.apply()
    assert host.answers(2)
    assert not host.answers(3)


@pytest.mark.slow
def test_a_policy_that_was_written_and_not_read_is_read_by_the_next_run(host):
    host.apply()
    Path(host.file).unlink()
    assert host.plan() == [f"+ file:{desired_firewall.FILE} = kvmha"]
    host.reload()
    assert host.plan()[0].startswith("+ firewalld:5405/udp")
    Path(host.file).write_text(desired_firewall.policy(host.spec))
    assert host.plan()[0].startswith("+ firewalld:5405/udp")
    host.apply()


def test_a_firewall_that_does_not_run_or_is_none_of_ours_is_left_alone(host):
    nowhere = hosts.Inside(host.runner.host)
    assert not host_firewall.plan(nowhere, host.spec, host.file)
    host.spec = replace(host.spec, firewalld=False)
    assert host.plan() == []


def test_a_firewalld_without_policies_is_named_with_what_to_open(host, tmp_path, monkeypatch):
    """firewall-cmd before 0.9 does not know --policy: here it is asked for what none knows."""
    old = tmp_path / "firewall-cmd"
    old.write_text(f"#!/bin/sh\nexec {host_firewall.PROGRAM} --polly\n")
    old.chmod(0o755)
    monkeypatch.setattr(host_firewall, "PROGRAM", old)
    with pytest.raises(
        KvmhaError, match=r"older than 0.9 .*; the nodes need 5405/udp, .*21064/tcp"
    ):
        host.plan()


def test_a_cut_outlives_a_reload_of_firewalld_and_its_end_leaves_firewalld_as_it_was(
    host, tmp_path
):
    host.apply()
    before = host.rules()
    here = Here(host.runner, host.spec, "ha-host1", folder=tmp_path)
    ready = cuts.prepare(here, faults.read(host.spec, "ha-host1", "cut", {"peers": "ha-host2"}))
    man = DeadMan(host.runner, tmp_path)
    man.add(State("drill", 0.0, "none"), Made("cut", {}, dict(ready.facts), ready.pieces))
    cuts.put(here, ready.facts)
    assert (hosts.reached(1, 2), hosts.reached(1, 3)) == ([], [0, 1, 2])
    host.reload()
    assert cuts.in_force(host.runner, ready.facts)
    assert (hosts.reached(1, 2), hosts.reached(1, 3)) == ([], [0, 1, 2])
    run(hosts.IP, "netns", "exec", host.runner.host, "/bin/sh", str(man.script))
    assert (hosts.reached(1, 2), hosts.reached(1, 3)) == ([0, 1, 2], [0, 1, 2])
    assert host.rules() == before
