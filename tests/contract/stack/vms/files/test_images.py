"""Disk images with the real qemu-img: whole or absent, never replaced."""

from __future__ import annotations

import bz2
import gzip
import json
import lzma
import os
import re
import stat
import subprocess
import tarfile
import time

import pytest

from kvmha.core.errors import CommandFailed, KvmhaError, UnsafePath
from kvmha.core.runner import Runner
from kvmha.stack.vms.domain.format_image import Image
from kvmha.stack.vms.files import images

MIB = 1024**2
OWNER = "ha-host1"


def qemu_img(*arguments) -> str:
    argv = ["qemu-img", *map(str, arguments)]
    return subprocess.run(argv, check=True, capture_output=True, text=True).stdout


def make(path, **options):
    options = {"format": "raw", "size": 4 * MIB, "owner": OWNER} | options
    return images.create(Runner(), path, **options)


def contents(path, format):
    """Return what a guest would read."""
    raw = path.with_name("as-raw")
    qemu_img("convert", "-f", format, "-O", "raw", path, raw)
    return raw.read_bytes()


@pytest.fixture(name="source")
def raw_source(tmp_path):
    source = tmp_path / "source.raw"
    source.write_bytes(b"boot" + bytes(MIB) + b"middle" + bytes(MIB - 10))
    return source


def test_an_empty_raw_disk_is_sparse_and_private(tmp_path):
    disk = tmp_path / "vm" / "disk0.raw"
    assert make(disk, size=64 * MIB)
    assert images.inspect(disk) == Image("raw", 64 * MIB)
    assert disk.stat().st_blocks == 0
    assert stat.S_IMODE(disk.stat().st_mode) == 0o600
    assert [path.name for path in disk.parent.iterdir()] == ["disk0.raw"]


def test_qemu_img_agrees_on_format_and_size_of_a_qcow2_disk(tmp_path):
    disk = tmp_path / "disk0.qcow2"
    assert make(disk, format="qcow2", size=20 * 1024 * MIB)
    info = json.loads(qemu_img("info", "--output=json", disk))
    assert (info["format"], info["virtual-size"]) == ("qcow2", 20 * 1024 * MIB)
    assert images.inspect(disk) == Image("qcow2", 20 * 1024 * MIB)
    assert stat.S_IMODE(disk.stat().st_mode) == 0o600


@pytest.mark.parametrize("have", ["raw", "qcow2"])
@pytest.mark.parametrize("want", ["raw", "qcow2"])
def test_a_disk_is_filled_from_its_source_and_grown_to_its_size(tmp_path, source, have, want):
    given = source
    if have == "qcow2":
        given = tmp_path / "source.qcow2"
        qemu_img("convert", "-f", "raw", "-O", "qcow2", source, given)
    disk = tmp_path / f"disk0.{want}"
    assert make(disk, format=want, source=str(given))
    assert images.inspect(disk) == Image(want, 4 * MIB)
    assert contents(disk, want) == source.read_bytes().ljust(4 * MIB, b"\x00")


def test_raw_from_raw_starts_no_program_and_keeps_holes(tmp_path, source):
    runner = Runner()
    disk = tmp_path / "disk0.raw"
    assert images.create(runner, disk, format="raw", size=64 * MIB, source=str(source), owner=OWNER)
    assert runner.started == 0
    assert disk.stat().st_blocks * 512 <= source.stat().st_size


def test_an_existing_disk_is_never_replaced(tmp_path, source):
    disk = tmp_path / "disk0.raw"
    disk.write_text("precious")
    assert not make(disk, source=str(source))
    assert disk.read_text() == "precious"
    assert sorted(path.name for path in tmp_path.iterdir()) == ["disk0.raw", "source.raw"]


def test_a_source_that_does_not_fit_is_refused_before_anything_is_written(tmp_path, source):
    disk = tmp_path / "disk0.raw"
    with pytest.raises(
        KvmhaError, match=r"needs 2MiB, but the disk has only 1MiB \(hint: increase"
    ):
        make(disk, size=MIB, source=str(source))
    assert [path.name for path in tmp_path.iterdir()] == ["source.raw"]


def test_a_missing_source_is_named(tmp_path):
    with pytest.raises(KvmhaError, match="source /nowhere does not exist on this node"):
        make(tmp_path / "disk0.raw", source="/nowhere")


def test_a_link_of_another_user_is_no_source(tmp_path, source):
    if os.geteuid():
        pytest.skip("only root can make a link of another user")
    link = tmp_path / "link.raw"
    link.symlink_to(source)
    assert make(tmp_path / "ours.raw", source=link)
    os.chown(link, 65534, 65534, follow_symlinks=False)
    with pytest.raises(UnsafePath, match="a symbolic link owned by another user"):
        make(tmp_path / "disk0.raw", source=link)
    assert not (tmp_path / "disk0.raw").exists()


