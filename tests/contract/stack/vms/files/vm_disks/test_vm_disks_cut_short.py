"""Runs that are killed while they fill a VM's disk: the next goes on, and takes no other disk."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.wait import eventually
from kvmha.stack.disks import blockdev
from kvmha.stack.vms.files import images, vm_disks
from tests.conftest import ROOT
from tests.contract.stack.vms.files.vm_disks.conftest import MIB
from tests.support.real import disks


def test_a_record_of_a_begun_disk_is_no_consent_for_another_disk(defined, pillar, device, folder):
    """The SAN gave the name to another disk after the run that began it was killed."""
    folder.mkdir()
    disks.ext4(device)
    before = disks.read(device)
    for entry in ({"state": "started"}, {"state": "started", "mark": "disk x"}, {
        "state": "filled", "stamp": "000000000000"
    }):  # fmt: skip
        (folder / "disks.json").write_text(json.dumps({"disks": {device: entry}}))
        ret = defined(allow="data_loss")
        assert ret["result"] is False
        assert f"{device} contains ext4 'mine'" in ret["comment"]
    assert disks.read(device) == before


@pytest.mark.parametrize("when", ["noted", "marked", "converted", "filled", "written"])
def test_a_run_that_ends_at_any_point_is_continued_with_the_same_consent(
    defined, pillar, device, when
):
    """The image takes the whole device, so that it replaces the mark on it as well."""
    source = Path(pillar["vms"][0]["disks"][0]["source"])
    source.write_bytes(os.urandom(MIB) * 16)
    disks.ext4(device)
    agreed = {"overwrite": disks.consent(defined()["comment"])}
    pillar["consent"] = agreed
    place, name, count = {
        "noted": (vm_disks, "_note", 1),
        "marked": (blockdev, "wipe", 1),
        "converted": (images, "fill_device", 1),
        "filled": (vm_disks, "_note", 2),
        "written": (blockdev, "write_last", 1),
    }[when]
    real, calls = getattr(place, name), iter(range(1, 100))

    def dying(*words, **more):
        result = real(*words, **more)
        if next(calls) == count:
            raise KvmhaError("killed")
        return result

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(place, name, dying)
        assert "killed" in defined(allow="data_loss")["comment"]
    before, pillar["consent"] = disks.digest(device), {}
    assert f"{agreed['overwrite'][0].split()[1]} " in defined(allow="data_loss")["comment"]
    assert disks.digest(device) == before
    pillar["consent"] = agreed
    ret = defined(allow="data_loss")
    assert ret["result"] is True, ret["comment"]
    assert disks.read(device) == source.read_bytes()
    assert defined()["changes"] == {}


HALF = """
import sys
from kvmha.stack.pillar import load
from kvmha.stack.vms.files import vm_disks
from kvmha.core.runner import Runner
import json
class Slow(Runner):
    def follow(self, argv, told, **said):
        super().follow([*argv[:2], "-r", "8M", *argv[2:]], told, **said)
spec = load(json.loads(sys.argv[1]))
vm = spec.vms[0]
vm_disks.make_block(Slow(), spec, vm, vm.disks[0], source=sys.argv[2], on_progress=lambda _: None)
"""


def test_a_killed_conversion_ends_with_its_run_and_is_begun_again(
    defined, pillar, device, tmp_path, folder
):
    """The run that is killed writes 8 MiB in a second, of 64."""
    with Path(device).open("r+b") as stream:
        stream.truncate(128 * MIB)
    source = tmp_path / "source.raw"
    source.write_bytes(os.urandom(MIB) * 64)
    folder.mkdir()
    environment = {**os.environ, "PYTHONPATH": str(ROOT / "_utils")}
    argv = [sys.executable, "-c", HALF, json.dumps(pillar), str(source)]
    run = subprocess.Popen(argv, env=environment)
    begun = lambda: "" if Path(device).stat().st_blocks > 2048 else "nothing written"  # noqa: E731
    eventually(begun, timeout=120, interval=0.01)
    run.send_signal(signal.SIGKILL)
    run.wait()
    eventually(lambda: "it goes on" * written_to(device), timeout=120)
    assert '"started"' in (folder / "disks.json").read_text()
    assert disks.read(device)[: 64 * MIB] != source.read_bytes()

    pillar["vms"][0]["disks"][0]["source"] = str(source)
    planned = defined(test=True)
    assert "an earlier run was interrupted; starting over" in planned["comment"]
    ret = defined()
    assert ret["result"] is True, ret["comment"]
    assert disks.read(device)[: 64 * MIB] == source.read_bytes()
    assert defined()["changes"] == {}


def written_to(path: str) -> bool:
    """Tell whether anybody has ``path`` open."""
    for link in Path("/proc").glob("[0-9]*/fd/*"):
        try:
            if str(link.readlink()) == path and "qemu-img" in (
                link.parents[1] / "cmdline"
            ).read_text(errors="replace"):
                return True
        except OSError:
            continue
    return False
