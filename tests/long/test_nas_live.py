"""Backups on a real NAS. web1's host mounts it by NFS and web2's by SMB, so each test has both."""

from __future__ import annotations

import shlex
import time
from contextlib import contextmanager

import pytest

from lab.model import NAS
from lab.nas import SHARE, Nas
from lab.shell import PATIENCE
from tests.cluster.outages import night_of
from tests.cluster.story import background
from tests.long.day_two import edited, log, run, stage, task
from tests.pieces.pillars import BACKUPS

pytestmark = pytest.mark.lab

_SMB_HOST = "ha-host2"
HOSTS = {"web1": "ha-host1", "web2": _SMB_HOST}
_ROLE = "crm_resource --meta -p target-role -v"
_SUMS = f"for it in {SHARE}/kvmha/*/*/*Z; do cd $it && sha256sum --quiet -c SHA256SUMS || exit; pwd"


def stages(story, kind="backup"):
    return {stage(story.lab.node(_SMB_HOST), vm, kind) for vm in HOSTS}


def empty_host(story):
    return min({node.name for node in story.nodes} - set(map(story.host_of, HOSTS)))


def intact(nas):
    """Return the backups, which must all have their checksums on the NAS's own disk."""
    return set(nas.machine.run(f"{_SUMS}; done").stdout.split())


@pytest.fixture(scope="module")
def night(story):
    with night_of(story) as made:
        yield made


@pytest.fixture
def nas(story, night):
    """Yield the NAS with a backup of each VM, which must be unharmed after the test."""
    for vm, host in HOSTS.items():
        if (story.host_of(vm) == _SMB_HOST) != (host == _SMB_HOST):
            run(story, f"move_vm {vm} to={host}")
        story.guest(vm).wait()
    if story.succeeds("ha-host1", f"mkdir {BACKUPS}"):
        story.everywhere("systemctl start --no-block kvmha-backups")
        story.until(lambda: stages(story) <= {"done", "failed"})
        assert "failed" not in run(story, "tasks")
    before, night.earlier = intact(made := Nas(story.lab)), len(night.servers.got("webhook"))
    yield made
    night.print_messages()
    assert before <= intact(made)


def guests_write(story):
    for guest in map(story.guest, HOSTS):
        first = guest.status()
        story.until(lambda: guest.status().acknowledged > first.acknowledged)  # noqa: B023
        assert not guest.status().disk_errors


@contextmanager
def copying(story, nas):
    """Yield the command that backs up both VMs, in the middle of their copies on a slow link."""
    with (
        nas.throttled(3),
        background(story.start("kvmha.backup_vm", "web1,web2", "full=True")) as it,
    ):
        story.until(lambda: stages(story) == {"copying"}, during=it)
        yield it
        print(log(story))


def test_a_missing_directory_is_noticed(story, night):
    assert f"{BACKUPS} does not exist" in run(story, "plan")
    assert f"{BACKUPS} does not exist" in run(story, "status silent=20", status=1)
    night.until_told("backup_failed")


def test_a_raw_disk_is_converted_and_then_backed_up_incrementally(story, nas):
    guest = story.guest("web2")
    before = guest.status()
    with edited(story) as pillar:
        pillar["vms"][1]["disks"][0]["file"] = "disk0.qcow2"
    run(story, "deploy")
    assert not story.succeeds("ha-host2", "test -e /srv/vmstore/web2/disk0.raw")
    assert not guest.losses(before)
    run(story, "backup_vm web2")
    assert run(story, "backup_vm web1,web2").count(", incremental,") == 2


def test_backups_are_proven(story, nas):
    for vm, host in HOSTS.items():
        assert "the guest answered" in run(story, f"prove_backup {vm} node={host}")


@pytest.mark.disrupts(reverts=HOSTS)
def test_two_restores_outlive_their_commands_beside_a_maintenance(story, nas):
    before = {vm: story.guest(vm).status() for vm in HOSTS}
    run(story, "backup_vm web1,web2")
    after = {vm: story.guest(vm).status() for vm in HOSTS}
    maintenance = "maintenance {0} confirm={0}".format(empty_host(story))
    with nas.throttled(1.5):
        for vm in reversed(HOSTS):
            consent = (f"confirm={vm}", f"allow={{data_loss: [{vm}]}}")
            with background(story.start("kvmha.restore_vm", vm, *consent)) as it:
                story.until(lambda: stage(story.nodes[0], vm, "restore") == "restoring", it)  # noqa: B023
                story.lab.master.run("pkill -KILL -f '[s]alt-run'")
        assert run(story, "tasks").count("running") == 2
        run(story, maintenance)
    run(story, f"{maintenance} end=True")
    story.until(lambda: stages(story, "restore") <= {"done", "failed"})
    assert stages(story, "restore") == {"done"}, run(story, "tasks")
    for vm in HOSTS:
        found = story.guest(vm).wait(after=before[vm]).found
        assert before[vm].acknowledged <= found <= after[vm].acknowledged + 1
        assert not story.guest(vm).losses(before[vm])
    assert "has succeeded already" in run(story, "restore_vm web1 test=True")


