"""What is on a disk is seen, by wipefs and by our own eyes; an emptied disk is empty."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from kvmha.core.consent import Note
from kvmha.core.errors import KvmhaError, StalePlan
from kvmha.core.runner import Runner
from kvmha.stack.disks import blockdev, disk_io, identity, openers, samples
from tests.support.real import disks

pytestmark = pytest.mark.usefixtures("_programs")
NOTE = Note("testing")


@pytest.fixture(scope="session")
def _programs():
    disks.needs("wipefs", "losetup", "mkfs.ext4", "mkswap", "pvcreate", "mkfs.ocfs2")


@pytest.fixture
def disk(tmp_path):
    return disks.sparse(tmp_path / "disk")


def wipe(disk):
    with blockdev.held(disk) as taken:
        blockdev.wipe(Runner(), taken, NOTE)


def test_a_blank_disk_carries_nothing_and_costs_one_program(disk):
    runner = Runner()
    assert blockdev.probe(runner, disk) == ()
    assert runner.started == 1


@pytest.mark.parametrize(("make", "expected"), disks.FOREIGN.items(), ids=disks.name)
def test_what_others_put_on_a_disk_is_seen(disk, make, expected):
    make(disk)
    assert expected in ", ".join(map(str, blockdev.probe(Runner(), disk)))


def test_several_signatures_are_all_told(disk):
    disks.mbr(disk)
    disks.swap(disk)
    disks.write(disk, 510, b"\x55\xaa")
    assert {item.type for item in blockdev.probe(Runner(), disk)} >= {"swap"}


@pytest.mark.parametrize("make", disks.FOREIGN)
def test_looking_changes_nothing(disk, make):
    make(disk)
    before = disks.read(disk)
    blockdev.probe(Runner(), disk)
    assert disks.read(disk) == before


@pytest.mark.parametrize("make", disks.FOREIGN)
def test_a_wiped_disk_carries_only_our_note(disk, make):
    make(disk)
    wipe(disk)
    assert blockdev.probe(Runner(), disk) == ()
    assert blockdev.read_note(disk).text == "testing"
    blockdev.leave_note(disk)
    assert blockdev.read_note(disk).text == ""
    assert blockdev.probe(Runner(), disk) == ()


def test_the_note_of_somebody_else_is_content(disk):
    disks.write(disk, Path(disk).stat().st_size - 4096, b"other: note")
    assert blockdev.read_note(disk).text == ""
    assert [item.type for item in blockdev.probe(Runner(), disk)] == ["unknown data"]


def test_disks_of_odd_sizes_are_read_to_their_end(tmp_path):
    odd = disks.sparse(tmp_path / "odd", 3 * disks.MIB + 512)
    assert disk_io.size(odd) == 3 * disks.MIB + 512
    disks.write(odd, 3 * disks.MIB + 511, b"x")
    assert [item.type for item in blockdev.probe(Runner(), odd)] == ["unknown data"]


def test_a_disk_that_is_missing_says_what_to_look_at(tmp_path):
    with pytest.raises(KvmhaError, match=r"no such device on this node .*multipath"):
        blockdev.probe(Runner(), str(tmp_path / "none"))


def test_a_folder_is_no_disk(tmp_path):
    with pytest.raises(KvmhaError, match="not a block device"):
        blockdev.probe(Runner(), str(tmp_path))


def test_a_mounted_device_is_in_use_and_not_wiped(disk, tmp_path):
    disks.ext4(disk)
    with disks.loop(disk) as device:
        assert blockdev.in_use(device) == ""
        with disks.mounted(device, tmp_path / "mnt"):
            assert blockdev.in_use(device) == f"mounted at {tmp_path}/mnt"
            with pytest.raises(KvmhaError, match="mounted at"):
                wipe(device)
        assert [item.type for item in blockdev.probe(Runner(), device)] == ["ext4"]


def test_a_disk_in_use_by_another_path_is_not_wiped(disk, tmp_path, monkeypatch):
    """Two loop devices over one file are as two paths to one LUN without multipath."""
    monkeypatch.setattr(blockdev, "_LOCK_TIMEOUT", 0.3)
    disks.ext4(disk)
    with disks.loop(disk) as device, disks.loop(disk) as other:
        with disks.mounted(other, tmp_path / "mnt"):
            assert blockdev.in_use(device) == f"mounted at {tmp_path}/mnt"
            with pytest.raises(KvmhaError, match="mounted at"):
                wipe(device)
        with (
            Path(other).open("rb") as stream,
            subprocess.Popen(["sleep", "60"], stdin=stream) as guest,
        ):
            with pytest.raises(KvmhaError, match=rf"open in sleep \(pid {guest.pid}\)"):
                wipe(device)
            guest.kill()
        wipe(device)


@pytest.fixture
def parted(disk):
    """Yield a disk and its one partition."""
    disks.mbr(disk)
    with disks.loop(disk) as device:
        real = str(Path(device).resolve())
        disks.run("partx", "--add", real)
        yield device, f"{real}p1"
        disks.run("partx", "--delete", real)


def test_a_disk_with_a_mounted_partition_is_in_use_by_it(parted, tmp_path):
    device, part = parted
    point = tmp_path / "a point"
    point.mkdir()
    disks.ext4(part)
    assert blockdev.in_use(device) == ""
    disks.run("mount", part, str(point))
    try:
        assert blockdev.in_use(device) == f"mounted at {point}"
    finally:
        disks.unmount(point)


def test_a_disk_and_its_partitions_are_open_together(parted):
    for opened, asked in (parted, parted[::-1]):
        with Path(opened).open("rb") as stream:
            guest = subprocess.Popen(["sleep", "60"], stdin=stream)
        try:
            assert f"sleep (pid {guest.pid})" in openers.opener(asked)
        finally:
            guest.kill()
            guest.wait()
        assert "sleep" not in openers.opener(asked)  # any program may scan all disks


def test_a_program_that_scans_a_disk_does_not_count(disk):
    with disks.loop(disk) as device, Path(device).open("rb") as stream:
        scan = subprocess.Popen(["sleep", "0.5"], stdin=stream)
        assert "sleep" not in openers.opener(device)
        scan.wait()


def test_a_disk_that_a_program_has_open_is_not_wiped(disk, monkeypatch):
    """QEMU and sbd do not claim their disks."""
    monkeypatch.setattr(blockdev, "_LOCK_TIMEOUT", 0.3)
    with disks.loop(disk) as device, Path(device).open("rb") as stream:
        with subprocess.Popen(["sleep", "60"], stdin=stream) as guest:
            with pytest.raises(KvmhaError, match=rf"open in sleep \(pid {guest.pid}\)"):
                wipe(device)
            guest.kill()
        wipe(device)


def test_what_another_opener_wrote_past_the_cache_is_seen(disk):
    """A second host writes below our page cache; here the file below a loop device is it."""
    with disks.loop(disk) as device, Path(device).open("rb") as held:
        assert held.read(512) == bytes(512)
        disks.write(disk, 0, b"SBD_SBD_")
        assert disk_io.read(device, 0, 8) == b"SBD_SBD_"


def test_a_filesystem_behind_a_deleted_partition_table_is_seen_by_name(tmp_path):
    disk = disks.sparse(tmp_path / "zapped", 128 * disks.MIB)
    disks.run("mkfs.ext4", "-q", "-L", "payroll", "-E", f"offset={disks.MIB}", disk, "126M")
    (signature,) = blockdev.probe(Runner(), disk)
    assert (signature.type, signature.label) == ("ext4", "payroll")


@pytest.mark.parametrize("part", [1, 255])
def test_data_anywhere_is_seen(tmp_path, part):
    """64 KiB in each 256th part, of a disk of 64 GiB that is blank elsewhere."""
    disk = disks.sparse(tmp_path / "large", 65536 * disks.MIB)
    disks.write(disk, part * 256 * disks.MIB + 4096, b"x")
    assert [item.type for item in blockdev.probe(Runner(), disk)] == ["unknown data"]
    wipe(disk)
    assert blockdev.probe(Runner(), disk) == ()


def test_the_copies_of_a_superblock_tell_of_a_filesystem_without_its_head(tmp_path):
    disk = disks.sparse(tmp_path / "headless", 512 * disks.MIB)
    disks.run("mkfs.ext4", "-q", "-b", "4096", disk)
    disks.write(disk, 0, bytes(100 * disks.MIB))
    assert blockdev.probe(Runner(), disk)


def test_what_is_read_of_a_disk_has_a_limit():
    for size in (4096, 3 * disks.MIB + 512, 16 * disks.MIB, 1 << 40, 1 << 50):
        listed = list(samples.places(size))
        ends = [offset + length for offset, length in listed]
        assert all(end <= after for end, (after, _) in zip(ends, listed[1:], strict=False))
        assert ends[-1] == size
        assert sum(length for _, length in listed) < 24 * disks.MIB
        if size <= 16 * disks.MIB:
            assert sum(length for _, length in listed) == size


def test_a_stamp_is_that_of_one_content_on_one_disk(tmp_path):
    one, two = (disks.sparse(tmp_path / name) for name in ("one", "two"))
    assert blockdev.stamp(one) == blockdev.stamp(one) == blockdev.stamp(two)
    disks.ext4(one)
    first = blockdev.stamp(one)
    disks.ext4(one)  # the same words, another UUID
    assert first != blockdev.stamp(one) != blockdev.stamp(two)


def test_a_clone_on_another_disk_has_a_stamp_of_its_own(disk, monkeypatch):
    """A snapshot of a LUN has the same content, UUIDs included, and another WWID."""
    disks.ext4(disk)
    monkeypatch.setattr(identity, "identity", lambda _: "3600-one")
    first = blockdev.stamp(disk)
    monkeypatch.setattr(identity, "identity", lambda _: "3600-two")
    assert blockdev.stamp(disk) != first


def test_a_disk_that_somebody_else_wrote_to_is_not_wiped(disk):
    with blockdev.held(disk) as taken:
        disks.text_in_the_tail(disk)
        with pytest.raises(StalePlan, match="was modified while this run"):
            blockdev.wipe(Runner(), taken, NOTE)
    assert [item.type for item in blockdev.probe(Runner(), disk)] == ["unknown data"]


def test_a_name_that_moves_on_does_not_move_the_disk(tmp_path):
    """As a SAN does it: the name leads to another disk while the first one is being prepared."""
    with (
        disks.loop(disks.sparse(tmp_path / "one")) as first,
        disks.loop(disks.sparse(tmp_path / "two")) as two,
    ):
        disks.ext4(two)
        name = tmp_path / "by-id"
        name.symlink_to(Path(first).resolve())
        with blockdev.held(str(name)) as taken:
            name.unlink()
            name.symlink_to(Path(two).resolve())
            blockdev.wipe(Runner(), taken, NOTE)
        assert blockdev.read_note(first).text == "testing"
        assert [item.type for item in blockdev.probe(Runner(), two)] == ["ext4"]


@pytest.mark.slow
def test_a_second_run_waits_for_the_disk_and_then_gives_up(disk, monkeypatch):
    monkeypatch.setattr(blockdev, "_LOCK_TIMEOUT", 0.3)
    with (
        blockdev.held(disk),
        pytest.raises(KvmhaError, match="written by another run"),
        blockdev.held(disk),
    ):
        pytest.fail("two runs have the disk")


class Killed(Exception):
    """Stands for the end of a run."""


@pytest.mark.parametrize(("make", "after"), [(disks.ext4, 1), (disks.mbr, 3), (disks.lvm, 5)])
def test_a_wipe_cut_short_leaves_no_note_beside_data(disk, make, after, monkeypatch):
    """Not of an earlier run either: what is left has to be consented to anew."""
    wipe(disk)
    make(disk)
    write, count = disk_io.write, iter(range(1000))

    def dying(fd, offset, data):
        if next(count) > after:
            raise Killed
        write(fd, offset, data)

    monkeypatch.setattr(disk_io, "write", dying)
    with pytest.raises(Killed):
        wipe(disk)
    monkeypatch.undo()
    assert blockdev.read_note(disk).text == ""
    assert blockdev.probe(Runner(), disk)
    wipe(disk)
    assert blockdev.probe(Runner(), disk) == ()
