"""A full, a read-only and a frozen filesystem: each error leads to its cause, in time."""

from __future__ import annotations

import multiprocessing
import os
import subprocess

import pytest

from kvmha.core import files
from kvmha.core.errors import CommandFailed, TimedOut, of_system
from kvmha.core.runner import Runner
from kvmha.core.values import MILLISECOND
from kvmha.observing.readers import host as readers_host
from kvmha.stack.host import host, packages
from kvmha.stack.pillar import load
from kvmha.stack.vms.files.tasks import child
from kvmha.stack.vms.files.tasks.child import Hangs, in_child
from kvmha.stack.vms.files.tasks.lock import holder, vm_lock


@pytest.fixture
def disk(tmp_path):
    image, folder = tmp_path / "image", tmp_path / "mount"
    folder.mkdir()
    subprocess.run(["mke2fs", "-q", "-t", "ext4", image, "4M"], check=True)
    subprocess.run(["mount", "-o", "loop", image, folder], check=True)
    (folder / "conf").write_text("old")
    yield folder
    subprocess.run(["umount", "--lazy", folder], check=True)


@pytest.mark.parametrize(("option", "command"), [("rw", "df -h"), ("ro", "findmnt -T")])
def test_a_write_that_fails_names_the_file_and_leaves_it_whole(disk, option, command):
    subprocess.run(["mount", "-o", f"remount,{option}", disk], check=True)
    with pytest.raises(OSError, match="conf") as caught:
        files.write(disk / "conf", "x" * 5_000_000)
    error = of_system(caught.value)
    assert error.message.startswith(f"{disk}/conf: ") and f"{command} {disk}" in error.hint
    assert (disk / "conf").read_text() == "old" and not list(disk.glob(".*"))
    (warning,) = host.unwritable(str(disk), f"{disk}/lost+found")
    assert f"{command} {disk}" in warning


def test_a_program_that_cannot_be_killed_is_left_behind(disk):
    subprocess.run(["fsfreeze", "--freeze", disk], check=True)
    try:
        with pytest.raises(CommandFailed, match="blocked in the kernel"):
            Runner().run(["touch", f"{disk}/a"], timeout=2)
        with pytest.raises(CommandFailed, match="blocked in the kernel"):
            Runner().follow(["touch", f"{disk}/b"], print, timeout=2)
    finally:
        subprocess.run(["fsfreeze", "--unfreeze", disk], check=True)


@pytest.mark.filterwarnings("ignore:.*fork")
def test_forks_that_cannot_be_killed_hold_no_lock_and_do_not_pile_up(disk, tmp_path, monkeypatch):
    monkeypatch.setattr(child, "_LEFT_BEHIND", tmp_path / "left")
    monkeypatch.setattr(child, "_MOST_LEFT_BEHIND", 1)
    monkeypatch.setattr(child, "_DYING_SECONDS", 0.2)
    subprocess.run(["fsfreeze", "--freeze", disk], check=True)
    try:
        with vm_lock(f"{tmp_path}/db1", "a job"), pytest.raises(Hangs, match="for 1 s"):
            in_child(lambda _: (disk / "a").touch(), disk, 1)
        assert not holder(f"{tmp_path}/db1")
        with pytest.raises(Hangs, match="1 earlier process"):
            in_child(lambda _: 1, disk / "other")
        assert in_child(lambda _: 1, tmp_path) == 1
    finally:
        subprocess.run(["fsfreeze", "--unfreeze", disk], check=True)
    os.waitpid(int(next((tmp_path / "left").iterdir()).suffix[1:]), 0)
    assert in_child(lambda _: 1, disk) == 1


@pytest.mark.filterwarnings("ignore:.*fork")
def test_a_late_package_manager_is_reported_and_finishes_its_work(tmp_path):
    """A shell stands in for it: that too dies if it prints after its caller has gone."""
    script = f"cd {tmp_path}; until test -e late; do sleep .1; done; sleep .5; echo x; touch done"

    def job():
        try:
            packages.in_time(100 * MILLISECOND, lambda: Runner().run(["sh", "-c", script]))
        except TimedOut:
            (tmp_path / "late").touch()

    process = multiprocessing.get_context("fork").Process(target=job)  # as a minion starts a job
    process.start()
    process.join(120)
    assert (tmp_path / "done").exists()


def test_files_that_a_new_mount_would_hide_are_found(tmp_path, example, changed):
    spec = load(changed(example("lab"), {"storage.filesystems[0].mount": str(tmp_path)}))
    (tmp_path / "empty").mkdir()
    assert readers_host.facts(spec)["hidden"] == {}
    (tmp_path / "empty/old.qcow2").touch()
    assert readers_host.facts(spec)["hidden"] == {str(tmp_path): f"{tmp_path}/empty/old.qcow2"}


def test_a_mount_point_behind_a_symlink_is_found(disk, tmp_path, example, changed):
    (tmp_path / "link").symlink_to(disk)
    spec = load(changed(example("lab"), {"storage.filesystems[0].mount": f"{tmp_path}/link"}))
    facts = readers_host.facts(spec)
    assert (facts["linked"], facts["hidden"]) == ({f"{tmp_path}/link": str(disk)}, {})
