"""Real filesystems and physical volumes on loop devices that are enlarged.

OCFS2 and GFS2 cannot be mounted here: tests/long/test_storage_growth_live.py grows them.
"""

from __future__ import annotations

import os
import re
import shutil
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from threading import Event

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.operations.storage.storage_growth import on_node as node
from kvmha.stack.disks import blockdev, disk_io
from kvmha.stack.host import room
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.storage import format_gfs2, storage
from kvmha.stack.storage.growth import format as growth_format
from kvmha.stack.storage.growth import layers
from kvmha.stack.storage.local import local
from kvmha.stack.storage.lvm import lvm
from tests.contract.stack.storage.lvm.test_lvm import pair
from tests.support.real import disks
from tests.support.real.disks import MIB

__all__ = ["pair"]
CAP_SYS_RESOURCE = 24
pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="loop devices need root")


def enlarge(device: str, mebibytes: int) -> None:
    os.truncate(device.rpartition(".by-")[0], mebibytes * MIB)
    disks.run("losetup", "--set-capacity", device)


def may_resize_ext4() -> bool:
    (mask,) = re.findall(r"CapEff:\s*(\w+)", Path("/proc/self/status").read_text())
    return bool(int(mask, 16) >> CAP_SYS_RESOURCE & 1)


@pytest.fixture(params=["xfs", "ext4"])
def mounted(request, example, changed, tmp_path):
    """Yield a node, and the device and mount point of its filesystem of 320 MiB."""
    mount = tmp_path / "mount"
    mount.mkdir()
    with disks.loop(disks.sparse(tmp_path / "disk", 320 * MIB)) as device:
        entry = {"name": "vmstore", "type": request.param, "device": device, "mount": str(mount)}
        spec = load(changed(example("lab"), {"storage.filesystems[0]": entry}))
        local.apply(Runner(), spec, "vmstore")
        disks.run("mount", device, str(mount))
        yield NodeContext(Runner(), spec, "ha-host1"), device, mount
        disks.unmount(mount)


def test_a_filesystem_grows_under_writes_and_leaves_a_small_remainder(mounted):
    here, device, mount = mounted
    enlarge(device, 400)
    assert not node.layers(here)[0].gain
    enlarge(device, 1026)  # ext4 has no use for the last block group
    (layer,) = node.layers(here)
    assert (layer.size, layer.possible) == (319 * MIB, 1025 * MIB)
    with room.after_growth(layers.gains(here.cluster, [layer])):
        room.require([(mount, 600 * MIB)], "a copy")
    with pytest.raises(room.NoRoom, match="enlarge its LUN"):
        room.require([(mount, 600 * MIB)], "a copy")
    if here.cluster.storage.filesystems[0].type == "ext4" and not may_resize_ext4():
        pytest.skip("a mounted ext4 grows only with CAP_SYS_RESOURCE")
    has_grown = Event()

    def write() -> int:
        with (mount / "file").open("wb", buffering=0) as stream:
            while stream.write(b"x") and not has_grown.is_set():
                os.fsync(stream.fileno())
            return stream.tell()

    with ThreadPoolExecutor() as pool:
        written = pool.submit(write)
        try:
            node.grow(here, layer)
        finally:
            has_grown.set()
    assert (mount / "file").read_bytes() == b"x" * written.result()
    assert shutil.disk_usage(mount).total > 900 * MIB
    (grown,) = node.layers(here)
    assert not grown.gain and grown.size <= blockdev.note_offset(device)


def test_it_grows_only_to_the_agreed_size_and_not_while_read_only(mounted):
    here, device, mount = mounted
    enlarge(device, 600)
    (layer,) = node.layers(here)
    enlarge(device, 900)
    with pytest.raises(KvmhaError, match="has changed meanwhile"):
        node.grow(here, layer)
    disks.run("mount", "-o", "remount,ro", str(mount))
    assert not node.layers(here)[0].gain


@pytest.mark.parametrize("copies", ["1", "2"])
def test_a_volume_is_planned_in_the_room_that_its_disk_has_gained(
    pair, example, changed, monkeypatch, copies
):
    monkeypatch.setattr(lvm, "start_locks", lambda *_: None)  # this group has no locks
    group = {"name": "vg", "devices": [pair[0]], "volumes": [{"name": "a", "size": "500MiB"}]}
    spec = load(changed(example("lab"), {"storage.volume_groups": [group]}))
    here = NodeContext(Runner(), spec, "ha-host1")
    disks.run("vgcreate", "--pvmetadatacopies", copies, "vg", os.path.realpath(pair[0]))
    with pytest.raises(KvmhaError, match="only 60MiB free"):
        lvm.plan_volume(Runner(), spec, "vg/a")
    enlarge(pair[0], 513)
    assert lvm.plan_volume(Runner(), spec, "vg/a")
    with pytest.raises(KvmhaError, match=r"only 60MiB free.*kvmha.deploy"):  # as in a highstate
        lvm.apply_volume(Runner(), spec, "vg/a")
    (layer,) = node.layers(here)
    node.grow(here, layer)
    assert lvm.read(Runner()).group("vg").free == layer.possible
    assert not node.layers(here)[0].gain


@pytest.mark.parametrize(("block", "mebibytes"), [(4096, 100), (4096, 4000), (1024, 36000)])
def test_the_end_of_gfs2_is_found_at_each_height_of_its_index(tmp_path, block, mebibytes):
    disk = disks.sparse(tmp_path / "disk", mebibytes * MIB)
    options = ("-O", "-p", "lock_nolock", "-J", "8", "-r", "32", "-b", str(block))
    (blocks,) = re.findall(r"Filesystem size:.*\((\d+)", disks.run("mkfs.gfs2", *options, disk))
    assert format_gfs2.end(partial(disk_io.read, disk)) == int(blocks) * block


def test_data_in_a_grown_gfs2_is_not_taken_for_a_note(tmp_path):
    disk = disks.sparse(tmp_path / "disk")
    disks.run("mkfs.gfs2", "-O", "-p", "lock_nolock", "-J", "8", disk)
    disks.write(disk, blockdev.note_offset(disk), blockdev.NOTE_PREFIX + b"a guest's text")
    assert not storage.observe(Runner(), disk).note.text


@pytest.mark.parametrize("block", [1024, 4096])
def test_the_size_of_ocfs2_is_in_its_superblock(tmp_path, block):
    disk = disks.sparse(tmp_path / "disk", 200 * MIB)
    options = ("-q", "-M", "local", "-C", "64K", "-b", str(block))
    disks.run("mkfs.ocfs2", *options, disk, str(100 * MIB // block))
    found = growth_format.ocfs2(disk_io.read(disk, 0, growth_format.OCFS2_HEAD))
    assert (found.size, found.unit, found.block) == (100 * MIB, 64 * 1024, block)
