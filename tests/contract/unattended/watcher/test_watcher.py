"""The watcher at a real Pacemaker: it starts no program at rest, and misses no change."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvmha.core import files
from kvmha.core.wait import eventually
from kvmha.stack.agents.state import STORAGE_REPORT
from kvmha.stack.pacemaker.pacemaker import LOG
from kvmha.unattended.watcher.watcher import Observer
from tests.support.real.cluster_of_one import Inside, started


@pytest.fixture(scope="module")
def node():
    with started() as pid:
        yield Inside(pid)


def until(condition):
    eventually(lambda: "" if condition() else "not yet", timeout=120, interval=0.2)


def report(node, text):
    node.run(["attrd_updater", "--name", STORAGE_REPORT, "--private", "--update", text])
    until(lambda: text in node.run(["attrd_updater", "-Q", "-n", STORAGE_REPORT], ok=None).stdout)


def test_only_a_change_makes_the_watcher_ask_again(node):
    observer = Observer(node, Path(f"/proc/{node.pid}/root"))

    def is_at_rest():
        node.run(["cibadmin", "--query", "--xpath", "/nothing"], ok=None)  # as the agents do
        before = node.started
        observer.latest(0)
        return node.started == before

    until(is_at_rest)
    report(node, "1,stalled:fs-a")
    assert "stalled:fs-a" in observer.latest(0)[1]
    until(is_at_rest)
    node.run(["crm_attribute", "--node=ha-host1", "--name=standby", "--update=on"])
    assert observer.latest(0)[0]["nodes"]["ha-host1"]["standby"]


def test_a_log_that_has_stopped_delays_only_one_change(node, tmp_path):
    files.write(files.below(tmp_path, LOG), "the disk is full")
    observer = Observer(node, tmp_path)
    observer.latest(0)
    for now in (30, 35):
        report(node, f"{now},lost:fs-a")
        assert f"{now},lost" in observer.latest(now)[1]
