"""kvmha's Filesystem agent on a real mount, around this machine's stock agent and Debian 13's."""

from __future__ import annotations

import pytest

from kvmha.core.runner import Runner
from kvmha.stack.resources.agent_install import install
from lab import chroot
from tests.support.real import mounts
from tests.support.real.mounts import DISK, MOUNT, RENAME, VANISH

REMOVED = "mount -t tmpfs none /sys/dev/block"  # stands in for the kernel's removal of the disk


@pytest.fixture(params=["own", "trixie"])
def host(request, tmp_path):
    """Yield a function that runs shell on a host; there, ``agent`` prints each action's status."""
    install(tmp_path / "agents")
    usr = "/usr" if request.param == "own" else chroot.pacemaker_usr(request.param)
    with mounts.disk(tmp_path / "disk.img") as device:
        begin = f"""
            set -e
            mount -t tmpfs none /run; mount -t tmpfs none /dev/shm; mount --bind {usr} /usr
            {mounts.attach(device)}
            export PATH="{mounts.search_path(tmp_path)}" OCF_ROOT=/usr/lib/ocf
            export OCF_RESKEY_device={DISK} OCF_RESKEY_directory={MOUNT} OCF_RESKEY_fstype=ext4
            export OCF_RESKEY_CRM_meta_interval=20000 OCF_RESOURCE_INSTANCE=fs-vmstore
            agent() {{
                for action; do
                    timeout -s KILL 30 {tmp_path}/agents/Filesystem $action >&2 && echo 0 || echo $?
                done
            }}
            state() {{ grep -q ^/dev/shm/ /proc/mounts && echo mounted || echo unmounted; }}
        """
        alone = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        yield lambda script: " ".join(
            Runner().run([*alone, "sh", "-c", begin + script]).stdout.split()
        )


@pytest.mark.parametrize("fault", [RENAME, f"{VANISH}; {REMOVED}"], ids=["renamed", "vanished"])
def test_a_mount_outlasts_its_disks_name_and_is_unmounted_with_its_bind_mounts(host, fault):
    before = f"agent monitor start; mkdir '/run/a b'; mount --bind {MOUNT} '/run/a b'"
    after = "agent monitor start stop monitor stop; state"
    assert host(f"{before}; {fault}; {after}") == "7 0 0 0 0 7 0 unmounted"


def test_a_disk_that_is_back_as_a_new_device_fails_on_this_host_only(host):
    assert host(f"agent start; {REMOVED}; {RENAME}; agent monitor stop; state") == "0 1 0 unmounted"


@pytest.mark.slow
def test_a_stop_kills_a_task_without_fuser_which_a_dead_nas_blocks(host):
    standin = 'mount --bind /usr/bin/false "$(command -v fuser)"'
    task = f"exec 3>{MOUNT}/.db1.lock; sleep 100 >/dev/null 2>&1 & exec 3>&-"
    assert host(f"agent start; {standin}; {task}; agent stop; state") == "0 0 unmounted"


@pytest.mark.parametrize(
    ("fstype", "own", "expected"),
    [
        ("ocfs2", "", "sync,barrier=1"),
        ("ocfs2", "noatime,async", "sync,barrier=1,noatime,async"),
        ("gfs2", "noatime", "noatime"),
    ],
)
def test_ocfs2_is_mounted_so_that_it_keeps_flushed_writes(host, fstype, own, expected):
    standin = (
        "printf '#!/bin/sh\\necho $OCF_RESKEY_options > /run/options; exit 1' > /dev/shm/stock;"
        " chmod +x /dev/shm/stock;"
        " mount --bind /dev/shm/stock $OCF_ROOT/resource.d/heartbeat/Filesystem"
    )
    resource = f"export OCF_RESKEY_fstype={fstype} OCF_RESKEY_options={own}"
    assert host(f"{standin}; {resource}; agent start; cat /run/options") == f"1 {expected}"


def test_a_stop_that_leaves_the_mount_fails(host):
    standin = "mount --bind /usr/bin/true $OCF_ROOT/resource.d/heartbeat/Filesystem"
    assert host(f"agent start; {standin}; agent stop; state") == "0 1 mounted"


def test_another_filesystem_on_the_mount_point_is_neither_used_nor_unmounted(host):
    other = f"mkdir {MOUNT}; mount -t tmpfs /dev/shm/other {MOUNT}"
    assert host(f"{other}; agent monitor start stop; state") == "7 1 0 mounted"


def test_the_monitor_does_not_wait_for_a_filesystem_that_hangs(host):
    """FUSE without a server stands in for a cluster filesystem that waits for a lock."""
    options = "fd=3,rootmode=40000,user_id=0,group_id=0"
    hang = f"mkdir {MOUNT}; exec 3<> /dev/fuse; mount -i -t fuse -o {options} {DISK} {MOUNT}"
    proof = f"timeout -s KILL 0.2 stat {MOUNT} || echo $?"
    assert host(f"{hang}; {proof}; OCF_RESKEY_fstype=fuse; agent monitor") == "137 0"


def test_deeper_checks_work_after_a_rename(host):
    levels = "for level in 10 20 99; do export OCF_CHECK_LEVEL=$level; agent monitor; done"
    assert host(f"agent start; {RENAME}; {levels}") == "0 0 0 1"
