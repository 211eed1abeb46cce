"""The real programs that check and repair filesystems, on loop devices with real damage."""

from __future__ import annotations

import os
import re
import subprocess
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.model.storage import Filesystem, Storage
from kvmha.operations.storage.filesystem_check import fsck, on_node
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.storage.ocfs2 import ocfs2
from tests.support.real import disks

MKFS = {
    "ocfs2": "-q -M local -b 4K -J size=4M",  # a repair of a clustered one needs DLM
    "gfs2": "-q -O -p lock_dlm -t alpha:store -j 2 -J 8",
    "ext4": "-q",
    "xfs": "-q",
}


@pytest.fixture
def make(tmp_path, monkeypatch):
    monkeypatch.setattr(fsck, "LOGS", tmp_path / "log")
    monkeypatch.setattr(on_node, "_SECONDS", 1)
    with ExitStack() as stack:

        def made(kind):
            image = disks.sparse(tmp_path / "disk", (300 if kind == "xfs" else 64) * disks.MIB)
            device = stack.enter_context(disks.loop(image))
            disks.run(f"mkfs.{kind}", *MKFS[kind].split(), device)
            return Filesystem(name="store", type=kind, device=device, mount=f"{tmp_path}/mount")

        yield made


def damage(filesystem):
    """Give the root directory a wrong link count."""
    device = filesystem.device
    match filesystem.type:
        case "ext4":
            disks.run("debugfs", "-w", "-R", "sif / links_count 9", device)
        case "xfs":
            disks.run("xfs_db", "-x", "-c", "path /", "-c", "write core.nlinkv2 9", device)
        case "gfs2":
            disks.run("gfs2_edit", "-p", "root", "field", "di_nlink", "9", device)
        case "ocfs2":
            block = int(disks.run("debugfs.ocfs2", "-R", "stat /", device).split()[1])
            disks.write(device, block * 4096 + 0x2A, b"\x09")


def checksum(filesystem):
    return disks.run("cksum", filesystem.device)


def node_with(filesystem):
    return NodeContext(Runner(), SimpleNamespace(storage=Storage(filesystems=(filesystem,))), "a")


@pytest.mark.parametrize("kind", MKFS)
def test_a_check_finds_damage_and_writes_nothing_and_a_repair_removes_it(make, kind):
    filesystem, runner = make(kind), Runner()
    fsck.require_program(runner, filesystem)
    assert fsck.check(runner, filesystem).is_clean
    damage(filesystem)
    before = checksum(filesystem)
    found = fsck.check(runner, filesystem)
    assert not found.is_clean and " 9" in "".join(found.lines), found
    assert checksum(filesystem) == before
    assert fsck.repair(runner, filesystem).has_finished
    assert fsck.check(runner, filesystem).is_clean


@pytest.mark.parametrize("kind", MKFS)
def test_a_repair_that_cannot_open_the_disk_has_not_finished(make, kind):
    filesystem = make(kind)
    with ExitStack() as stack:
        stack.callback(os.close, os.open(filesystem.device, os.O_RDONLY | os.O_EXCL))
        outcome = fsck.repair(Runner(), filesystem)
    assert not outcome.has_finished and outcome.lines


@pytest.mark.parametrize("stack", ["pcmk", "o2cb"])
def test_the_repair_of_ocfs2_selects_the_stack_first(make, monkeypatch, stack):
    filesystem, has_begun = make("ocfs2"), []
    monkeypatch.setattr(on_node, "is_held", lambda *_: True)
    monkeypatch.setattr(
        ocfs2, "ready_kernel", lambda _: has_begun.append(fsck.log_of(filesystem).exists())
    )
    storage = Storage(filesystems=(filesystem,))
    storage = replace(storage, ocfs2=replace(storage.ocfs2, stack=stack))
    here = NodeContext(Runner(), SimpleNamespace(storage=storage), "a")
    assert on_node.run_fsck(here, "store", repair=True).has_finished
    assert has_begun == ([False] if stack == "pcmk" else [])


