"""Three hosts exchange their reports through a file. host1 fences host3."""

from __future__ import annotations

import os
import struct
import subprocess
import threading
import time

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.wait import eventually
from kvmha.stack.agents import scripts
from kvmha.stack.disks import blockdev, reservations
from kvmha.unattended.network_wait.decision import Report
from kvmha.unattended.network_wait.fast_failover import deaths, requests
from kvmha.unattended.network_wait.fast_failover.fencing import Fencing
from kvmha.unattended.network_wait.reports import Exchange
from tests.unit.unattended.network_wait.fast_failover.standin_array import NODE_IDS, Array, settings


class Cluster:
    def __init__(self, folder, array):
        self.disk, self.lun, self.unit = folder / "sbd", array.lun("data", 1), array.units["data"]
        header = struct.pack(">8sBBxxI", b"SBD_SBD_", 2, 255, 512)
        slots = (f"\1{name}".encode().ljust(1024, b"\0") for name in NODE_IDS)
        self.disk.write_bytes(b"".join((header.ljust(512, b"\0"), *slots)).ljust(1 << 20, b"\0"))
        self.hosts = {node: Exchange(1) for node in NODE_IDS.values()}
        for node in self.hosts:
            reservations.register(f"/dev/data.{node}", settings().key(node))
            self.hosts[node].readiness = deaths.readiness_for(["data"])
            self.report(node)
        eventually(lambda: "" if len(deaths.living(self.views())) == 3 else "mute", timeout=60)
        self.hosts[3].stop()
        time.sleep(1)
        self.dead = {3: deaths.last_sign(self.views(), 3)}

    def report(self, node):
        self.hosts[node].publish(node, Report(), {str(self.disk): node - 1})

    def views(self):
        return self.hosts[1].now()

    def fence(self, luns=None):
        arguments = (
            [self.lun] if luns is None else luns,
            [2],
            self.dead,
            "host3",
            time.monotonic() + 60,
        )
        Fencing(settings(), self.hosts[1], *arguments).run("reset")

    def messages(self):
        return list(blockdev.read_sbd(str(self.disk))[1].values())


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    cluster = Cluster(tmp_path, Array(tmp_path, monkeypatch))
    yield cluster
    for exchange in cluster.hosts.values():
        exchange.stop()


def test_only_the_dead_host_is_shut_out_and_a_repetition_postpones_the_release(cluster):
    cluster.fence()
    assert [cluster.unit.can_write(f"/dev/data.{it}") for it in (1, 2, 3)] == [True, True, False]
    assert cluster.messages() == ["clear", "clear", "reset"]
    generation = cluster.unit.generation
    cluster.fence()
    assert cluster.unit.generation > generation


def test_nothing_is_reserved_while_a_survivor_lacks_its_key_or_is_not_ready(cluster):
    del cluster.unit.keys["/dev/data.2"]
    with pytest.raises(KvmhaError, match="lacks the key of host2"):
        cluster.fence()
    cluster.hosts[2].readiness = 0
    cluster.hosts[2].now()
    with pytest.raises(KvmhaError, match="not ready for a reservation: host2"):
        cluster.fence()
    assert not cluster.unit.reservation and "reset" not in cluster.messages()


def test_it_fails_without_one_of_the_luns(cluster):
    with pytest.raises(KvmhaError, match="not ready"):
        cluster.fence(luns=[])


@pytest.mark.parametrize("event", ["thaw", "array forgets"])
def test_what_happens_after_the_preemption_fails_the_fencing(cluster, monkeypatch, event):
    def preempt(*arguments, real=reservations.preempt):
        real(*arguments)
        if event == "thaw":
            cluster.report(3)
            cluster.hosts[3].now()
        else:
            cluster.unit.reservation = 0

    monkeypatch.setattr(reservations, "preempt", preempt)
    with pytest.raises(KvmhaError, match=r"reports on the SBD disks again|does not show"):
        cluster.fence()


def test_the_agent_succeeds_only_if_the_service_does(tmp_path, monkeypatch):
    def fence(action, host, _deadline):
        if (action, host) != ("reboot", "host3"):
            raise KvmhaError("the array refuses")

    def agent(host):
        argv, text = ["bash", "-c", scripts.script("fence_kvmha")], f"plug={host}\naction=reboot\n"
        environment = os.environ | {"KVMHA_RUN": str(tmp_path)}
        done = subprocess.run(
            argv, input=text, text=True, capture_output=True, env=environment, check=False
        )
        return done.returncode, done.stderr

    monkeypatch.setattr(requests, "RUN", tmp_path)
    monkeypatch.setattr(requests, "_DEAD", tmp_path / "dead-hosts")
    monkeypatch.setattr(requests, "_REQUESTS", pipe := tmp_path / "fence-requests")
    threading.Thread(target=requests.serve, args=(fence,), daemon=True).start()
    eventually(lambda: "" if pipe.exists() else "no pipe", timeout=60, interval=0.1)
    requests.announce_dead(["host2", "host3"])
    assert agent("host3") == (0, "")
    assert agent("host2") == (1, "SBD fences host2: the array refuses\n")
    assert agent("host")[0] == 1
    assert not list(tmp_path.glob("fence-answer.*"))
