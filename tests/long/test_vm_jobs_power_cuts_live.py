"""A host loses its power after each step of a snapshot job and of a backup.

A failover takes minutes, so several VMs share one host and one power cut, and the job of each has
got to another step. The host cannot emulate ten Linux guests: web1 takes the step that switches
its files, and boot sectors stand in at all steps. ``pytest -s`` prints a line for each.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Callable
from dataclasses import dataclass

import pytest

from lab.api import Lab
from lab.model import CHECKOUT
from tests.cluster.storage_loss import recover
from tests.cluster.story import Story
from tests.long.base import deployed
from tests.long.day_two import DEADLINES, DISK, PATIENT_VM, WRITE_THROUGH, run

pytestmark = [pytest.mark.lab, pytest.mark.timeout(3600)]

STEP_OF = {f"step{number}": number for number in range(1, 11)}
VMS = [*STEP_OF, "web1"]
MEMORY = "2048M"
_ON_NODE = f"""set -e; mkdir -p /run/checkout; cd /run
mountpoint -q checkout || mount -t hostfs -o ro,{CHECKOUT} none checkout
PYTHONPATH=checkout:checkout/_utils /opt/salt-3008/bin/python -m tests.long.job_steps"""


@dataclass(frozen=True)
class Life:
    """A guest's latest ``boot``, the last write that it ``found``, and the last one ``written``."""

    boot: str
    found: int
    written: int


def pillar(demo, small):
    """GFS2 stands in for a NAS."""
    disk = {"file": "disk0.qcow2", "format": "qcow2"}
    web1, sector = (
        it["vms"][0] | PATIENT_VM | {"disks": [it["vms"][0]["disks"][0] | disk]}
        for it in (demo, small)
    )
    sector["domain"] = {"devices": {"disks": [WRITE_THROUGH]}}
    nas = {"name": "nas", "type": "gfs2", "device": f"{DISK}gfs", "mount": "/srv/nas"}
    return demo | {
        "vms": [*(sector | {"name": name} for name in STEP_OF), web1],
        "storage": {"filesystems": [*demo["storage"]["filesystems"], nas | {"max_nodes": 3}]},
        "placement": {"together": [{"vms": VMS}]},
        "vm_backups": {"directory": nas["mount"], "keep": 1},
        "deadlines": DEADLINES,
        "validate": {},
    }


@pytest.fixture(scope="module")
def story(tmp_path_factory, example):
    if given := os.environ.get("KVMHA_LAB"):
        yield Story(Lab(given))
        return
    document = {"kvmha": pillar(example("demo"), example("lab"))}
    with deployed("power-cuts", document, tmp_path_factory.mktemp("lab"), mem=MEMORY) as made:
        yield made


def on_host(story, words: str, last_steps: dict[str, int]) -> dict[str, str]:
    """Run a job for each VM, up to its step in ``last_steps``; return the names of those steps."""
    host = story.host_of("web1")
    jobs = {vm: [words.split(), step] for vm, step in last_steps.items()}
    asked = json.dumps({"pillar": story.spec, "node": host, "jobs": jobs})
    return json.loads(story.lab.node(host).run(_ON_NODE, text=asked, timeout=900).stdout)


def for_all(story, words: str) -> None:
    on_host(story, words, dict.fromkeys(VMS, 0))


def lives(node) -> dict[str, Life]:
    """Read the guests' serial consoles."""
    logs = node.run(f"cd /srv/vmstore; tail -vn+1 {' '.join(f'{vm}/serial.log' for vm in VMS)}")
    found = {}
    for vm, log in zip(VMS, re.split(r"==> \S+ <==", logs.stdout)[1:], strict=True):
        assert not re.search("conflict|journal damaged|disk error", log), vm
        *_, boot = re.finditer(r"boot kvmha (\d+) (\w{8})", log)
        counts = re.findall(r"^(\d{10}) \w{8}$", log[boot.end() :], re.MULTILINE)
        found[vm] = Life(boot[2], int(boot[1]), int(counts[-1]) if counts else 0)
    return found