@pytest.mark.disrupts(vms=["vol1"], reverts=["vol1"])
def test_a_host_gives_up_lvm_while_it_restores_a_volume(story, nas):
    """A ban of lvmlockd is a standby that leaves the filesystem, and so does not kill the job."""
    first, volume = story.nodes[0], "/dev/vg/vol1"
    digest = f"dd if={volume} bs=1M skip=1 iflag=direct | sha256sum"  # the guest writes before that
    restore = ("restore_vm", "vol1", "confirm=vol1", "allow='{data_loss: [vol1]}'")

    def holders():
        return [node for node in story.nodes if story.succeeds(node.name, f"test -b {volume}")]

    def set_role(role):
        first.run(f"{_ROLE} {role} -r lv-vg-vol1")
        story.until(lambda: bool(holders()) == (role == "Started"))

    def write():
        fill = f"dd if=/dev/urandom of={volume} bs=1M seek=1 count=8 oflag=direct"
        return holders()[0].run(f"{fill} && {digest}").stdout

    saved = write()
    first.run(f"{_ROLE} Started -r vm-vol1; crm_resource --wait")  # or the volume is not read
    story.until(lambda: "Started" in first.run("crm_mon -1r | grep vm-vol1").stdout.split())
    run(story, "backup_vm vol1")
    first.run(f"{_ROLE} Stopped -r vm-vol1; crm_resource --wait")
    write()
    words = shlex.split(f"kvmha.{' '.join(restore)}")
    for role in ("Started", "Stopped"):
        set_role(role)
        with nas.throttled(4), background(story.start(*words)) as it:
            story.until(lambda: stage(first, "vol1", "restore") == "verifying", it)
            story.until(lambda: stage(first, "vol1", "restore") == "restoring", it)
            with nas.silent():
                (host,) = holders()
                host.run(f"crm_resource --ban -r lvmlockd-clone -N {host.name}")
                story.until(lambda host=host: not story.succeeds(host.name, "pgrep -x lvmlockd"))
            assert it.wait(PATIENCE) == 1
        print(log(story))
        first.run("crm_resource --clear -r lvmlockd-clone; crm_resource --wait")
    run(story, " ".join(restore))
    set_role("Started")
    first.run("crm_resource -r lv-vg-vol1 --meta -d target-role")
    assert holders()[0].run(digest).stdout == saved


def test_a_nas_that_fills_up(story, nas, night):
    with copying(story, nas) as backup, nas.full():
        assert backup.wait(PATIENCE) == 1 and stages(story) == {"failed"}
        guests_write(story)
        assert "are free" in run(story, "backup_vm web1 full=True test=True", status=1)
        night.until_told("backup_failed")
    run(story, "backup_vm web1,web2")


def test_a_nas_that_reboots(story, nas):
    """Whether a copy goes on is up to the protocol; a backup that is listed must be whole."""
    with copying(story, nas) as backup:
        story.lab.off(NAS)
        guests_write(story)
        story.lab.on(NAS)
        backup.wait(PATIENCE)
    assert "damaged" not in run(story, "vm_backups")
    run(story, "backup_vm web1,web2")


def test_a_nas_that_hangs(story, nas, night):
    with copying(story, nas) as backup, nas.silent():
        began = time.monotonic()
        run(story, "vm_backups", status=1)
        guests_write(story)
        assert backup.wait(PATIENCE) == 1 and stages(story) == {"failed"}
        print(f"# both backups had failed after {time.monotonic() - began:.0f} s")
        night.until_told("backup_failed")
        # The host must be able to unmount, although the backup's process may still be there.
        print(story.everywhere("ps -eo stat,wchan:30,comm | grep ^D"))
        host = story.lab.node(story.host_of("web1"))
        host.run("crm_standby --update on")
        story.until(lambda: not story.succeeds(host.name, "grep /srv/vmstore /proc/mounts"))
        host.run("crm_standby --delete")
        guests_write(story)
    began = time.monotonic()
    story.until(lambda: stages(story) == {"done"})
    print(f"# both VMs had a new backup {time.monotonic() - began:.0f} s after the NAS's return")


def test_a_backup_gives_way_to_a_move_and_another_is_cancelled(story, nas):
    with copying(story, nas) as backup, nas.silent():
        run(story, "cancel web2")
        run(story, f"move_vm web1 to={empty_host(story)}")
        assert backup.wait(PATIENCE) == 1
    assert stages(story) == {"cancelled"}
    assert "kvmha.cancel" in task(story.lab.node(_SMB_HOST), "web2", "backup")["outcome"]
