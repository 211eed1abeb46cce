"""The host of the Linux guest loses its power in the middle of a snapshot job or of a backup.

test_snapshot_kills.py and test_vm_backup_killed.py kill processes at every step. Here a real host
is lost at the steps that change which file the guest writes. ``pytest -s`` prints a line for each.
"""

from __future__ import annotations

import shlex

import pytest

from tests.cluster.storage_loss import recover
from tests.cluster.story import background
from tests.long.day_two import edited, lived_in, run

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]

# Holds the job up after the command that /run/cut-after names. A reboot disarms it.
_WRAPPER = """#!/bin/sh
/usr/bin/${0##*/} "$@" || exit
step=$(cat /run/cut-after 2>/dev/null) || exit 0
case "$0 $*" in *"$step"*) touch /run/cut; sleep 600;; esac
"""
_PROGRAMS = ("/usr/local/bin/virsh", "/usr/local/bin/qemu-img")


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    """web1 has one disk file. GFS2 stands in for a NAS."""
    with lived_in("power-cuts", tmp_path_factory.mktemp("lab"), linux=True) as made:
        with edited(made) as pillar:
            del pillar["vms"][0]["disks"][1:]
            pillar["vm_backups"] = {"directory": "/srv/fast", "keep": 1}
        run(made, "deploy allow='{resource_restart: [web1]}'")
        yield made
        made.everywhere(f"rm -f {' '.join(_PROGRAMS)}")


def cut_after(story, step, command):
    """Cut the power of web1's host after ``step``; return the last acknowledged write."""
    guest = story.guest("web1")
    guest.wait()
    host = story.lab.node(story.host_of("web1"))
    for path in _PROGRAMS:
        host.run(f"cat >{path}; chmod 755 {path}; sync", text=_WRAPPER)
    host.run("cat >/run/cut-after", text=step)
    with background(story.start(*shlex.split(f"kvmha.{command}"))) as process:
        story.until(lambda: story.succeeds(host.name, "test -e /run/cut"), during=process)
        if story.succeeds(host.name, "/usr/bin/virsh domstate web1 | grep running"):
            count = guest.status().acknowledged
            story.until(lambda: guest.status().acknowledged > count)  # a stale XML would lose it
        acknowledged = story.counts("web1")[-1]
        story.lab.off(host.name)
        story.lab.master.run("pkill -KILL -f '[s]alt-run'", check=False)
    return acknowledged


def lost(story, step, command):
    """Return how many acknowledged writes web1 misses on another host; then repeat ``command``."""
    before = story.guest("web1").wait()
    acknowledged = cut_after(story, step, command)
    after = story.guest("web1").wait(after=before, timeout=900)
    assert not story.guest("web1").losses(before)
    missing = max(acknowledged - after.found, 0)
    print(f"\n{command} | after {step} | acknowledged {acknowledged} | lost {missing}")
    recover(story)
    story.lab.wait_minions()
    run(story, command)
    assert story.guest("web1").status().boot == after.boot
    return missing


def test_a_snapshot_whose_overlay_the_guest_writes_already(story):
    assert not lost(story, "snapshot-create", "snapshot_vm web1 one")
    assert "one" in run(story, "snapshots web1")


@pytest.mark.parametrize("step", ["blockcommit", "--pivot"])
def test_a_deletion(story, step):
    run(story, "snapshot_vm web1 one")
    assert not lost(story, step, "delete_snapshot web1 one confirm=web1")
    assert not story.succeeds("ha-host1", "ls /srv/*/web1/*.kvmha-*")


def test_a_backup_that_has_begun(story):
    assert not lost(story, "backup-begin", "backup_vm web1")
    assert not story.succeeds("ha-host1", "ls -d /srv/fast/*/web1/.partial")


def test_a_revert_that_has_stopped_the_vm(story):
    guest, command = story.guest("web1"), "revert_vm web1 two confirm=web1"
    before = guest.wait()
    run(story, "snapshot_vm web1 two")
    taken = guest.status()
    cut_after(story, "qemu-img create", command)
    recover(story)
    story.lab.wait_minions()
    assert command in run(story, "start_vm web1", status=1)
    run(story, command)
    assert before.acknowledged <= guest.wait(after=before).found <= taken.acknowledged + 1
    assert not guest.losses(before)
    run(story, "delete_snapshot web1 two confirm=web1")
