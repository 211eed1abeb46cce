"""kvmha's lvmlockd agent. LVM's programs, the volume and the stock agent are stand-ins."""

from __future__ import annotations

import signal
import subprocess

import pytest

from kvmha.core import files
from kvmha.stack.resources.agents.lvmlockd import SCRIPT
from tests.support.real.cluster_of_one import running

STOCK = "resource.d/heartbeat/lvmlockd"
STANDINS = {
    "logger": "",
    "lvmlockctl": "mkdir asked && exit 1; [ -e released ] || echo LK LV ex",  # it fails once
    "lvs": "echo '  /dev/sdb: read failed' >&2; echo '  /dev/vg/disk '",
    "readlink": 'echo "$PWD/volume"',
    "lvchange": 'echo "$3" >> released',
    STOCK: "[ -e released ]",
}


@pytest.fixture
def act(tmp_path):
    for name, text in STANDINS.items():
        files.write(tmp_path / name, f"#!/bin/sh\n{text}\n", mode=0o755)

    def run(action, interval=0):
        env = {"PATH": f"{tmp_path}:/usr/bin", "OCF_ROOT": tmp_path}
        env["OCF_RESKEY_CRM_meta_interval"] = str(interval)
        return subprocess.call(["bash", "-c", SCRIPT, "lvmlockd", action], env=env, cwd=tmp_path)

    return run


def test_a_stop_releases_a_volume_although_a_query_has_failed(act, tmp_path):
    with (tmp_path / "volume").open("w") as volume, running(["sleep", "99"], stdout=volume) as user:
        volume.close()  # or this process would be a user, too
        assert act("stop") == 0
        assert user.wait(10) == -signal.SIGKILL
    assert (tmp_path / "released").read_text() == "/dev/vg/disk\n"


def test_a_stock_agent_that_cannot_run_fails_no_recurring_monitor(act, tmp_path):
    assert act("monitor", 30000) == 1
    (tmp_path / STOCK).chmod(0o644)
    assert [act("monitor", 30000), act("monitor"), act("start")] == [0, 1, 1]


@pytest.mark.slow
def test_a_stop_waits_for_a_slow_lvm(act, tmp_path):
    (tmp_path / "lvs").write_text(f"#!/bin/sh\nsleep 35; {STANDINS['lvs']}\n")
    assert act("stop") == 0
