"""The fencing resource of SBD in a running Pacemaker, with the real agent, when its disks fail."""

from __future__ import annotations

import contextlib
import shutil
import subprocess

import pytest

from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.disks.format_sbd import Timeouts
from kvmha.stack.fencing import fencer, sbd
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired
from tests.support.real.cluster_of_one import Inside, started

pytestmark = pytest.mark.slow

NAME = "fencing-sbd"
SBD = "/usr/sbin/sbd"


@contextlib.contextmanager
def loop_device(image):
    with image.open("wb") as stream:
        stream.truncate(4 << 20)
    device = Runner().run(["losetup", "--find", "--show", str(image)]).stdout.strip()
    try:
        yield device
    finally:
        subprocess.run(["losetup", "--detach", device], check=True)


@pytest.fixture
def disks(tmp_path):
    """Return the names of three SBD disks with slots; a disk is lost by removing its name."""
    with contextlib.ExitStack() as stack:
        names = [tmp_path / f"sbd{number}" for number in range(3)]
        for name in names:
            name.symlink_to(stack.enter_context(loop_device(name.with_suffix(".img"))))
            sbd.create(Runner(), str(name), Timeouts(1, 2))
            for node in ("ha-host1", "ha-host2"):
                Runner().run(["sbd", "-d", str(name), "allocate", node])
        yield names


def role(node):
    return next(item["role"] for item in pacemaker.status(node)["resources"] if item["id"] == NAME)


def wait_for(node, expected, timeout=120):
    eventually(lambda: "" if role(node) == expected else f"it is {role(node)}", timeout=timeout)


def failed_starts(node):
    return [item for item in pacemaker.status(node)["failures"] if item["task"] == "start"]


def hanging_sbd(folder):
    """Return a command that makes the node's sbd wait while ``folder`` has the file ``stall``."""
    real, script = shutil.copy(SBD, folder / "real-sbd"), folder / "hanging-sbd"
    script.write_text(
        f'#!/bin/sh\nwhile [ -e {folder}/stall ]; do sleep 1; done\nexec {real} "$@"\n'
    )
    script.chmod(0o755)
    return f"mount --bind {script} {SBD}"


def test_it_runs_without_one_disk_and_recovers_from_a_stall(disks, tmp_path, example, changed):
    own = {
        "id": NAME,
        "params": {"sbd_device": ";".join(map(str, disks))},
        "ops": [
            {"name": "start", "timeout": "15s"},
            {"name": "monitor", "interval": "5s", "timeout": "15s"},
        ],
    }
    spec = load(changed(example("minimal"), {"cib": {"resources": [own]}}))
    disks[0].unlink()
    with started(first=hanging_sbd(tmp_path)) as pid:
        node = Inside(pid)
        resources.apply(node, desired.build(spec, "external/sbd"))
        wait_for(node, "Started")  # a start runs the monitor
        assert pacemaker.status(node)["failures"] == []

        (tmp_path / "stall").touch()
        eventually(lambda: "" if failed_starts(node) else "no start has failed", timeout=240)
        wait_for(node, "Stopped")
        (tmp_path / "stall").unlink()
        assert node.run(["stonith_admin", "--list", "ha-host2"]).stdout.startswith(NAME)
        assert role(node) == "Stopped"  # it could fence all the same

        wait_for(node, "Started")
        assert fencer.answers(node, ["ha-host2"])["problems"] == []
        assert pacemaker.status(node)["fencing_history"] == []
