"""What root writes survives a power loss, and never lands where another user wants it."""

from __future__ import annotations

import os
import re
import stat
import subprocess
import sys
from pathlib import Path

import pytest

from kvmha.core import files
from kvmha.core.errors import UnsafePath
from kvmha.core.runner import Runner
from kvmha.stack.vms.libvirt import openssh

NOBODY = 65534
WRITE = "import sys; from kvmha.core import files; files.write(sys.argv[1], 'x', mode=0o640)"
CALLS = "openat,fchmod,fchmodat,chmod,fchown,fchownat,chown,write,fsync,rename,renameat,renameat2"
STRACE = ["strace", "-f", "-y", "-e", f"trace={CALLS}"]


def traced(target: Path, trace: Path) -> list[tuple[str, str]]:
    """Return the calls, with their arguments, that concern the folder of ``target``."""
    subprocess.run(
        [*STRACE, "-o", trace, sys.executable, "-B", "-c", WRITE, target],
        env={"PYTHONPATH": "_utils"},
        check=True,
    )
    calls = re.findall(r"(\w+)\((.*)\)\s+= \d", trace.read_text())
    return [(call, arguments) for call, arguments in calls if str(target.parent) in arguments]


def test_written_file_and_its_name_are_on_the_disk_before_write_returns(tmp_path):
    target = tmp_path / "in" / "kvmha.conf"
    target.parent.mkdir()
    traced_calls = traced(target, tmp_path / "trace")
    calls = [(call, arguments) for call, arguments in traced_calls if call != "openat"]
    # Mode before content, and nothing but the rename by a name.
    order = ["fchmod", "write", "fsync", "renameat", "fsync"]
    assert [call.removesuffix("2") for call, _ in calls] == order
    assert f"<{target.parent}/.kvmha.conf." in calls[2][1]
    assert f"<{target.parent}>" in calls[4][1], "the folder's entry may be lost"
    made = next(arguments for _, arguments in traced_calls if "O_CREAT" in arguments)
    assert "O_EXCL" in made
    assert "0600" in made
    assert target.read_text() == "x"
    assert stat.S_IMODE(target.stat().st_mode) == 0o640


@pytest.mark.parametrize("mode", [None, 0o600])
def test_file_keeps_its_selinux_label(tmp_path, mode):
    path, label = tmp_path / "qemu.conf", b"system_u:object_r:virt_etc_t:s0\0"
    path.touch()
    os.setxattr(path, "security.selinux", label)
    files.write(path, "text", mode=mode)
    assert path.read_text() == "text"
    assert os.getxattr(path, "security.selinux") == label


@pytest.fixture
def foreign(tmp_path):
    """Return a folder that belongs to another user."""
    if os.geteuid():
        pytest.skip("only root can make a folder of another user")
    folder = tmp_path / "foreign"
    folder.mkdir()
    os.chown(folder, NOBODY, NOBODY)
    return folder


def link(path: Path, target: Path, owner: int) -> None:
    path.symlink_to(target)
    os.chown(path, owner, owner, follow_symlinks=False)


def test_link_of_another_user_is_not_followed(foreign, tmp_path):
    aim = tmp_path / "aim"
    aim.mkdir()
    link(foreign / "sub", aim, NOBODY)
    link(foreign / "moved", aim, 0)  # root's own, but its folder's owner may have moved it here
    for name in ("sub", "moved"):
        with pytest.raises(UnsafePath, match="symbolic link owned by another user"):
            files.write(foreign / name / "x", "text", mode=0o600)
        with pytest.raises(UnsafePath):
            files.remove(foreign / name / "x")
        with pytest.raises(UnsafePath):
            files.make_folder(foreign / name / "x")
    assert not list(aim.iterdir())


@pytest.fixture
def private(tmp_path):
    """Return a file that root alone may read."""
    path = tmp_path / "private"
    path.write_text("secret")
    path.chmod(0o600)
    return path


def test_nobody_has_another_file_read_in_the_place_of_his(foreign, private):
    link(foreign / "link", private, NOBODY)
    link(foreign / "moved", private, 0)
    link(foreign / "folder", private.parent, NOBODY)
    os.link(private, foreign / "second-name")
    os.mkfifo(foreign / "fifo")
    for name in ("link", "moved", "folder/private", "second-name", "fifo"):
        with pytest.raises(UnsafePath):
            files.read(foreign / name)
        with pytest.raises(UnsafePath):
            files.copy(foreign / name, private.parent / "copy", mode=0o644)
        with pytest.raises(UnsafePath):
            files.is_readable_by_others(foreign / name)
    assert not (private.parent / "copy").exists()
    (foreign / "his").write_text("his own")
    os.chown(foreign / "his", NOBODY, NOBODY)
    assert files.read(foreign / "his") == "his own"


