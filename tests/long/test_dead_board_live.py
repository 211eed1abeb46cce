"""By default, a management board that loses power with its host delays no failover."""

from __future__ import annotations

import time
from contextlib import contextmanager

import pytest

from lab import bmc
from lab.model import MASTER_ADDRESS
from tests.cluster.network_outage import fencings, until_all
from tests.cluster.storage_loss import recover
from tests.long.day_two import edited, run, set_secrets

pytestmark = pytest.mark.lab

HOST, PEER = "ha-host1", "ha-host2"
LOGIN = {"ip": MASTER_ADDRESS, "username": bmc.USER, "lanplus": True, "cipher": 3}


def board(name):
    params = LOGIN | {"ipport": bmc.port(name)}
    device = {"name": f"board-{name}", "agent": "fence_ipmilan", "params": params, "nodes": [name]}
    return device | {"secrets": {"password": "ipmi"}}


@contextmanager
def silent_board(story):
    pids = story.lab.master.run(["pgrep", "-f", f"[i]pmi_sim.*bmc/{HOST}"]).stdout.split()
    story.lab.master.run(["kill", "-STOP", *pids])
    try:
        yield
    finally:
        story.lab.master.run(["kill", "-CONT", *pids])


@pytest.mark.disrupts(hosts=1)
def test_a_board_without_power_is_not_asked(story):
    set_secrets(story, {"ipmi": bmc.PASSWORD})
    with edited(story) as pillar:
        pillar["fencing"]["devices"] = [board(HOST)]
    run(story, "deploy")
    earlier = fencings(story, HOST, PEER)
    with silent_board(story):
        began = time.time()
        story.lab.kill(HOST)
        story.until(lambda: fencings(story, HOST, PEER) > earlier)
        print(f"# it counted as fenced after {time.time() - began:.0f} s")
    logs = "".join(
        node.run(f"journalctl -t pacemaker-fenced -S @{began:.0f}").stdout
        for node in story.nodes
        if node.name != HOST
    )
    assert "using fencing-sbd" in logs and "using fencing-board" not in logs, logs
    recover(story)
    story.until(lambda: story.host_of("ocfs1"))
    until_all(story, "watching")
