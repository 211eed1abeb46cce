"""Disks to and from a backup's folder, judged by qemu-img. A local folder stands in for the NAS."""

from __future__ import annotations

import hashlib
import json
import multiprocessing
import os
import random
import signal
import struct
import subprocess
import tempfile
import time
import tracemalloc
from contextlib import suppress
from pathlib import Path

import pytest
from hypothesis import HealthCheck, example, given, settings
from hypothesis import strategies as st

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.core.wait import eventually
from kvmha.stack.disks.blockdev import held
from kvmha.stack.host.room import NoRoom
from kvmha.stack.vm_backup.take.images import marked
from kvmha.stack.vm_backup.transfer import save as transfer_save
from kvmha.stack.vm_backup.transfer import stream
from kvmha.stack.vm_backup.transfer.clusters import CLUSTER, SPAN, Clusters, pieces
from kvmha.stack.vm_backup.transfer.format_qcow2 import Layout
from kvmha.stack.vm_backup.transfer.load import Damaged, Layer, load, verify
from kvmha.stack.vm_backup.transfer.save import save
from kvmha.stack.vms.files.guard import sandbox
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.child import Hangs
from kvmha.stack.vms.files.tasks.tasks import running

TIB = 1 << 40


def run(*argv):
    done = subprocess.run(list(map(str, argv)), capture_output=True, text=True, check=False)
    assert not done.returncode, done.stdout + done.stderr
    return done.stdout


def sha256(path):
    return hashlib.sha256(path.read_bytes()).hexdigest()


class Disk:
    """A disk in ``folder``, and the ``layers`` that were saved of it."""

    def __init__(self, task, folder, size, kind="qcow2"):
        self.task, self.folder, self.size, self.kind = task, Path(folder), size, kind
        self.path, self.layers = self.folder / "disk", []
        self.image = {"driver": kind, "file": {"driver": "file", "filename": str(self.path)}}
        run("qemu-img", "create", "-f", kind, self.path, size)

    def io(self, *commands):
        options = ["-f", self.kind, "-t", "unsafe", "-d", "unmap"]
        run("qemu-io", *options, *(f"--cmd={it}" for it in (*commands, "flush")), self.path)

    def next_path(self):
        folder = self.folder / "nas" / str(len(self.layers))
        folder.mkdir(parents=True, exist_ok=True)
        return folder / "vda.qcow2"

    def save(self, changes=None, rate=0, **more):
        path, how = self.next_path(), {"parent": str(len(self.layers) - 1), "rate": rate}
        digest = save(self.task, Runner(), self.image, path, changes=changes, **how, **more)
        self.layers.insert(0, Layer(path, digest, self.size))
        return path

    def adopt(self, path):
        self.layers.insert(0, Layer(path, sha256(path), self.size))

    def load(self, kind="raw", more=0):
        target = self.folder / f"restored.{kind}"
        load(self.task, Runner(), self.layers, target, format=kind, size=self.size + more)
        return target

    def assert_same(self, path):
        run("qemu-img", "compare", "-f", self.kind, self.path, path)
        if path.suffix == ".qcow2":
            run("qemu-img", "check", path)


@pytest.fixture
def task(tmp_path):
    with running(str(tmp_path / "vm"), "backup", "here", lambda _text: None) as task:
        yield task