class Exchanging(Runner):
    """Runs a program after somebody gave the name ``source`` to another file."""

    def __init__(self, source, other):
        super().__init__()
        self.source, self.other = source, other

    def follow(self, *arguments, **more):
        self.other.rename(self.source)
        super().follow(*arguments, **more)


@pytest.mark.parametrize("have", ["raw", "qcow2"])
def test_a_source_that_was_exchanged_is_not_read(tmp_path, source, have):
    """Whoever owns its folder can do that between the look at it and its use."""
    expected, given, other = source.read_bytes(), tmp_path / f"image.{have}", tmp_path / "other"
    qemu_img("convert", "-f", "raw", "-O", have, source, given)
    other.write_bytes(b"HOST-SECRET".ljust(MIB, b"."))
    disk, runner = tmp_path / "disk0.qcow2", Exchanging(given, other)
    assert images.create(runner, disk, format="qcow2", size=4 * MIB, source=str(given), owner=OWNER)
    assert given.read_bytes().startswith(b"HOST-SECRET")
    assert contents(disk, "qcow2") == expected.ljust(4 * MIB, b"\x00")


@pytest.mark.parametrize("mode", [0o644, 0o666])
def test_an_image_that_another_user_can_write_is_no_source(tmp_path, source, mode):
    if os.geteuid():
        pytest.skip("only root can give a file away")
    source.chmod(mode)
    os.chown(source, 65534 if mode == 0o644 else 0, 0)
    with pytest.raises(UnsafePath, match="is writable by another user"):
        make(tmp_path / "disk0.raw", source=str(source))
    with pytest.raises(UnsafePath, match="is writable by another user"):
        images.verify(source, "sha256:0")


def test_a_qemu_img_that_fails_leaves_nothing(tmp_path):
    broken = tmp_path / "broken.qcow2"
    Runner().run(["qemu-img", "create", "-f", "qcow2", str(broken), "1M"])
    broken.write_bytes(b"QFI\xfb" + (99).to_bytes(4, "big") + broken.read_bytes()[8:])
    disk = tmp_path / "disk0.raw"
    with pytest.raises(CommandFailed, match="qemu-img convert"):
        make(disk, source=str(broken))
    assert [path.name for path in tmp_path.iterdir()] == ["broken.qcow2"]


@pytest.mark.parametrize(
    ("refers", "arguments"),
    [
        ("a backing file", ["-b", "{secret}", "-F", "raw"]),
        ("a backing file", ["-u", "-b", "nbd://127.0.0.1:1/x", "-F", "raw"]),
        ("a backing file", ["-u", "-F", "raw", "-b", 'json:{{"driver":"raw"}}']),
        ("an external data file", ["-o", "data_file={data},data_file_raw=on"]),
    ],
)
def test_a_source_that_refers_to_other_files_is_refused(tmp_path, refers, arguments):
    secret, source, device = (tmp_path / name for name in ("secret", "evil.qcow2", "device"))
    secret.write_bytes(b"HOST-SECRET".ljust(MIB, b"."))
    arguments = [argument.format(secret=secret, data=tmp_path / "data") for argument in arguments]
    qemu_img("create", "-q", "-f", "qcow2", *arguments, source, MIB)
    here = {path.name for path in tmp_path.iterdir()}
    for fill in (
        lambda: make(tmp_path / "disk0.raw", source=str(source)),
        lambda: images.fill_device(Runner(), str(device), source, size=4 * MIB, end=4 * MIB),
    ):
        with pytest.raises(KvmhaError, match=f"refers to {refers}"):
            fill()
    assert {path.name for path in tmp_path.iterdir()} == here


@pytest.mark.parametrize(
    ("content", "words"),
    [
        (lzma.compress(b"disk"), "unpack it with unxz"),
        (lzma.compress(b"disk", lzma.FORMAT_ALONE), "unpack it with unlzma"),
        (gzip.compress(b"disk", mtime=0), "unpack it with gunzip"),
        (bz2.compress(b"disk"), "unpack it with bunzip2"),
        (tarfile.TarInfo("disk.raw").tobuf(), "unpack it with tar"),
        (b"\n<!DOCTYPE html><title>Sign in</title>", "is a web page"),
        (b"", "is empty"),
    ],
    ids=lambda it: it if isinstance(it, str) else "",
)
def test_a_source_that_is_no_disk_is_refused(tmp_path, content, words):
    (source := tmp_path / "source.img").write_bytes(content)
    with pytest.raises(KvmhaError, match=words):
        make(tmp_path / "disk0.raw", source=str(source))
    assert list(tmp_path.iterdir()) == [source]


