"""Disks for tests: sparse files, loop devices over them, and what others put on disks."""

from __future__ import annotations

import hashlib
import re
import shutil
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import pytest
import yaml

from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner

MIB = 1024 * 1024


def needs(*programs: str) -> None:
    """Fail, rather than skip, when a program that the tests are about is missing."""
    missing = [name for name in programs if not shutil.which(name, path="/usr/sbin:/usr/bin:/sbin")]
    if missing:
        pytest.fail(f"install {', '.join(missing)} to run these tests")


def sparse(path: Path, size: int = 64 * MIB) -> str:
    with path.open("wb") as stream:
        stream.truncate(size)
    return str(path)


@contextmanager
def loop(path: str) -> Iterator[str]:
    """Attach ``path`` to a loop device; return a name for it that lasts. Needs root."""
    device = run("losetup", "--find", "--show", path).strip()
    name = Path(f"{path}.by-{Path(device).name}")
    try:
        name.symlink_to(device)
        yield str(name)
    finally:
        name.unlink(missing_ok=True)
        run("losetup", "--detach", device)


@contextmanager
def mounted(device: str, point: Path, *options: str, lazy: bool = False) -> Iterator[None]:
    """Mount the ext4 on ``device`` at the new folder ``point`` for as long as a block."""
    point.mkdir()
    run("mount", "-t", "ext4", *options, device, str(point))
    try:
        yield
    finally:
        unmount(point, lazy=lazy)


def unmount(point: Path, *, lazy: bool = False) -> None:
    """Unmount and remove ``point``: that ends its copies in the mount namespaces of other tests."""
    run("umount", *(["--lazy"] if lazy else []), str(point))
    point.rmdir()


def run(*argv: str, answer: str = "") -> str:
    done = subprocess.run(argv, check=False, capture_output=True, text=True, input=answer)
    assert done.returncode == 0, f"{argv}: {done.stdout}{done.stderr}"
    return done.stdout


def write(path: str, offset: int, data: bytes) -> None:
    with Path(path).open("r+b") as stream:
        stream.seek(offset)
        stream.write(data)


def digest(path: str) -> str:
    """Return a name for the content of a disk, which may be too large to be kept."""
    content = hashlib.sha256()
    with Path(path).open("rb") as stream:
        while block := stream.read(1 << 20):
            content.update(block)
    return content.hexdigest()


def read(path: str) -> bytes:
    return Path(path).read_bytes()


def ext4(path: str) -> None:
    run("mkfs.ext4", "-q", "-F", "-L", "mine", path)


def swap(path: str) -> None:
    run("mkswap", "-L", "mine", path)


def mbr(path: str, *parts: tuple[int, int], at: int = 0) -> None:
    """Write a table of Linux partitions, which begin and have a size in MiB; one of 2 MiB."""
    for index, part in enumerate(parts or [(1, 2)]):
        numbers = b"".join((2048 * number).to_bytes(4, "little") for number in part)
        write(path, at + 446 + 16 * index, bytes([0, 0, 2, 0, 0x83, 0, 0, 0]) + numbers)
    write(path, at + 510, b"\x55\xaa")


def only(device: str) -> list[str]:
    """Return the options with which LVM does not open the disks of tests that run meanwhile."""
    return ["--devices", device]


def lvm(path: str) -> None:
    with loop(path) as device:
        name = str(Path(device).resolve())
        run("pvcreate", *only(name), "-qq", "-y", name)


def classic_ocfs2(path: str) -> None:
    run("mkfs.ocfs2", "-q", "-L", "mine", "--cluster-stack=o2cb", "--cluster-name=old", path)


def check_ocfs2(path: str) -> None:
    """Let fsck.ocfs2 look at every part of a volume; it asks once, as no cluster runs."""
    output = run("fsck.ocfs2", "-n", "-f", "-F", path, answer="y\n")
    assert "All passes succeeded" in output, output


def text_in_the_head(path: str) -> None:
    write(path, 700 * 1024, b"somebody's bytes")


def text_in_the_tail(path: str) -> None:
    write(path, Path(path).stat().st_size - 10, b"bytes")


class DyingMkfs(Runner):
    """Kills what it follows before its n-th system call ``call``."""

    def __init__(self, when: int, call: str = "pwrite64") -> None:
        super().__init__()
        self.when, self.call = when, call

    def follow(self, argv: Sequence[str], *_: object, **__: object) -> None:
        inject = f"inject={self.call}:signal=KILL:when={self.when}"
        traced = ["strace", "-f", "-o", "/dev/null", "-e", f"trace={self.call}", "-e", inject]
        done = subprocess.run([*traced, *argv], check=False, capture_output=True, text=True)
        assert done.returncode, f"{argv} was not killed"
        raise CommandFailed(argv, done.returncode, "killed")


FOREIGN = {
    ext4: "ext4 'mine'",
    swap: "swap 'mine'",
    mbr: "dos",
    lvm: "LVM2_member",
    classic_ocfs2: "ocfs2 'mine'",
    text_in_the_head: "unknown data",
    text_in_the_tail: "unknown data",
}


def consent(refusal: object) -> list[str]:
    """Return the entries of ``consent.overwrite`` that a refusal tells to write."""
    (line,) = re.findall(r"consent: \{overwrite: \[.*?\]\}", str(refusal))
    return yaml.safe_load(line)["consent"]["overwrite"]


def name(value: object) -> str:
    """Return what a parameter is called in the list of tests."""
    return getattr(value, "__name__", str(value))
