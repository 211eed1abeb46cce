"""The host of a Linux guest loses its power after each step of a snapshot job or of a backup.

A failover takes minutes, so each serves two guests, whose jobs were killed at different steps.
``pytest -s`` prints a line for each. test_snapshot_kills.py and test_vm_backup_killed.py kill only
processes, and need no lab.
"""

from __future__ import annotations

import json
from dataclasses import dataclass

import pytest

from lab.model import CHECKOUT
from tests.cluster.storage_loss import recover
from tests.long.day_two import edited

pytestmark = pytest.mark.lab

VMS = ("web1", "web2")
_ON_NODE = f"""set -e; mkdir -p /run/checkout
mountpoint -q /run/checkout ||
    LIBMOUNT_FORCE_MOUNT2=always mount -t hostfs -o ro,{CHECKOUT} none /run/checkout
cd /run/checkout
PYTHONPATH=_utils /opt/salt-3008/bin/python -m tests.long.job_steps"""


@dataclass(frozen=True)
class Job:
    """``command`` has so many ``steps`` after the commands ``before``, and leaves ``overlays``."""

    before: tuple[str, ...]
    command: str
    steps: int
    overlays: int


ONE, TWO = "snapshot_vm one", "snapshot_vm two"
JOBS = {
    "create": Job((), ONE, 7, 1),
    "delete-newest": Job((ONE,), "delete_snapshot one", 9, 0),
    "delete-older": Job((ONE, TWO), "delete_snapshot one", 5, 1),
    "revert": Job((ONE, TWO), "revert_vm one", 9, 1),
    # The overlay makes the backup incremental, and that has all steps of a full one.
    "backup": Job((ONE, "backup_vm"), "backup_vm", 11, 1),
}
STEPS = [(name, number) for name, job in JOBS.items() for number in range(1, job.steps + 1)]
CUTS = [dict(zip(VMS, STEPS[at : at + 2], strict=False)) for at in range(0, len(STEPS), 2)]


@pytest.fixture(scope="module", autouse=True)
def on_one_host(story):
    host = story.host_of("web1")
    prefer(story, host)
    story.until(lambda: story.host_of("web2") == host)
    yield
    story.nodes[0].run("; ".join(f"crm_resource --clear -r vm-{vm}" for vm in VMS))


def prefer(story, host: str) -> None:
    """Have both guests start on ``host``. crm_resource --move refuses a guest that is there."""
    for vm in VMS:
        names = f'id="cli-prefer-vm-{vm}" rsc="vm-{vm}" node="{host}"'
        rule = f'<rsc_location {names} score="INFINITY"/>'
        story.lab.node(host).run(f"cibadmin --modify --allow-create -o constraints -X '{rule}'")


def on_host(story, host: str, vm: str, *commands: str, last_step: int = 0) -> list[str]:
    """Preview and run ``commands``; kill the last one after ``last_step``, and return its steps."""
    with edited(story) as pillar:
        asked = {"pillar": pillar, "node": host, "vm": vm, "jobs": commands, "step": last_step}
    done = story.lab.node(host).run(_ON_NODE, text=json.dumps(asked), check=False)
    assert not done.returncode, done.stderr
    return json.loads(done.stdout)


def begin(story, host: str, vm: str, job: Job, last_step: int) -> list[str]:
    """Run ``job`` up to ``last_step``, on a VM that has only the snapshots that it needs."""
    deletions = ("delete_snapshot one", "delete_snapshot two")
    return on_host(story, host, vm, *deletions, *job.before, job.command, last_step=last_step)


def acknowledged(story, host: str, vm: str) -> int:
    """Return the guest's last write; if it runs, a new one, which a stale XML would lose."""
    if story.succeeds(host, f"virsh domstate {vm} | grep running"):
        count = story.guest(vm).wait().acknowledged
        story.until(lambda: story.guest(vm).status().acknowledged > count)
    return story.counts(vm)[-1]


def cut_power(story, host: str) -> str:
    """Cut the power of ``host``, and let it boot while it is fenced; return the guests' next."""
    other = next(node.name for node in story.nodes if node.name != host)
    story.lab.off(host)
    story.until(lambda: story.succeeds(other, f"sbd -d {sbd(story)} list | grep '{host}.*reset'"))
    story.lab.on(host, wait=False)
    prefer(story, other)
    story.until(lambda: story.succeeds(other, f"crm_mon -1 | grep -E '(OFFLINE|Online):.*{host}'"))
    return other


def sbd(story) -> str:
    return story.spec["fencing"]["sbd"]["devices"][0]


@pytest.mark.parametrize("name", JOBS)
def test_no_step_is_left_out(request, story, name):
    request.applymarker(pytest.mark.disrupts(vms=VMS, reverts=VMS if name == "revert" else ()))
    story.guest("web1").wait()
    assert len(begin(story, story.host_of("web1"), "web1", JOBS[name], 0)) == JOBS[name].steps


@pytest.mark.parametrize(
    "cut", CUTS, ids=lambda cut: "+".join(f"{name}-{number}" for name, number in cut.values())
)
def test_the_guests_come_up_with_every_write_and_the_next_run_finishes(request, story, cut):
    reverts = [vm for vm, (name, _) in cut.items() if name == "revert"]
    request.applymarker(pytest.mark.disrupts(hosts=1, vms=VMS, reverts=reverts))
    before = {vm: story.guest(vm).wait() for vm in cut}
    host, steps = story.host_of("web1"), {}
    for vm, (name, number) in cut.items():
        steps[vm] = begin(story, host, vm, JOBS[name], number)
        assert len(steps[vm]) == number
    recover(story)  # the host of the last cut has booted meanwhile
    written = {vm: acknowledged(story, host, vm) for vm in cut}

    host = cut_power(story, host)

    for vm, (name, number) in cut.items():
        job, asked = JOBS[name], story.guest(vm)
        if name == "revert":
            story.lab.node(host).run("crm_resource --wait")
            on_host(story, host, vm, job.command)
            after = asked.wait(after=before[vm])
            needed = before[vm].acknowledged
            assert after.found < written[vm] or number == job.steps, "it was not reverted"
        else:
            after = asked.wait(after=before[vm])
            needed = written[vm]
            on_host(story, host, vm, job.command)
        print(f"\n| {name} | {number} {steps[vm][-1]} | needs {needed} | has {after.found} |")
        assert after.found >= needed and not asked.losses(before[vm])
        assert asked.status().boot == after.boot
        listed = story.lab.node(host).run(f"ls -A /srv/vmstore/{vm} /srv/fast/*/{vm}", check=False)
        assert listed.stdout.count(".kvmha-") == job.overlays, listed.stdout
        assert not story.succeeds(host, f"ls -d /srv/fast/*/{vm}/.partial/*")
        sums = f'for backup in /srv/fast/*/{vm}/*/; do (cd "$backup" && sha256sum -c SHA256SUMS)'
        assert name != "backup" or story.succeeds(host, f"{sums} || exit; done")
