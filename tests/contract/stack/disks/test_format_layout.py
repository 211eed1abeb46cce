"""What lies on a disk is found as the kernel's and LVM's own tools find it, and its use is seen."""

from __future__ import annotations

import struct
import zlib
from functools import partial
from pathlib import Path

import pytest

from kvmha.stack.disks import blockdev, disk_io
from kvmha.stack.disks import format_layout as disk_layout
from tests.support.real import disks

MIB = disks.MIB


def edges(path):
    return disk_layout.edges(partial(disk_io.read, path), disk_io.size(path))


def gpt(path):
    """Write a GUID partition table with two partitions."""
    parts = [(1, 10), (20, 40)]  # begin and size in MiB
    entries = b"".join(
        bytes([1] * 16) + bytes([index + 1] * 16)
        + struct.pack("<QQQ", begin * 2048, (begin + size) * 2048 - 1, 0) + bytes(72)
        for index, (begin, size) in enumerate(parts)
    ).ljust(128 * 128, b"\0")  # fmt: skip
    last = Path(path).stat().st_size // 512 - 1
    fixed = struct.pack("<QQQQ", 1, last, 34, last - 34) + bytes([7] * 16)
    fixed += struct.pack("<QIII", 2, 128, 128, zlib.crc32(entries))
    start = b"EFI PART" + struct.pack("<II", 0x10000, 92)
    checksum = zlib.crc32(start + bytes(8) + fixed)
    disks.write(path, 446, bytes([0, 0, 2, 0, 0xEE, 0, 0, 0]) + struct.pack("<II", 1, last))
    disks.write(path, 510, b"\x55\xaa")
    disks.write(path, 512, start + struct.pack("<II", checksum, 0) + fixed)
    disks.write(path, 1024, entries)


def extended(path):
    """Write a primary partition, and two logical ones in an extended one."""
    disks.mbr(path, (1, 10), (20, 40))
    disks.write(path, 446 + 16 + 4, b"\x05")
    disks.mbr(path, (1, 9), (20, 20), at=20 * MIB)
    disks.write(path, 20 * MIB + 446 + 16 + 4, b"\x05")
    disks.mbr(path, (1, 19), at=40 * MIB)


@pytest.mark.parametrize("make", [gpt, extended])
def test_partitions_are_found_as_partx_does(tmp_path, make):
    disk = disks.sparse(tmp_path / "disk", 80 * MIB)
    make(disk)
    listed = disks.run("partx", "--show", "--noheadings", "--output", "START,SECTORS", disk)
    parts = [tuple(map(int, line.split())) for line in listed.splitlines()]
    assert len(parts) >= 2
    partitions = edges(disk)
    for first, count in parts:
        if count > 2:  # partx tells an extended partition as one of 2 sectors
            assert {first * 512, (first + count) * 512 - disk_layout.WIDTH} <= set(partitions)


def partition(disk):
    """Make one partition, behind another; return where it begins and its size."""
    disks.mbr(disk, (1, 2000), (2001, 60000))
    return 2001 * MIB, 60000 * MIB


def volume(disk):
    """Make two volumes of LVM; return where the second begins and its size."""
    group = f"kvmha-test-{Path(disk).parent.name}"
    kernel = ["--driverloaded", "n"]  # device-mapper is not needed for what is on the disk
    with disks.loop(disk) as name:
        device = str(Path(name).resolve())
        disks.run("vgcreate", *disks.only(device), "-qq", "-y", group, device)
        for letter in "ab":
            made = ["-an", "-Zn", "-Wn", "-qq", "-y", "-L", "20g", "-n", letter, group]
            disks.run("lvcreate", *disks.only(device), *kernel, *made)
        listed = disks.run(
            *("pvs", "--segments", "--noheadings", "--units", "b", "--nosuffix"),
            *("--select", "lv_name=b", "-o", "pe_start,vg_extent_size,pvseg_start,pvseg_size"),
            *(*disks.only(device), device),
        )
    first, extent, start, count = map(int, listed.split())
    return first + extent * start, extent * count


@pytest.mark.parametrize("make", [partition, volume], ids=disks.name)
def test_a_file_that_is_saved_anywhere_on_the_disk_changes_its_stamp(tmp_path, monkeypatch, make):
    """On a disk of 64 GiB nearly nothing of what is written meets a place that is looked at."""
    monkeypatch.setenv("LVM_SYSTEM_DIR", str(tmp_path))  # for its backups of the metadata
    disk = disks.sparse(tmp_path / "disk", 65536 * MIB)
    begin, size = make(disk)
    assert begin in edges(disk)
    area = ["--offset", str(begin), "--sizelimit", str(size)]
    device = disks.run("losetup", "--find", "--show", *area, disk).strip()
    point = tmp_path / "mnt"
    point.mkdir()
    try:
        disks.run("mkfs.ext4", "-q", device)
        before = blockdev.stamp(disk)
        disks.run("mount", device, str(point))
        (point / "salaries").write_text("new")
        disks.unmount(point)
        assert blockdev.stamp(disk) != before
    finally:
        disks.run("losetup", "--detach", device)