def test_a_gfs2_passes_if_an_unlinked_inode_is_its_only_finding(make):
    filesystem = make("gfs2")

    def edit(*words):
        return disks.run("gfs2_edit", "-p", *map(str, words), filesystem.device)

    group = re.findall(r"RG #\d+ located at: (\d+)", edit("rgs"))[-1]
    edit(16000, "blockalloc", 2)  # the inode, and a block of its data
    edit(16001, "blockalloc", 1)
    for name, more in {"rg_free": -2, "rg_dinodes": 1}.items():
        edit(group, "field", name, int(edit(group, "field", name)) + more)
    edit(group, "field", "rg_crc", 0)  # none
    outcome = fsck.check(Runner(), filesystem)
    assert (outcome.status, outcome.is_clean, outcome.has_unlinked) == (4, True, True), outcome
    damage(filesystem)
    assert not fsck.check(Runner(), filesystem).is_clean


@pytest.mark.parametrize("kind", MKFS)
def test_a_disk_without_a_superblock_does_not_pass(make, kind):
    filesystem = make(kind)
    disks.write(filesystem.device, 0, bytes(disks.MIB))
    assert not fsck.check(Runner(), filesystem).is_clean


def test_a_gfs2_whose_repair_was_killed_does_not_pass_until_the_next(make):
    filesystem, runner = make("gfs2"), Runner()
    kill = ["strace", "-o", "/dev/null", "-e", "inject=write:signal=KILL:when=3"]
    subprocess.run([*kill, "fsck.gfs2", "-y", filesystem.device], check=False)
    assert fsck.check(runner, filesystem).lines == ("a repair was interrupted",)
    fsck.repair(runner, filesystem)
    assert fsck.check(runner, filesystem).is_clean


def test_the_repair_of_an_xfs_that_has_shut_down_keeps_the_writes_in_its_log(make):
    filesystem, runner = make("xfs"), Runner()

    def mounted(script):
        script = f'mount "$0" /mnt; {script}; umount /mnt'
        return disks.run("unshare", "--mount", "sh", "-ec", script, filesystem.device)

    mounted("touch /mnt/late; xfs_io -x -c 'shutdown -f' /mnt")
    assert fsck.repair(runner, filesystem).status == 0
    assert fsck.check(runner, filesystem).is_clean
    assert mounted("ls /mnt") == "late\n"


def test_fsck_needs_the_ban_and_a_disk_that_is_neither_mounted_nor_open(
    make, monkeypatch, tmp_path
):
    filesystem = make("ext4")

    def is_refused(reason):
        with pytest.raises(KvmhaError, match=reason):
            on_node.run_fsck(node_with(filesystem), "store", repair=True)
        assert not fsck.log_of(filesystem).exists()

    monkeypatch.setattr(on_node, "is_held", lambda *_: False)
    is_refused("no longer banned")
    monkeypatch.setattr(on_node, "is_held", lambda *_: True)
    with disks.mounted(filesystem.device, tmp_path / "elsewhere"):
        is_refused("mounted at .*elsewhere")
    with (
        Path(filesystem.device).open("rb") as disk,
        subprocess.Popen(["cat"], stdin=subprocess.PIPE, pass_fds=[disk.fileno()]),
    ):
        is_refused("open in cat")
    assert on_node.run_fsck(node_with(filesystem), "store", repair=False).is_clean


def test_a_user_that_would_make_the_unmount_fail_is_an_obstacle(make):
    filesystem = make("ext4")
    here, mount = node_with(filesystem), Path(filesystem.mount)
    with disks.mounted(filesystem.device, mount):
        assert on_node.obstacles(here, "store", (), "a") == []
        with disks.loop(disks.sparse(mount / "image", disks.MIB)):
            assert "backing_file on a" in on_node.obstacles(here, "store", (), "a")[0]
