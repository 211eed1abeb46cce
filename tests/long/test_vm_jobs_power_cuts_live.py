"""A host loses its power after each step of a snapshot job and of a backup.

A failover takes minutes, so several Linux guests share one host and one power cut, and the job of
each has got to another step. ``pytest -s`` prints a line for each step.
"""

from __future__ import annotations

import itertools
import json
import os
from collections.abc import Callable

import pytest

from lab.api import Lab
from lab.guest_client import Status
from lab.model import CHECKOUT
from tests.cluster.storage_loss import recover
from tests.cluster.story import Story
from tests.long.base import deployed
from tests.long.day_two import DEADLINES, DISK, PATIENT_VM, run

pytestmark = [pytest.mark.lab, pytest.mark.timeout(3600)]

VMS_AND_MACS = [(f"guest{number}", f"52:54:00:56:02:{201 + number:x}") for number in range(10)]
VMS = [vm for vm, _ in VMS_AND_MACS]
MEMORY = "3584M"
_ON_NODE = f"""set -e; mkdir -p /run/checkout; cd /run
mountpoint -q checkout || mount -t hostfs -o ro,{CHECKOUT} none checkout
PYTHONPATH=checkout:checkout/_utils /opt/salt-3008/bin/python -m tests.long.job_steps"""
_LAST_WRITES = " ".join(
    f"grep -aoE '^[0-9]{{10}} ' /srv/vmstore/{vm}/serial.log | tail -1;" for vm in VMS
)


def pillar(demo):
    """GFS2 stands in for a NAS."""
    (web1,), (lan,) = demo["vms"], demo["vms"][0]["interfaces"]
    disks = [web1["disks"][0] | {"file": "disk0.qcow2", "format": "qcow2"}]
    vms = [
        web1 | PATIENT_VM | {"name": vm, "disks": disks, "interfaces": [lan | {"mac": mac}]}
        for vm, mac in zip(
            VMS, map("52:54:00:56:02:{:x}".format, itertools.count(201)), strict=False
        )
    ]
    nas = {"name": "nas", "type": "gfs2", "device": f"{DISK}gfs", "mount": "/srv/nas"}
    return demo | {
        "vms": vms,
        "storage": {"filesystems": [*demo["storage"]["filesystems"], nas | {"max_nodes": 3}]},
        "placement": {"together": [{"vms": VMS}]},
        "vm_backups": {"directory": nas["mount"], "keep": 1},
        "deadlines": DEADLINES | {"heartbeat": "10min"},
        "validate": {},
    }


@pytest.fixture(scope="module")
def story(tmp_path_factory, example):
    if given := os.environ.get("KVMHA_LAB"):
        yield Story(Lab(given))
        return
    document = {"kvmha": pillar(example("demo"))}
    with deployed("power-cuts", document, tmp_path_factory.mktemp("lab"), mem=MEMORY) as made:
        yield made


def on_host(story, words: str, last_steps) -> dict[str, str]:
    """Run a job for each VM, up to its step in ``last_steps``; return the names of those steps."""
    host = story.host_of(VMS[0])
    jobs = {vm: [words.split(), step] for vm, step in zip(VMS, last_steps, strict=False)}
    asked = json.dumps({"pillar": story.spec, "node": host, "jobs": jobs})
    return json.loads(story.lab.node(host).run(_ON_NODE, text=asked, timeout=900).stdout)


def for_all(story, words: str) -> None:
    on_host(story, words, itertools.repeat(0))


def statuses(story) -> dict[str, Status]:
    return {vm: story.guest(vm).wait(timeout=900) for vm in VMS}


def cut_power(story, words: str) -> tuple[dict[str, str], dict[str, int]]:
    """Cut the power after each step of a job; return by VM the step, and the last write."""
    host = story.lab.node(story.host_of(VMS[0]))
    steps = on_host(story, words, itertools.count(1))
    assert steps[VMS[3]] and not steps[VMS[-1]], f"the guests do not fit the steps: {steps}"

    def last_writes() -> dict[str, int]:
        return dict(zip(VMS, map(int, host.run(_LAST_WRITES).stdout.split()), strict=True))

    before = last_writes()
    running = host.run("virsh list --name --state-running").stdout.split()
    story.until(lambda: all(n > before[vm] for vm, n in last_writes().items() if vm in running))
    written = last_writes()  # with some that a stale XML would lose
    story.lab.off(host.name)
    return steps, written


def nothing_is_lost(story, words: str, check: Callable[[str, str], bool]) -> None:
    """Each guest comes up with all its writes, and its command then ends as ``check`` wants."""
    before = statuses(story)
    steps, written = cut_power(story, words)
    lost, after = {}, {}
    for number, vm in enumerate(VMS, 1):
        after[vm] = story.guest(vm).wait(after=before[vm], timeout=900)
        lost[vm] = max(written[vm] - after[vm].found, 0)
        print(f"\n{words} | {number} {steps[vm] or 'end'} | {written[vm]} writes | lost {lost[vm]}")
        assert not story.guest(vm).losses(before[vm])
    assert not any(lost.values())
    recover(story)
    story.lab.wait_minions()
    for vm in VMS:
        assert check(vm, run(story, command(words, vm))), steps[vm]
        assert story.guest(vm).status().boot == after[vm].boot


def command(words: str, vm: str) -> str:
    name, *rest = words.split()
    confirm = [f"confirm={vm}"] if name in ("delete_snapshot", "revert_vm") else []
    return " ".join([name, vm, *rest, *confirm])


def overlays(story, vm: str) -> int:
    return story.nodes[0].run(f"ls /srv/vmstore/{vm}").stdout.count(".kvmha-")


def test_a_backup(story):
    statuses(story)
    for_all(story, "backup_vm")
    assert ", incremental," in run(story, f"backup_vm {VMS[0]}")
    nothing_is_lost(story, "backup_vm", lambda _, printed: ", full," in printed)
    assert not story.succeeds("ha-host1", "ls -d /srv/nas/*/*/.partial")


def test_a_new_snapshot(story):
    nothing_is_lost(story, "snapshot_vm one", lambda vm, _: overlays(story, vm) == 1)


def test_the_deletion_of_an_older_snapshot(story):
    for_all(story, "snapshot_vm one")
    for_all(story, "snapshot_vm two")
    nothing_is_lost(story, "delete_snapshot one", lambda vm, _: overlays(story, vm) == 1)


def test_the_deletion_of_the_newest_snapshot(story):
    for_all(story, "snapshot_vm two")
    nothing_is_lost(story, "delete_snapshot two", lambda vm, _: overlays(story, vm) == 0)


def test_a_revert(story):
    before = statuses(story)
    for_all(story, "snapshot_vm one")
    taken = statuses(story)
    for_all(story, "snapshot_vm later")
    steps, _ = cut_power(story, "revert_vm one")
    recover(story)
    story.lab.wait_minions()
    for number, vm in enumerate(VMS, 1):
        run(story, command("revert_vm one", vm))
        found = story.guest(vm).wait(after=before[vm]).found
        print(f"\nrevert_vm | {number} {steps[vm] or 'end'} | back at write {found}")
        assert before[vm].acknowledged <= found <= taken[vm].acknowledged + 1
        assert not story.guest(vm).losses(before[vm]) and overlays(story, vm) == 1
