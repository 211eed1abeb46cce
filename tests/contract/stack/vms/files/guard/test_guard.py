"""The real qemu-img and qemu-nbd, on images whose headers name a marker file.

PYTEST_DONT_REWRITE: the difference between two disks would take pytest minutes.
"""

from __future__ import annotations

import ctypes
import os
import re
import select
import socket
from functools import partial

import pytest

from kvmha.core.errors import CommandFailed, KvmhaError, Refused, UnsafePath
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.stack.vm_backup.transfer import nbd
from kvmha.stack.vms.actions.install.install import _first_mib
from kvmha.stack.vms.files import layers
from kvmha.stack.vms.files.guard import chains, guard, sandbox
from tests.support.backup_site import run

IN_OPEN, NOBODY = 0x20, 65534
CONTENT = b"marker, " * (MIB // 8)


class Marker:
    """A file that stands for one of the host's. The kernel reports each time that it is opened."""

    def __init__(self, path):
        self.path, libc = path, ctypes.CDLL(None)
        path.write_bytes(CONTENT)
        self.events = libc.inotify_init1(os.O_CLOEXEC)
        assert libc.inotify_add_watch(self.events, bytes(path), IN_OPEN) > 0

    def was_opened(self):
        """Since the last call."""
        return bool(select.select([self.events], [], [], 0)[0] and os.read(self.events, MIB))


@pytest.fixture
def marker(tmp_path):
    yield (made := Marker(tmp_path / "marker"))
    os.close(made.events)


@pytest.fixture
def disk(tmp_path):
    (tmp_path / "vm").mkdir()
    return qcow2(tmp_path / "vm/disk")


def qcow2(path, *options):
    run("qemu-img", "create", "-f", "qcow2", *options, path, "1M")
    return path


def with_backing(path, name, format="raw"):
    return qcow2(path, "-u", "-F", format, "-b", name)


def with_data_file(path, name):
    qcow2(path, "-o", f"data_file={path}.data,data_file_raw=on,preallocation=metadata")
    run("qemu-img", "amend", "-o", f"data_file={name}", path)


def with_extent(path, name):
    head = (
        '# Disk DescriptorFile\nversion=1\nCID=1\nparentCID=ffffffff\ncreateType="monolithicFlat"'
    )
    path.write_text(f'{head}\nRW 2048 FLAT "{name}" 0\n')


def content(image):
    with nbd.served(Runner(), image, "--read-only") as export, nbd.connected(export) as client:
        return b"".join(client.read([(0, client.size)]))


@pytest.mark.parametrize(
    ("change", "format"),
    [(with_backing, "qcow2"), (with_data_file, "qcow2"), (with_extent, "vmdk")],
)
def test_a_header_that_changes_after_its_check_opens_nothing(disk, marker, change, format):
    run("qemu-img", "create", "-f", format, disk, "1M")
    image, copy = chains.image(str(disk), format), disk.with_name("copy")
    change(disk, marker.path)
    run("qemu-img", "convert", "-f", format, disk, copy)
    assert copy.read_bytes() == CONTENT and marker.was_opened(), "without the guard"
    uses = [
        lambda: guard.run(Runner(), "convert", "-f", format, disk, copy),
        lambda: guard.follow(Runner(), ["convert", "-f", format, disk, copy], print),
    ]
    if change is with_backing:
        assert content(image) == bytes(MIB)
    else:
        uses.append(lambda: content(image))
    for use in uses:
        with pytest.raises(KvmhaError, match=f"{marker.path}': No such file") as error:
            use()
        assert str(disk) in str(error.value) and "/dev/fd" not in str(error.value)
    assert not marker.was_opened()


def test_a_header_reaches_no_server(disk):
    with socket.create_server(("127.0.0.1", 0)) as server:
        with_backing(disk, f"nbd://127.0.0.1:{server.getsockname()[1]}/x")
        with pytest.raises(CommandFailed, match="Could not open backing file"):
            guard.run(Runner(), "map", "-f", "qcow2", disk)
        assert not select.select([server], [], [], 0)[0]


def test_a_sandbox_keeps_no_filesystem_mounted_and_has_one_capability():
    seen = {}

    def look(text):
        if text:
            seen.update({it: run("cat", f"/proc/{int(text)}/{it}") for it in ("mounts", "status")})
            raise StopIteration

    argv, prepare = ["sh", "-c", "echo $$; exec sleep 60"], partial(sandbox.enter, ())
    with pytest.raises(StopIteration):
        Runner().follow(argv, look, timeout=60, prepare=prepare)
    writable = set(re.findall(r"(?m)^\S+ (\S+) \S+ rw", seen["mounts"]))
    assert writable - {"/proc/thread-self/attr"} == {"/dev/fd", "/dev/null", "/dev/urandom"}
    assert "CapEff:\t0000000000000002" in seen["status"]


def test_without_a_sandbox_nothing_is_started(disk, monkeypatch):
    monkeypatch.setattr(sandbox, "_ROOT", disk.with_name("missing"))
    with pytest.raises(CommandFailed, match="cannot create its mount and network namespaces"):
        guard.info(Runner(), guard.image(disk, "qcow2"))


def test_a_link_that_replaces_a_checked_file_is_not_followed(disk, marker):
    image = chains.image(str(disk), "raw")
    disk.unlink()
    disk.symlink_to(marker.path)
    os.lchown(disk, NOBODY, NOBODY)
    with pytest.raises(UnsafePath, match="symbolic link"):
        guard.info(Runner(), image)
    assert not marker.was_opened()


@pytest.mark.parametrize("name", ["{}", "../marker", "link", "file:{}", "disk"])
def test_a_chain_stays_in_its_places(disk, marker, name):
    disk.with_name("link").symlink_to(marker.path)
    with_backing(disk.with_name("new"), name.format(marker.path), "qcow2").rename(disk)
    with pytest.raises(Refused, match=r"outside the storage for VMs|and so to itself"):
        chains.image(str(disk), "qcow2", [str(disk.parent), ""])
    assert not marker.was_opened()


@pytest.mark.parametrize("change", [with_backing, with_data_file])
def test_the_hint_of_a_refusal_makes_an_image_that_is_accepted(disk, marker, change):
    change(disk, marker.path)
    with pytest.raises(Refused) as error:
        chains.image(str(disk), "qcow2")
    run(*error.value.hint.partition(": ")[2].replace("NEW", f"{disk}.new").split())
    assert content(chains.image(f"{disk}.new", "qcow2")) == CONTENT


def test_an_overlay_stands_only_on_its_own_disk(disk, marker):
    for name in (marker.path, qcow2(disk.with_name("other")), f"{disk}.kvmha-2.qcow2"):
        top = with_backing(f"{disk}.kvmha-1.qcow2", name)
        with pytest.raises(Refused, match="no earlier file of its disk"):
            layers.chain(Runner(), top)
    assert not marker.was_opened()


def test_a_merge_writes_to_no_file_that_a_late_header_names(disk, marker, monkeypatch):
    top = with_backing(f"{disk}.kvmha-1.qcow2", disk.name, "qcow2")
    run("qemu-io", "-c", "write 0 64k", top)
    monkeypatch.setattr(layers, "drop_bitmaps", lambda *_: with_data_file(disk, marker.path))
    with pytest.raises(CommandFailed, match="No such file"):
        layers.merge(Runner(), layers.chain(Runner(), top), 0, print, ())
    assert not marker.was_opened()


def test_a_linked_clone_keeps_its_data_through_snapshots(disk, marker):
    """The base's clusters are larger than the overlay's, so the merge needs the template."""
    runner, places = Runner(), [str(marker.path.parent)]
    template = qcow2(marker.path.with_name("a, b"), "-o", "compat=0.10", "-Fraw", "-bmarker")
    qcow2(disk, "-o", "cluster_size=512k", "-F", "qcow2", "-b", f"../{template.name}")
    run("qemu-img", "bitmap", "--add", disk, "old")
    os.chown(disk, NOBODY, NOBODY)
    disk.chmod(0o600)
    top = str(disk)
    for number in (1, 2):
        below, top = layers.chain(runner, top)[0], f"{disk}.kvmha-{number}.qcow2"
        layers.create(runner, top, below)
        run("qemu-io", "-c", f"write -P {number} {number - 1}k 1k", top)
    expected = b"\1" * 1024 + b"\2" * 1024 + CONTENT[2048:]
    assert [it.bitmaps for it in layers.chain(runner, top)] == [(), (), ("old",)]
    assert guard.info(runner, chains.image(top, "qcow2", places))["virtual-size"] == MIB
    for index in (1, 0):
        assert content(chains.image(top, "qcow2", places)) == expected
        layers.merge(runner, layers.chain(runner, top), index, print, places)
    run("qemu-img", "convert", disk, copy := disk.with_name("copy"))
    assert copy.read_bytes() == expected and marker.path.read_bytes() == CONTENT


@pytest.mark.parametrize("format", ["raw", "qcow2", "vmdk", "vdi"])
def test_a_backing_file_may_have_any_format_and_an_old_header_names_none(disk, marker, format):
    run("qemu-img", "convert", "-f", "raw", "-O", format, marker.path, disk.with_name("template"))
    with_backing(disk, "template", format)
    assert content(chains.image(str(disk), "qcow2")) == CONTENT
    disk.write_bytes(disk.read_bytes().replace(bytes.fromhex("e2792aca"), b"none"))
    assert content(chains.image(str(disk), "qcow2")) == CONTENT


def test_an_installed_disk_is_read_without_what_its_header_names(disk, marker):
    with_backing(disk, marker.path)
    run("qemu-io", "-c", "write -P 1 0 64k", disk)
    assert _first_mib(Runner(), str(disk), "qcow2") == (b"\1" * 65536).ljust(MIB, b"\0")
