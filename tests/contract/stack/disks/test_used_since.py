"""A run is killed, somebody else uses its disk, the next run comes: what he saved stays."""

from __future__ import annotations

import gzip
import json
import zlib
from pathlib import Path

import pytest

from kvmha.core.consent import Note
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Disruption
from kvmha.core.runner import Runner
from kvmha.stack.disks import blockdev, disk_io, identity
from kvmha.stack.pillar import load
from kvmha.stack.storage.local import local
from kvmha.stack.vms.files import images, vm_disks
from tests.support.real import disks

NAME = "vmstore"


class Killed(BaseException):
    """Stands for the end of a run: nobody catches it."""


@pytest.fixture
def disk(tmp_path):
    return disks.sparse(tmp_path / "disk")


@pytest.fixture
def spec_for(example, changed, disk):
    def make(consent=()):
        first = {"type": "ext4", "name": NAME, "device": disk}
        changes = {f"storage.filesystems[0].{key}": value for key, value in first.items()}
        return load(changed(example("lab"), changes | {"consent": {"overwrite": [*consent]}}))

    return make


def left(disk):
    """Leave ``disk`` as a format does that is killed right after its wipe."""
    note = Note(f"formatting ext4 {NAME} of cluster alpha")
    with blockdev.held(disk) as taken:
        blockdev.wipe(Runner(), taken, note)


def test_a_filesystem_whose_note_was_left_is_kept(disk, spec_for, monkeypatch):
    with monkeypatch.context() as patch, pytest.raises(Killed):
        patch.setattr(blockdev, "leave_note", lambda *_: (_ for _ in ()).throw(Killed))
        local.apply(Runner(), spec_for(), NAME)
    assert blockdev.read_note(disk).text
    uuid = disks.run("blkid", "-p", disk)
    todo = local.apply(Runner(), spec_for(), NAME)
    assert [change.action for change in todo.changes] == [Action.DELETE]
    assert disks.run("blkid", "-p", disk) == uuid
    assert not local.plan(Runner(), spec_for(), NAME)


def test_unknown_data_is_the_rest_of_a_run_only_behind_a_blank_first_page(disk, spec_for):
    left(disk)
    disks.write(disk, 20 * disks.MIB, b"half of an inode table")
    assert local.plan(Runner(), spec_for(), NAME).disruption is Disruption.NONE
    disks.write(disk, 0, b"a database on a raw disk")
    with pytest.raises(Refused, match="data written after an interrupted run"):
        local.plan(Runner(), spec_for(), NAME)


def test_a_note_on_the_copy_of_a_disk_says_nothing(disk, spec_for, monkeypatch):
    monkeypatch.setattr(identity, "identity", lambda _: "3600-one")
    left(disk)
    disks.write(disk, 20 * disks.MIB, b"x")
    assert local.plan(Runner(), spec_for(), NAME)
    monkeypatch.setattr(identity, "identity", lambda _: "3600-two")
    with pytest.raises(Refused, match="unknown data"):
        local.plan(Runner(), spec_for(), NAME)


@pytest.fixture
def on_lun(disk, example, changed, tmp_path):
    """Return a pillar whose first VM has ``disk``, filled from an image."""
    source, mount = tmp_path / "image.raw", tmp_path / "vmstore"
    source.write_bytes(b"boot sector".ljust(4096, b"\1") * 1024)
    (mount / "web1").mkdir(parents=True)
    disk_said = {"device": disk, "size": "64MiB", "source": str(source)}
    changes = {"storage.filesystems[0].mount": str(mount), "vms[0].disks": [disk_said]}
    return load(changed(example("lab"), changes))


def test_a_packed_source_leaves_the_disk_of_a_vm_untouched(disk, on_lun, tmp_path):
    vm, source = on_lun.vms[0], tmp_path / "packed.img"
    source.write_bytes(gzip.compress(b"disk"))
    before = Path(disk).read_bytes()
    with pytest.raises(KvmhaError, match="packed with gzip"):
        vm_disks.make_block(
            Runner(), on_lun, vm, vm.disks[0], source=str(source), on_progress=lambda _: None
        )
    assert zlib.crc32(Path(disk).read_bytes()) == zlib.crc32(before)


@pytest.mark.parametrize("when", ["converted", "written"])
def test_a_backup_that_was_restored_to_the_disk_of_a_vm_stays(disk, on_lun, monkeypatch, when):
    """It is smaller than the disk, so that the mark at the end still stands, and begins alike."""
    vm = on_lun.vms[0]
    source = vm.disks[0].source

    def make():
        vm_disks.make_block(
            Runner(), on_lun, vm, vm.disks[0], source=source, on_progress=lambda _: None
        )

    place, name = {"converted": (images, "fill_device"), "written": (disk_io, "write_at")}[when]
    real = getattr(place, name)

    def dying(*words, **more):
        real(*words, **more)
        raise Killed

    with monkeypatch.context() as patch, pytest.raises(Killed):
        patch.setattr(place, name, dying)
        make()
    record = json.loads(Path(on_lun.folder_of(vm), "disks.json").read_text())
    assert record["disks"][disk]["state"] in ("started", "filled")
    disks.write(disk, 0, Path(source).read_bytes()[: disks.MIB] + b"of last night")
    before = disks.digest(disk)
    with pytest.raises(Refused, match="contains"):
        make()
    assert disks.digest(disk) == before
