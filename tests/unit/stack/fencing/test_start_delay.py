"""Which starts of the cluster services leave out SBD's delay, and how much of it is left."""

from __future__ import annotations

import subprocess

import pytest

from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.operations.host.maintenance import on_node as maintenance
from kvmha.stack.fencing import start_delay
from kvmha.stack.handlers import StepContext
from kvmha.stack.handlers.services import Services
from kvmha.stack.host import host, processes
from kvmha.stack.node_calls import Minion
from kvmha.stack.pillar.document import PLANNED, digest, own_document
from kvmha.stack.services import cluster_services

START = Plan((Change(Action.RUN, "service:pacemaker.start", "inactive", "start"),))


@pytest.fixture
def start(example, tmp_path, monkeypatch):
    """Return a function that starts the services, and returns whether systemd skips the delay."""
    drop_in, loaded, skipped = tmp_path / "start.conf", [False], []
    monkeypatch.setattr(start_delay, "_DROP_IN", drop_in)

    def run(argv, **_options):
        if argv[1] == "start":
            skipped.append(loaded[-1])
        else:  # daemon-reload, or a verb that implies it
            loaded.append(drop_in.exists())

    monkeypatch.setattr(Runner, "run", staticmethod(run))

    def call(*, new=False, was_node=True, **options):
        pillar = {"kvmha": example("lab")}
        pillar[PLANNED] = {"pillar": digest(own_document(pillar)), "new": new}
        minion = Minion(Runner(), {"id": "ha-host1"}, pillar)
        monkeypatch.setattr(Services, "_parts", lambda _: (Plan(), Plan(), Plan(), START))
        monkeypatch.setattr(host, "was_node", lambda: was_node)
        monkeypatch.setattr(cluster_services, "wait_online", lambda *_: None)
        if options:
            maintenance.start(minion.as_node(), **options)
        else:
            Services(StepContext(minion)).apply(None)
        assert not drop_in.exists() and not loaded[-1]
        return skipped.pop()

    return call


def test_only_a_new_host_of_a_new_cluster_skips_it_in_a_deployment(start):
    assert start(new=True, was_node=False)
    assert not start(new=True, was_node=True) and not start(new=False, was_node=False)


def test_the_master_decides_after_a_maintenance(start):
    assert start(delay=False) and not start(delay=True)


@pytest.mark.parametrize(
    ("verb", "delay", "left"), [("watch", "900", 900), ("list", "900", 0), ("watch", "no", 0)]
)
def test_the_rest_of_the_delay_is_read_from_a_sleeping_sbd(
    tmp_path, monkeypatch, verb, delay, left
):
    """A shell stands in for sbd, which could reset this machine."""
    (program := tmp_path / "sbd").symlink_to("/bin/sh")
    monkeypatch.setattr(start_delay, "_PID_FILE", pid_file := tmp_path / "sbd.pid")
    argv, began = [program, "-c", "read line", verb], host.uptime()
    with subprocess.Popen(argv, env={"SBD_DELAY_START": delay}, stdin=subprocess.PIPE) as sbd:
        (own,) = (it for it in processes.processes() if it.name == str(sbd.pid))
        eventually(lambda: "" if (own / "environ").read_bytes() else "it starts", timeout=60)
        monkeypatch.setattr(processes, "processes", lambda: [own])
        assert (
            start_delay.seconds_left(host.uptime() + 1)
            <= left
            <= start_delay.seconds_left(began - 1)
        )
        assert start_delay.seconds_left(host.uptime() + 901) == 0
        pid_file.touch()
        assert start_delay.seconds_left(began) == 0
