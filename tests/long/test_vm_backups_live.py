"""The Linux guest, with a file and a LUN, is backed up, proven, cloned and restored in place."""

from __future__ import annotations

import re
from contextlib import contextmanager

import pytest
import yaml

from lab.shell import PATIENCE
from tests.cluster.storage_loss import fail_over, recover
from tests.cluster.story import background
from tests.long.day_two import OFFER, boots, edited, log, run, stage

pytestmark = pytest.mark.lab


@pytest.fixture(scope="module")
def saved(story):
    """Back up web1; return what its guest said before and after."""
    before = story.guest("web1").wait()
    run(story, "backup_vm web1")
    return before, story.guest("web1").status()


def test_a_proof_leaves_the_vm_and_the_status_alone(story, saved):
    assert "the guest answered" in run(story, "prove_backup web1")
    assert story.guest("web1").status().boot == saved[0].boot
    assert "proof@" not in run(story, "status silent=20") + str(
        story.everywhere("virsh list --all")
    )


def test_a_deployment_takes_a_clone_over(story, saved):
    printed = run(story, "restore_vm web1 to=web2 --out=yaml")
    entry = yaml.safe_load(printed[printed.index("\nentry:") :])["entry"]
    with edited(story) as pillar:
        pillar["vms"].append(entry | {"interfaces": [], "start_timeout": "10min"})
    story.deploy()
    (found,) = re.findall(
        r"boot kvmha (\d+) \w+\s+(?:.*agent.*\s+)?journal intact", story.serial("web2")
    )
    assert saved[0].acknowledged <= int(found) <= saved[1].acknowledged + 1
    assert story.guest("web1").status().boot == saved[0].boot


@pytest.mark.disrupts(reverts=["web1"])
def test_a_restore_in_place_needs_consent_and_brings_the_journal_back(story, saved):
    before, after = saved
    assert "needs permission" in run(story, "restore_vm web1 confirm=web1", status=1)
    run(story, "restore_vm web1 confirm=web1 allow='{data_loss: [web1]}'")
    guest = story.guest("web1")
    assert before.acknowledged <= guest.wait(after=before).found <= after.acknowledged + 1
    assert guest.losses(before) == []
    assert ", full," in run(story, "backup_vm web1")


@contextmanager
def slow_backup(story, vm):
    """Yield the run of a backup of ``vm``, whose host is copying and will not finish."""
    host = story.lab.node(story.host_of(vm))
    with edited(story) as pillar:
        pillar["vm_backups"]["rate"] = "2KiB"
    with background(story.start("kvmha.backup_vm", vm, "full=True")) as backup:
        story.until(lambda: stage(host, vm, "backup") == "copying", during=backup)
        with edited(story) as pillar:
            del pillar["vm_backups"]["rate"]
        yield backup


@pytest.mark.disrupts(hosts=1, vms=["*"])
def test_disks_that_hang_during_a_backup_lose_no_write_and_harm_no_backup(story, saved):
    with slow_backup(story, "web1") as backup:
        result = fail_over(story, "web1", lambda host: story.lab.disk_hang(host, "vmstore"))
        assert backup.wait(PATIENCE) == 1 and result.host in log(story), log(story)
        print(log(story))
        recover(story)
    assert ", full," in run(story, "backup_vm web1")
    sums = "for it in /mnt/nas/alpha/web1/*/; do cd $it && sha256sum -c SHA256SUMS || exit; done"
    assert story.nodes[0].run(sums).stdout.count("domain.xml: OK") > 1
    assert not story.succeeds("ha-host1", "ls -d /mnt/nas/alpha/web1/.partial/*")


@contextmanager
def ended_backup(story):
    """Within the block, db1 is being backed up on the first node. The block has to end that."""
    first = story.nodes[0]
    run(story, f"move_vm db1 to={first.name}")
    with slow_backup(story, "db1") as backup:
        yield first
        assert backup.wait(PATIENCE) == 1 and "maintenance" in log(story), log(story)


@pytest.mark.disrupts(hosts=1, vms=["web1", "web2"])
def test_a_patch_ends_a_backup_and_leaves_a_stopped_vm_stopped(story):
    run(story, "stop_vm web1 confirm=web1")
    story.nodes[0].run(OFFER.format(script="touch /run/reboot-required"))
    before = boots(story)
    with ended_backup(story):
        run(story, "patch confirm=alpha allow=resource_restart")
    assert boots(story) == [before[0] + 1, *before[1:]]
    assert story.host_of("web1") is None
    run(story, "backup_vm db1")


@pytest.mark.disrupts(vms=["web1", "web2"])
def test_maintenance_ends_a_backup_and_jobs_work_without_the_first_node(story):
    with ended_backup(story) as first:
        maintenance = f"maintenance {first.name} confirm={first.name}"
        run(story, f"{maintenance} allow=resource_restart")
    for job in ("backup_vm db1", "snapshot_vm db1 one", "delete_snapshot db1 one confirm=db1"):
        run(story, job)
    assert "db1" in run(story, "vm_backups")
    run(story, f"{maintenance} end=True")