def test_the_cib_is_read_while_pacemaker_archives_it_by_a_hard_link(foreign):
    cib = foreign / "cib.xml"
    cib.write_text("<cib/>")
    os.chown(cib, NOBODY, NOBODY)
    os.link(cib, foreign / "cib-1.raw")
    assert files.read(cib) == "<cib/>"
    foreign.chmod(0o777)  # now a third user may have linked it
    with pytest.raises(UnsafePath):
        files.read(cib)


def test_user_for_migrations_gets_no_copy_of_a_file_of_root(foreign, private):
    (foreign / ".ssh").mkdir()
    os.chown(foreign / ".ssh", NOBODY, NOBODY)
    link(foreign / ".ssh/authorized_keys", private, NOBODY)
    with pytest.raises(UnsafePath, match="authorized_keys"):
        openssh.Ssh(Runner(), home=str(foreign)).observe()


def test_links_of_root_are_read_as_the_kernel_reads_them(tmp_path):
    (tmp_path / "real/below").mkdir(parents=True)
    (tmp_path / "real/file").write_text("text")
    (tmp_path / "name").symlink_to("real/below")
    (tmp_path / "real/below/up").symlink_to("../file")
    (tmp_path / "loop").symlink_to("loop")
    assert files.read(tmp_path / "name/up") == "text"
    assert files.read("/proc/self/comm")
    assert files.read(tmp_path / "name/none") is None
    with pytest.raises(OSError, match="loop"):
        files.read(tmp_path / "loop")


def test_link_of_root_is_followed(tmp_path):
    (tmp_path / "real").mkdir()
    (tmp_path / "name").symlink_to("real")
    files.write(tmp_path / "name" / "x", "text")
    assert (tmp_path / "real/x").read_text() == "text"


def test_link_in_the_place_of_the_file_is_replaced(foreign, tmp_path):
    victim = tmp_path / "victim"
    victim.write_text("secret")
    victim.chmod(0o600)
    link(foreign / "x", victim, NOBODY)
    files.write(foreign / "x", "text", mode=0o644)
    assert (victim.read_text(), stat.S_IMODE(victim.stat().st_mode)) == ("secret", 0o600)
    assert not (foreign / "x").is_symlink()


def test_file_that_was_there_gives_its_owner_no_right_to_what_follows(foreign):
    path = foreign / "x"
    path.write_text("old")
    os.chown(path, NOBODY, NOBODY)
    files.write(path, "secret", mode=0o600)
    assert (path.stat().st_uid, stat.S_IMODE(path.stat().st_mode)) == (os.geteuid(), 0o600)


def test_mode_and_owner_stay_where_none_is_said(foreign):
    path = foreign / "x"
    path.write_text("old")
    path.chmod(0o640)
    os.chown(path, NOBODY, NOBODY)
    files.write(path, "new")
    assert (path.stat().st_uid, stat.S_IMODE(path.stat().st_mode)) == (NOBODY, 0o640)


@pytest.mark.parametrize("how", ["append", "update"])
def test_only_plain_files_of_ours_are_opened_in_place(foreign, tmp_path, how):
    victim = tmp_path / "victim"
    victim.write_text("secret")
    link(foreign / "link", victim, NOBODY)
    os.link(victim, foreign / "second-name")
    os.mkfifo(foreign / "fifo")
    (foreign / "theirs").touch()
    os.chown(foreign / "theirs", NOBODY, NOBODY)
    for name in ("link", "second-name", "fifo", "theirs"):
        with pytest.raises(OSError):
            files.opened(foreign / name, how)
    assert victim.read_text() == "secret"


def test_nothing_is_left_of_a_write_that_failed(tmp_path):
    with pytest.raises(RuntimeError), files.replacing(tmp_path / "x") as stream:
        stream.write(b"half")
        raise RuntimeError
    assert not list(tmp_path.iterdir())


def test_folder_is_private(tmp_path):
    tmp_path.chmod(0o755)
    files.require_private(tmp_path)
    (tmp_path / "link").symlink_to(tmp_path)
    tmp_path.chmod(0o775)
    for path in (tmp_path, tmp_path / "link"):
        with pytest.raises(UnsafePath):
            files.require_private(path)
