"""Backups of a VM in a real libvirt and QEMU. It never boots: QEMU's monitor writes its disks."""

from __future__ import annotations

import json
import shutil
import stat
from pathlib import Path
from unittest.mock import Mock

import pytest

from kvmha.core.errors import KvmhaError, Refused
from kvmha.vm_backup import system_node
from kvmha.vm_backup.take import system as system_backup
from kvmha.vm_backup.take import system_images, system_turn
from kvmha.vms.system_lock import vm_lock
from tests.backup_site import run, site

DISKS = [
    {"file": "a.qcow2", "size": "8MiB", "format": "qcow2"},
    {"file": "b.raw", "size": "1MiB"},
]


@pytest.fixture(scope="module")
def host():
    with site({"name": "saved", "memory": "32MiB", "disks": DISKS}, nas="16m") as made:
        yield made


@pytest.fixture
def vm(host):
    """The VM with new disks and without backups, paused."""
    xml, here = host.xml.read_text(), host.here
    run("qemu-img", "create", "-f", "qcow2", host.files / "a.qcow2", "8M")
    (host.files / "b.raw").write_bytes(b"raw!" * 2**18)
    host.virsh("create", "--paused")
    yield host
    if system_backup.Running(host.here, host.vm).is_active():
        host.virsh("destroy")
    shutil.rmtree(host.backups, ignore_errors=True)
    (host.files / ".backups.json").unlink(missing_ok=True)
    system_turn.PAUSED.unlink(missing_ok=True)
    host.xml.write_text(xml)
    host.here = here


def write(vm, command):
    device = "/machine/peripheral/virtio-disk0/virtio-backend"
    for text in (command, "flush"):
        vm.virsh("qemu-monitor-command", "--hmp", f'qemu-io -d {device} "{text}"')


def assert_equal(vm, manifest, file="a.qcow2"):
    for target, own in (("vda", file), ("vdb", "b.raw")):
        saved = vm.backups / manifest.name / f"{target}.qcow2"
        run("qemu-img", "compare", "-U", saved, vm.files / own)


def bitmaps(path):
    info = json.loads(run("qemu-img", "info", "--output=json", path))
    return [bitmap["name"] for bitmap in info["format-specific"]["data"].get("bitmaps", [])]


def test_changes_are_saved_while_the_vm_runs_and_while_it_is_stopped(vm):
    (vm.files / "saved_VARS.fd").write_text("variables")
    write(vm, "write -P 1 0 4M")
    first = vm.back_up()
    write(vm, "write -P 2 1M 64k")
    write(vm, "write -z 2M 64k")
    assert f"incremental on {first.name}" in system_backup.plan(vm.here, "saved").text()
    second = vm.back_up()
    assert (second.parent, [it.is_incremental for it in second.disks]) == (
        first.name,
        [True, False],
    )
    assert (vm.backups / second.name / "vda.qcow2").stat().st_size < 2**19
    assert_equal(vm, second)
    assert vm.leftovers() == []

    write(vm, "write -P 3 5M 64k")
    vm.virsh("destroy")
    third = vm.back_up()
    assert (third.parent, third.is_quiesced) == (second.name, True)
    assert_equal(vm, third)
    assert bitmaps(vm.files / "a.qcow2") == [second.bitmap] == list(vm.history().bitmaps)
    assert len(vm.verify()) == 3
    assert set(third.checksums) == {
        "vda.qcow2",
        "vdb.qcow2",
        "domain.xml",
        "firmware/saved_VARS.fd",
    }
    for path in (vm.backups, *(vm.backups / third.name / file for file in third.checksums)):
        assert not stat.S_IMODE(path.stat().st_mode) & 0o077, path

    vm.set(keep=1)
    assert vm.back_up().parent and len(vm.verify()) == 4, "it builds on all of them"
    assert [vm.back_up(full=True).name] == vm.verify()


def test_after_a_snapshot_the_backup_is_full_and_no_bitmap_stays_below(vm):
    write(vm, "write -P 1 0 1M")
    vm.back_up()
    specs = [f"vda,file={vm.files}/top.qcow2", "vdb,snapshot=no"]
    vm.virsh(
        "snapshot-create-as", "--disk-only", "--no-metadata", *(f"--diskspec={it}" for it in specs)
    )
    write(vm, "write -P 2 2M 64k")
    after = vm.back_up()
    assert not after.parent
    assert_equal(vm, after, "top.qcow2")
    vm.virsh("destroy")
    assert (bitmaps(vm.files / "a.qcow2"), bitmaps(vm.files / "top.qcow2")) == ([], [after.bitmap])


def test_a_full_or_missing_target_harms_nothing_and_loses_no_change(vm):
    first = vm.back_up()
    write(vm, "write -P 1 0 8M")
    (vm.nas / "filler").write_bytes(bytes(10 << 20))
    with pytest.raises(KvmhaError, match="nas is full"):
        vm.back_up()
    (vm.nas / "filler").unlink()
    assert (vm.verify(), vm.leftovers()) == ([first.name], [])

    vm.set(directory=str(vm.folder / "lib"))
    with pytest.raises(KvmhaError, match="is not mounted"):
        vm.back_up()
    assert not (vm.folder / "lib" / first.cluster).exists()
    assert "is not mounted" in vm.history().backups.last.error
    assert vm.history().backups.good.backup == first.name

    vm.set(directory=str(vm.nas))
    second = vm.back_up()
    assert second.parent == first.name
    assert_equal(vm, second)


def test_a_damaged_backup_is_listed_as_such_and_not_built_on(vm):
    first = vm.back_up()
    vm.virsh("destroy")
    (vm.backups / first.name / "vda.qcow2").unlink()
    assert not vm.back_up().parent
    shutil.copytree(vm.backups, vm.nas / "former/gone")
    assert system_node.listing(vm.here).others == ("former",)
    listed = system_node.listing(vm.here, ("gone",), "former").backups
    assert [entry.error.rpartition("/")[2] for entry in listed] == ["vda.qcow2 is missing", ""]
    with pytest.raises(KvmhaError, match="not the name"):
        system_node.listing(vm.here, (), "..")


def during_the_copy(monkeypatch, act):
    copy = system_images.copy_all
    monkeypatch.setattr(system_images, "copy_all", lambda *given: (copy(*given), act()))


def test_a_start_during_the_backup_of_a_stopped_vm_discards_it(vm, monkeypatch):
    vm.virsh("destroy")
    during_the_copy(monkeypatch, Path(vm.files / "b.raw").touch)
    with pytest.raises(Refused, match="was started"):
        vm.back_up()
    assert vm.verify() == []


def test_maintenance_ends_a_backup_and_that_is_no_failure(vm, monkeypatch):
    def end():
        system_turn.pause_backups()
        system_backup.Running(vm.here, vm.vm).abort()

    during_the_copy(monkeypatch, end)
    with pytest.raises(Refused, match="maintenance"):
        vm.back_up()
    assert (vm.verify(), vm.leftovers(), vm.history().backups.last.error) == ([], [], "")


def test_a_backup_waits_for_a_free_slot(vm, monkeypatch):
    vm.virsh("destroy")
    monkeypatch.setattr(system_turn, "pause", Mock(side_effect=TimeoutError))
    with vm_lock(f"{vm.files.parent}/backup@1", "another backup"):
        with pytest.raises(TimeoutError):
            vm.back_up()
        vm.set(at_once=2)
        assert vm.back_up()