def writing(story, node, after: dict[str, Life] | None = None) -> dict[str, Life]:
    """Wait until all guests write; with ``after``, in a later boot."""

    def all_write() -> bool:
        now = lives(node).items()
        return all(it.written and not (after and after[vm].boot == it.boot) for vm, it in now)

    story.until(all_write)
    return lives(node)


def cut_power(story, words: str, linux_step: int) -> tuple[dict[str, str], dict[str, Life], object]:
    """Cut the power after each step; return the steps, the guests' lives, and another node."""
    host = story.lab.node(story.host_of("web1"))
    writing(story, host)
    last_steps = STEP_OF | {"web1": linux_step}
    steps = on_host(story, words, last_steps)
    assert steps["step4"] and not steps[VMS[-2]], f"the VMs do not fit the steps: {steps}"
    before = lives(host)
    running = host.run("virsh list --name --state-running").stdout.split()

    def all_went_on() -> bool:  # with writes that a stale XML would lose
        return all(it != before[vm] for vm, it in lives(host).items() if vm in running)

    story.until(all_went_on)
    last = lives(host)
    story.lab.off(host.name)
    named = {vm: f"{words} | {vm} | {last_steps[vm]} {steps[vm] or 'end'}" for vm in VMS}
    return named, last, next(node for node in story.nodes if node.name != host.name)


def nothing_is_lost(story, words: str, linux_step: int, check: Callable[[str, str], bool]) -> None:
    """Each guest comes up with all its writes, and its command then ends as ``check`` wants."""
    steps, before, other = cut_power(story, words, linux_step)
    story.until(lambda: story.succeeds(other.name, "crm_mon -1 | grep OFFLINE"))
    recover(story)
    after = writing(story, other, before)
    lost = {vm: max(before[vm].written - after[vm].found, 0) for vm in VMS}
    for vm in VMS:
        print(f"\n{steps[vm]} | {before[vm].written} writes | lost {lost[vm]}")
    assert not any(lost.values())
    story.lab.wait_minions()
    for vm in VMS:
        assert check(vm, run(story, command(words, vm))), steps[vm]
    assert [it.boot for it in lives(other).values()] == [it.boot for it in after.values()]


def command(words: str, vm: str) -> str:
    name, *rest = words.split()
    confirm = [f"confirm={vm}"] if name in ("delete_snapshot", "revert_vm") else []
    return " ".join([name, vm, *rest, *confirm])


def overlays(story, vm: str) -> int:
    return story.nodes[0].run(f"ls /srv/vmstore/{vm}").stdout.count(".kvmha-")


def test_a_backup(story):
    for_all(story, "backup_vm")
    assert ", incremental," in run(story, "backup_vm web1")
    nothing_is_lost(story, "backup_vm", 2, lambda _, printed: ", full," in printed)
    assert not story.succeeds("ha-host1", "ls -d /srv/nas/*/*/.partial")


def test_a_new_snapshot(story):
    nothing_is_lost(story, "snapshot_vm one", 5, lambda vm, _: overlays(story, vm) == 1)


def test_the_deletion_of_an_older_snapshot(story):
    for_all(story, "snapshot_vm one")
    for_all(story, "snapshot_vm two")
    nothing_is_lost(story, "delete_snapshot one", 3, lambda vm, _: overlays(story, vm) == 1)


def test_the_deletion_of_the_newest_snapshot(story):
    for_all(story, "snapshot_vm two")
    nothing_is_lost(story, "delete_snapshot two", 3, lambda vm, _: overlays(story, vm) == 0)


def test_a_revert(story):
    before = lives(story.nodes[0])
    for_all(story, "snapshot_vm one")
    taken = lives(story.nodes[0])
    for_all(story, "snapshot_vm later")
    steps, _, other = cut_power(story, "revert_vm one", 4)
    story.until(lambda: story.succeeds(other.name, "crm_mon -1 | grep OFFLINE"))
    recover(story)
    story.lab.wait_minions()
    for vm in VMS:
        run(story, command("revert_vm one", vm))
    for vm, life in writing(story, other, before).items():
        print(f"\n{steps[vm]} | back at write {life.found}")
        assert before[vm].written <= life.found <= taken[vm].written + 1
        assert overlays(story, vm) == 1
