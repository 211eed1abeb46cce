"""Disks to and from a backup's folder, judged by qemu-img. A local folder stands in for the NAS."""

from __future__ import annotations

import hashlib
import os
import random
import subprocess
import tempfile
from pathlib import Path

import pytest
from hypothesis import HealthCheck, example, given, settings
from hypothesis import strategies as st

from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.vm_backup.take.system_images import marked
from kvmha.vm_backup.transfer.clusters import CLUSTER, SPAN
from kvmha.vm_backup.transfer.system_load import Damaged, Layer, load, verify
from kvmha.vm_backup.transfer.system_save import estimate, save
from kvmha.vms.tasks.system import running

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

    def save(self, changes=None, rate=0):
        path, how = self.next_path(), {"parent": str(len(self.layers) - 1), "rate": rate}
        digest = save(self.task, Runner(), self.image, path, changes=changes, **how)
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
    max_examples=int(os.environ.get("KVMHA_EXAMPLES", "8")),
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
            assert path.stat().st_size <= estimate(Runner(), disk.image, changes)
        disk.assert_same(disk.load(kind, more=MIB))
