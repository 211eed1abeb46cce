"""A full, a read-only and a frozen filesystem: each error leads to its cause, in time."""

from __future__ import annotations

import subprocess

import pytest

from kvmha.core import files
from kvmha.core.errors import CommandFailed, of_system
from kvmha.core.runner import Runner
from kvmha.host import system as host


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
