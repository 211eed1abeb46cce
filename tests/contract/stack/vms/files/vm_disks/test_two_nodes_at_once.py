"""Two nodes are told to make one VM: the slower one leaves the disk of the running VM alone."""

from __future__ import annotations

import json
import subprocess
import sys

import pytest

from kvmha.stack.vms.files import vm_disks
from kvmha.stack.vms.files.tasks import lock
from tests.conftest import ROOT
from tests.support.real import disks

# A node that has the VM's filesystem mounted too, and is making the VM until its input ends.
OTHER = """
import json, sys
from kvmha.stack.pillar import load
from kvmha.stack.vms.files import vm_disks
spec = load(json.loads(sys.argv[1]))
with vm_disks.alone(spec, spec.vms[0]):
    print("begun", flush=True)
    sys.stdin.read()
"""


@pytest.fixture
def other(pillar):
    """Start the other node; yield its process, which has begun."""
    argv = [sys.executable, "-c", OTHER, json.dumps(pillar)]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen(argv, env={"PYTHONPATH": str(ROOT / "_utils")}, **pipes) as node:
        assert node.stdout.readline() == "begun\n"
        yield node
        node.kill()


def test_a_node_that_finds_another_one_at_work_writes_nothing(defined, device, other, monkeypatch):
    monkeypatch.setattr(lock, "_WAIT_SECONDS", 0.3)
    ret = defined()
    assert ret["result"] is False
    assert "web1 is busy with a deployment" in ret["comment"]
    assert not any(disks.read(device))
    other.kill()  # a node that dies gives its lock back
    other.wait()
    assert defined()["result"] is True


def test_a_node_that_waited_looks_again(defined, pillar, device, monkeypatch):
    """Its plan is that of the time before: by now the VM runs, and has written to its disk."""
    real = vm_disks.alone

    def late(spec, vm):
        monkeypatch.setattr(vm_disks, "alone", real)
        assert defined()["result"] is True
        disks.write(device, 0, b"saved by the guest")
        return real(spec, vm)

    monkeypatch.setattr(vm_disks, "alone", late)
    assert defined()["result"] is True
    assert disks.read(device).startswith(b"saved by the guest")