EDITS = st.tuples(
    st.sampled_from(["write -P 1", "write -P 2", "write -P 0", "write -z", "discard"]),
    st.integers(1, 4 * MIB // 512),  # sectors before the disk's end
    st.sampled_from([512, CLUSTER, 3 * CLUSTER + 512, 2 * MIB]),
)


@settings(
    max_examples=int(os.environ.get("KVMHA_EXAMPLES", "6")),
    deadline=None,
    derandomize=True,
    suppress_health_check=list(HealthCheck),
)
@given(
    size=st.sampled_from([4 * MIB, 4 * MIB + 512, SPAN + MIB + 4608, 2 * SPAN]),
    days=st.lists(st.lists(EDITS, max_size=6), min_size=1, max_size=3),
    kind=st.sampled_from(["raw", "qcow2"]),
)
@example(
    size=SPAN + MIB + 512,
    days=[
        [("write -P 1", 8192, 4 * MIB)],
        [("discard", 8000, MIB), ("write -P 0", 5000, MIB), ("write -P 2", 1, 512)],
    ],
    kind="raw",
)
def test_each_backup_and_its_restore_equal_the_disk(task, size, days, kind):
    with tempfile.TemporaryDirectory() as folder:
        disk = Disk(task, folder, size)
        for day, edits in enumerate(days):
            run("qemu-img", "bitmap", "--add", "-g", 4096, disk.path, day)
            disk.io(*(f"{how} {size - 512 * at} {min(n, 512 * at)}" for how, at, n in edits))
            changes = marked(Runner(), disk.image, str(day)) if day else None
            path = disk.save(changes)
            disk.assert_same(path)
            assert disk.layers[0].sha256 == sha256(path)
        disk.assert_same(disk.load(kind, more=MIB))


@pytest.fixture
def disk(task, tmp_path):
    """A raw disk without holes: 8 MiB of data between zeros."""
    disk = Disk(task, tmp_path, 24 * MIB + 512, "raw")
    data = random.Random(1).randbytes(8 * MIB - CLUSTER - 5000)
    disk.path.write_bytes(bytes(8 * MIB + CLUSTER + 5000) + data + bytes(8 * MIB + 512))
    return disk


@pytest.fixture
def costs(task, monkeypatch):
    """For each child: the bytes of its file reads and writes, and its peak of memory."""
    found, apart = [], task.apart

    def measured(work, advance):
        tracemalloc.start()
        result = work(advance)
        read, written = map(int, Path("/proc/self/io").read_text().split()[1:4:2])
        return result, (read, written, tracemalloc.get_traced_memory()[1])

    def counting(work, place):
        result, cost = apart(lambda advance: measured(work, advance), place)
        found.append(cost)
        return result

    monkeypatch.setattr(task, "apart", counting)
    return found


def users_of(path):
    found = set()
    for folder in Path("/proc").glob("[0-9]*/fd"):
        with suppress(OSError):
            found |= {folder for it in folder.iterdir() if it.readlink().is_relative_to(path)}
    return " ".join(map(str, found))


def test_zeros_stay_out_of_backup_and_restore_and_no_file_stays_open(disk):
    assert disk.save().stat().st_size == 8 * MIB + 4 * CLUSTER
    assert not users_of(disk.folder / "nas") + users_of(disk.path)
    disk.assert_same(target := disk.load())
    assert target.stat().st_blocks * 512 <= 8 * MIB
    assert not users_of(target)


def test_data_passes_once_in_little_memory(task, tmp_path, costs):
    disk = Disk(task, tmp_path, SPAN)
    disk.io("write 0 72M")
    once = pytest.approx(disk.save().stat().st_size, abs=CLUSTER)
    disk.assert_same(disk.load())
    never = pytest.approx(0, abs=CLUSTER)
    assert [cost[:2] for cost in costs] == [(never, once), (once, never)]
    assert max(cost[2] for cost in costs) < 24 * MIB


def test_the_rate_is_kept(disk):
    began = time.monotonic()
    disk.save(rate=8 * MIB)
    assert time.monotonic() - began > 1


def test_a_chain_that_qemu_wrote_is_read_once(task, tmp_path, costs):
    """With the commands of release 1e032b12."""
    disk = Disk(task, tmp_path, 2 * SPAN + 512)
    disk.io("write -P 1 0 2M", "write -P 2 511M 2M", "write -P 3 1G 512")
    run("qemu-img", "convert", "-O", "qcow2", disk.path, path := disk.next_path())
    disk.adopt(path)
    disk.io("discard 0 1M", "write -P 4 512M 4k")
    for day, reads in enumerate([["--cmd=read 0 1M", "--cmd=read 512M 64k"], []]):
        run("qemu-img", "create", "-f", "qcow2", path := disk.next_path(), disk.size)
        file = {"driver": "file", "filename": str(path)}
        image = json.dumps({"driver": "qcow2", "file": file, "backing": disk.image})
        run("qemu-io", "--copy-on-read", *reads, "--cmd=flush", f"json:{image}")
        run("qemu-img", "rebase", "-u", "-F", "qcow2", "-b", f"../{day}/vda.qcow2", path)
        disk.adopt(path)
    disk.assert_same(disk.load("qcow2"))
    assert costs[0][0] < sum(layer.path.stat().st_size for layer in disk.layers) + CLUSTER


def test_data_may_lie_before_its_table(task, tmp_path):
    disk = Disk(task, tmp_path, 2 * SPAN)
    disk.io("write -P 1 0 2M", "write -P 2 600M 64k", "discard 0 2M", "write -P 3 700M 1M")
    (path := disk.next_path()).write_bytes(disk.path.read_bytes())
    disk.adopt(path)
    disk.assert_same(disk.load())


def test_a_device_with_large_sectors_keeps_nothing_of_its_content(disk):
    disk.io("write -P 7 24M 512")
    disk.save()
    disk.io("write -z 9M 1M")
    disk.save([(9 * MIB, MIB)])
    (lun := disk.folder / "lun").write_bytes(b"x" * 28 * MIB)
    device = run("losetup", "--find", "--show", "--sector-size=4096", lun).strip()
    try:
        with held(device), os.fdopen(os.open(device, os.O_RDONLY | os.O_EXCL)):
            load(disk.task, Runner(), disk.layers, Path(device), format="raw", size=28 * MIB)
    finally:
        run("losetup", "--detach", device)
    disk.assert_same(lun)


def test_damage_is_named(disk):
    good = (path := disk.save()).read_bytes()

    def patched(place, number):
        return good[:place] + struct.pack(">Q", number) + good[place + 8 :]

    for content, why in [
        (patched(2 * MIB, 1), "its checksum is wrong"),
        (patched(4 * CLUSTER + 8 * 130, 0), "its checksum is wrong"),
        (good + b"\0", "its checksum is wrong"),
        (good[: 4 * MIB], "it is truncated"),
        (b"", "it is no qcow2 image of"),
        (patched(24, TIB), "it is no qcow2 image of"),
        (patched(8, 200), "it refers to a file outside"),
        (patched(72, 4), "it refers to a file outside"),
        (patched(4 * CLUSTER, 6 * CLUSTER), "its tables are invalid"),
        (patched(4 * CLUSTER, 1 << 62), "it is compressed"),
    ]:
        path.write_bytes(content)
        with pytest.raises(Damaged, match=f"{path} is damaged: {why}"):
            verify(disk.task, disk.layers)
    path.unlink()
    with pytest.raises(Damaged, match="it is missing"):
        disk.load()
    (other := disk.folder / "other").write_bytes(good)
    path.symlink_to(other)
    with pytest.raises(Damaged, match="a symbolic link"):
        verify(disk.task, disk.layers)


def test_a_server_that_is_killed_is_named_as_the_cause(disk, monkeypatch):
    monkeypatch.setattr(sandbox, "enter", lambda _: os.kill(os.getpid(), signal.SIGKILL))
    with pytest.raises(KvmhaError, match=r"cannot open .*: qemu-nbd ended without a message"):
        marked(Runner(), disk.image, "any")


def test_a_disk_that_cannot_be_read_gives_no_backup(disk):
    with pytest.raises(KvmhaError, match=r"cannot open .*'gone' is not found"):
        marked(Runner(), disk.image, "gone")
    fault = {"event": "read_aio", "iotype": "read", "errno": 5, "sector": 12 * MIB // 512 + 100}
    disk.image["file"] = {
        "driver": "blkdebug",
        "image": disk.image["file"],
        "inject-error": [fault],
    }
    with pytest.raises(KvmhaError, match=r"cannot copy disk .*: Input/output error"):
        disk.save()
    assert not list(disk.next_path().parent.iterdir())


def test_a_full_filesystem_is_named(disk):
    disk.save()
    run("mount", "-t", "tmpfs", "-o", "size=2M", "small", small := disk.next_path().parent)
    try:
        with pytest.raises(NoRoom, match="nas is full"):
            disk.save()
        with pytest.raises(NoRoom, match=f"no space left for {small}/disk"):
            load(disk.task, Runner(), disk.layers, small / "disk", format="raw", size=disk.size)
    finally:
        run("umount", small)


def test_room_is_asked_for_before_and_during_the_copy(disk, monkeypatch):
    def admit(length):
        if length != 8 * MIB + 4 * CLUSTER:
            raise NoRoom(f"asked for {length} bytes")

    monkeypatch.setattr(transfer_save, "_ADMIT_SECONDS", 0)
    with pytest.raises(NoRoom, match="asked for 0 bytes"):
        disk.save(admit=admit)


def test_a_hanging_nas_gets_few_dirty_pages_and_frees_the_disk(task, tmp_path, monkeypatch):
    """A write-back that never ends stands in for the NAS."""

    def hang(_stream, _start, _length, how):
        if how == stream._WRITE_AND_WAIT:
            signal.pause()

    disk = Disk(task, tmp_path, SPAN)
    disk.io("write 0 48M")
    monkeypatch.setattr(stream, "_sync_range", hang)
    monkeypatch.setattr(tasks, "STALL_SECONDS", 1)
    with pytest.raises(Hangs, match="nas has not responded"):
        disk.save()
    assert sum(it.stat().st_size for it in disk.next_path().parent.iterdir()) < 38 * MIB
    assert not users_of(disk.path)


def test_nothing_outlives_a_killed_job(disk):
    job = multiprocessing.get_context("fork").Process(target=disk.save, kwargs={"rate": 1})
    job.start()
    try:
        eventually(
            lambda: "" if users_of(disk.folder / "nas") else "idle", timeout=60, interval=0.1
        )
        assert users_of(disk.path)
    finally:
        job.kill()
        job.join()
    eventually(
        lambda: users_of(disk.path) + users_of(disk.folder / "nas"), timeout=30, interval=0.1
    )


@pytest.mark.slow
def test_a_week_of_hourly_backups_of_a_large_disk(task, tmp_path):
    disk = Disk(task, tmp_path, 4 * TIB + 512)
    disk.io("write 0 1M", f"write {4 * TIB} 512")
    disk.assert_same(disk.save())
    places = [hour * 47 * SPAN for hour in range(168)]
    disk.io(*(f"write -P {hour} {place} 4k" for hour, place in enumerate(places)))
    for place in places:
        disk.save([(place, 4096)])
    disk.assert_same(disk.load("qcow2"))


@pytest.mark.slow
def test_millions_of_extents_take_little_memory():
    changes = Clusters((place, 512) for place in range(0, TIB // 4, 2 * CLUSTER))
    assert sum(1 for _ in changes) == changes.count() == 1 << 21
    assert sum(mask.__sizeof__() for mask in changes.masks.values()) < MIB


@pytest.mark.parametrize("clusters", [32_760, 32_761])
def test_refcounts_are_right_beyond_their_first_block(tmp_path, clusters):
    """Holes stand in for the gigabytes of data."""
    data, hole = Clusters([(0, clusters * CLUSTER)]), bytes(CLUSTER)
    layout = Layout(TIB, data, data)
    with (path := tmp_path / "vda.qcow2").open("wb") as file:
        for block in layout.stream(
            "", lambda extents: (hole for _ in pieces(extents, TIB, CLUSTER))
        ):
            if block is hole:
                file.seek(CLUSTER, os.SEEK_CUR)
            else:
                file.write(block)
        assert file.truncate() == layout.length
    assert f"{clusters}/" in run("qemu-img", "check", path)