@pytest.mark.parametrize(
    "head", [bytes(512), b"XFSB", b"LUKS\xba\xbe"], ids=["zeros", "xfs", "luks"]
)
def test_a_raw_disk_needs_no_partition_table(tmp_path, head):
    (source := tmp_path / "source.img").write_bytes(head.ljust(MIB, b"\1"))
    assert make(tmp_path / "disk0.raw", source=str(source))
    assert (tmp_path / "disk0.raw").read_bytes()[:MIB] == source.read_bytes()


def test_no_backing_file_is_opened_even_when_the_header_was_not_believed(tmp_path, monkeypatch):
    """The file can be exchanged between the look at it and its use."""
    secret, source = tmp_path / "secret", tmp_path / "evil.qcow2"
    secret.write_bytes(b"HOST-SECRET".ljust(MIB, b"."))
    qemu_img("create", "-q", "-f", "qcow2", "-b", secret, "-F", "raw", source, MIB)
    monkeypatch.setattr(images, "identify", lambda *_: Image("qcow2", MIB))
    assert make(tmp_path / "disk0.raw", source=str(source))
    assert b"HOST-SECRET" not in (tmp_path / "disk0.raw").read_bytes()


def test_images_of_other_formats_are_no_source(tmp_path):
    """Every format that this qemu-img writes is told apart, but for those that hold a raw disk."""
    listed = re.search(r"Supported (?:image )?formats:(.+?)\n\n", qemu_img("--help"), re.DOTALL)
    made = set()
    for name in sorted(
        set(listed[1].split()) - {"raw", "qcow2", "luks", "file", "host_device", "vvfat"}
    ):
        source = tmp_path / name
        argv = ["qemu-img", "create", "-q", "-f", name, source, str(MIB)]
        if subprocess.run(argv, capture_output=True, check=False).returncode or not source.exists():
            continue  # filters, and protocols of the network
        made.add(name)
        with pytest.raises(KvmhaError, match=f"is a {name} image, expected raw or qcow2"):
            make(tmp_path / "disk0.raw", source=str(source))
    assert made >= {"vmdk", "vhdx", "vpc", "vdi", "qcow"}


def test_a_raw_disk_of_a_guest_is_not_probed(tmp_path):
    disk = tmp_path / "disk0.raw"
    disk.write_bytes(b"QFI\xfb" + bytes(7) + b"\xff" * 100 + bytes(MIB - 111))
    assert images.inspect(disk, format="raw") == Image("raw", MIB)


def test_what_a_killed_run_left_is_found_and_what_others_work_on_is_not(tmp_path):
    mine = tmp_path / images.partial_name("disk0.raw", OWNER)
    theirs = tmp_path / images.partial_name("disk0.raw", "ha-host2")
    old = tmp_path / images.partial_name("disk1.raw", "ha-host3")
    write = tmp_path / ".web1.xml.abcd1234"
    for path in (mine, theirs, old, write, tmp_path / "disk0.raw", tmp_path / ".hidden"):
        path.touch()
    day = time.time() - 90_000
    for path in (old, write, tmp_path / ".hidden"):
        os.utime(path, (day, day))
    paths = images.leftovers(tmp_path, owner=OWNER, xml="web1.xml")
    assert paths == sorted(map(str, (mine, old, write)))


def test_a_half_made_disk_of_a_killed_run_does_not_stop_the_next(tmp_path):
    (tmp_path / images.partial_name("disk0.raw", OWNER)).write_text("half")
    assert make(tmp_path / "disk0.raw")
    assert (tmp_path / "disk0.raw").read_bytes() == bytes(4 * MIB)
    assert [path.name for path in tmp_path.iterdir()] == ["disk0.raw"]


def test_the_tail_of_a_log_is_its_size_and_last_whole_line(tmp_path):
    log = tmp_path / "serial.log"
    assert images.tail(log) == (0, "")
    log.write_text("0000000001 a\n0000000002 a\n00000")
    assert images.tail(log) == (31, "0000000002 a")
    log.write_text("x\n" * 5000)
    assert images.tail(log) == (10_000, "x")


def test_a_filesystem_that_fills_meanwhile_is_told_and_nothing_is_left(tmp_path, monkeypatch):
    monkeypatch.setattr(images.room, "_free_and_reserve", lambda _: (4 * MIB, 0))
    folder, source = tmp_path / "small", tmp_path / "random.raw"
    folder.mkdir()
    source.write_bytes(os.urandom(2 * MIB))
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1M", "none", folder], check=True)
    try:
        with pytest.raises(KvmhaError, match=r"disk0\.raw: No space left on device") as caught:
            make(folder / "disk0.raw", source=str(source))
        assert "df -h" in caught.value.hint
        assert not list(folder.iterdir())
    finally:
        subprocess.run(["umount", folder], check=True)
