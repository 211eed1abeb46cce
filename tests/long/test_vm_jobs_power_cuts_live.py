"""The host of the Linux guest loses its power after each step of a snapshot job or of a backup.

Each step takes minutes; ``pytest -s`` prints a line for it. test_snapshot_kills.py and
test_vm_backup_killed.py kill only processes, and need no lab.
"""

from __future__ import annotations

import json

import pytest

from lab.model import CHECKOUT
from tests.cluster.storage_loss import recover
from tests.long.day_two import edited, lived_in, run

pytestmark = [pytest.mark.lab, pytest.mark.timeout(1800)]

# The snapshots that exist before, the job, its number of steps, and the overlays that it leaves.
JOBS = {
    "create": ((), "snapshot_vm one", 6, 1),
    "delete-newest": (("one",), "delete_snapshot one", 9, 0),
    "delete-older": (("one", "two"), "delete_snapshot one", 7, 1),
    "revert": (("one", "two"), "revert_vm one", 8, 1),
    "backup": ((), "backup_vm", 7, 0),
}
_ON_NODE = f"""set -e; mkdir -p /run/checkout; cd /run
mountpoint -q checkout || mount -t hostfs -o ro,{CHECKOUT} none checkout
PYTHONPATH=checkout:checkout/_utils /opt/salt-3008/bin/python -m tests.long.job_steps"""


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    """web1 has one disk file. GFS2 stands in for a NAS."""
    with lived_in("power-cuts", tmp_path_factory.mktemp("lab"), linux=True) as made:
        with edited(made) as pillar:
            del pillar["vms"][0]["disks"][1:]
            pillar["vm_backups"] = {"directory": "/srv/fast", "keep": 1}
        run(made, "deploy allow='{resource_restart: [web1]}'")
        yield made


def on_host(story, *jobs: str, last_step: int = 0) -> str:
    """Run ``jobs`` on web1's host, and kill the last one after ``last_step``; return that step."""
    with edited(story) as pillar:
        host = story.host_of("web1")
        asked = {"pillar": pillar, "node": host, "vm": "web1", "jobs": jobs, "step": last_step}
    return story.lab.node(host).run(_ON_NODE, text=json.dumps(asked), timeout=600).stdout.strip()


def prepared(story, job: str) -> None:
    story.guest("web1").wait()
    deletions = (f"delete_snapshot {name}" for name in ("one", "two"))
    on_host(story, *deletions, *(f"snapshot_vm {name}" for name in JOBS[job][0]))


def command(job: str) -> str:
    name, *words = JOBS[job][1].split()
    confirm = ["confirm=web1"] if job.startswith(("delete", "revert")) else []
    return " ".join([name, "web1", *words, *confirm])


def cut_after(story, job: str, number: int) -> tuple[str, int]:
    """Cut the power of web1's host after a step; return that, and the last acknowledged write."""
    guest, host = story.guest("web1"), story.host_of("web1")
    step = on_host(story, JOBS[job][1], last_step=number)
    assert step, "the job has fewer steps"
    if story.succeeds(host, "virsh domstate web1 | grep running") and job != "revert":
        count = guest.status().acknowledged
        story.until(lambda: guest.status().acknowledged > count)  # a stale XML would lose it
    acknowledged = story.counts("web1")[-1]
    story.lab.off(host)
    other = next(node.name for node in story.nodes if node.name != host)
    story.until(lambda: story.succeeds(other, "crm_mon -1 | grep OFFLINE"))
    recover(story)
    story.lab.wait_minions()
    return step, acknowledged


def nothing_is_left(story, job: str) -> None:
    listed = story.nodes[0].run("ls -A /srv/vmstore/web1 /srv/fast/*/web1", check=False).stdout
    assert listed.count(".kvmha-") == JOBS[job][3] and ".partial" not in listed, listed


def steps_of(*jobs: str):
    return [(job, number) for job in jobs for number in range(1, JOBS[job][2] + 1)]


@pytest.mark.parametrize("job", JOBS)
def test_no_step_is_left_out(story, job):
    prepared(story, job)
    assert on_host(story, JOBS[job][1], last_step=JOBS[job][2] + 1) == ""


@pytest.mark.parametrize(("job", "number"), steps_of(*(job for job in JOBS if job != "revert")))
def test_the_guest_comes_up_with_every_write_and_the_next_run_finishes(story, job, number):
    prepared(story, job)
    guest = story.guest("web1")
    before = guest.wait()
    step, acknowledged = cut_after(story, job, number)
    after = guest.wait(after=before, timeout=900)
    lost = max(acknowledged - after.found, 0)
    print(f"\n{job} | {number} {step} | acknowledged {acknowledged} | lost {lost}")
    assert not lost and not guest.losses(before)
    run(story, command(job))
    assert guest.status().boot == after.boot
    nothing_is_left(story, job)


@pytest.mark.parametrize(("job", "number"), steps_of("revert"))
def test_the_next_run_reverts_to_the_snapshot(story, job, number):
    guest = story.guest("web1")
    before = guest.wait()
    prepared(story, job)
    taken = guest.status()
    step, _ = cut_after(story, job, number)
    run(story, command(job))
    found = guest.wait(after=before, timeout=900).found
    print(f"\n{job} | {number} {step} | back at write {found}")
    assert before.acknowledged <= found <= taken.acknowledged + 1 and not guest.losses(before)
    nothing_is_left(story, job)
