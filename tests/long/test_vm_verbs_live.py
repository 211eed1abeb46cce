"""A VM is created, changed and deleted by commands. Each one's time is printed beside a ping's."""

from __future__ import annotations

import json
import shlex
import statistics
import time

import pytest

from tests.long.day_two import run

pytestmark = pytest.mark.lab
VM = "app9"
# The boot sector of the lab needs an IDE disk.
IMAGE = {"file": "disk0.raw", "size": "1MiB", "source": "salt://kvmha-lab/heartbeat.img"}
SETTINGS = {
    "type": "qemu",
    "heartbeat": "serial",
    "migrate": False,
    "filesystem": "vmstore",
    "start_timeout": "10min",
    "monitor_timeout": "5min",
    "stop_timeout": "10s",
    "disks": [IMAGE | {"bus": "ide"}],
}


def seconds(action):
    began = time.monotonic()
    action()
    return time.monotonic() - began


@pytest.mark.disrupts(vms=[VM])
def test_a_vm_is_created_changed_and_deleted_by_commands(story):
    story.deploy()  # earlier tests may have left edits
    pings = (seconds(lambda: story.lab.master.run("salt '*' test.ping")) for _ in range(5))
    ping = statistics.median(pings)

    def timed(command):
        spent = seconds(lambda: run(story, command))
        print(f"{spent:.1f} s = {spent / ping:.1f} pings of {ping:.1f} s: {command}", flush=True)

    def is_as_planned():
        return (
            json.loads(story.lab.master.run("salt-run --out=json kvmha.plan").stdout)["changed"]
            == []
        )

    timed(f"create_vm {VM} memory=32MiB settings={shlex.quote(json.dumps(SETTINGS))}")
    host = story.host_of(VM)
    assert host
    story.until(lambda: story.counts(VM))
    assert is_as_planned()

    timed(f"set_vm {VM} disk=1MiB,8MiB tags=verbs")
    assert story.succeeds(host, f"virsh domblklist {VM} | grep disk1.qcow2")
    timed(f"set_vm {VM} memory=48MiB")
    timed("plan name=tag:verbs")
    assert f"nothing to change for {VM}" in run(story, f"deploy name={VM}")
    assert story.host_of(VM) == host and is_as_planned()

    timed(f"delete_vm {VM} confirm={VM} allow=data_loss")
    assert story.host_of(VM) is None
    assert not story.succeeds(
        host, f"test -e /srv/vmstore/{VM} || cibadmin --query -o resources | grep {VM}"
    )
    assert is_as_planned()
