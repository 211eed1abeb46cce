"""Backups of a VM in a real libvirt and QEMU. It never boots: QEMU's monitor writes its disks."""

from __future__ import annotations

import errno
import json
import os
import shutil
import stat
import time
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from unittest.mock import patch

import pytest

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused, StalePlan
from kvmha.stack.vm_backup import on_node
from kvmha.stack.vm_backup.store import directory, store
from kvmha.stack.vm_backup.store import draft as store_draft
from kvmha.stack.vm_backup.take import take
from kvmha.stack.vm_backup.transfer import save as transfer_save
from kvmha.stack.vm_backup.transfer import stream
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.lock import ask_to_end, holder, vm_lock
from kvmha.unattended import backup_schedule, backups_due
from tests.support.backup_site import run, site

DISKS = [
    {"file": "a.qcow2", "size": "8MiB", "format": "qcow2"},
    {"file": "b.raw", "size": "1MiB"},
]


@pytest.fixture(scope="module")
def host():
    with site({"name": "saved", "memory": "32MiB", "disks": DISKS}, nas="18m") as made:
        yield made


@pytest.fixture
def vm(host):
    """The VM with new disks and without backups, paused."""
    xml, here = host.xml.read_text(), host.here
    run("qemu-img", "create", "-f", "qcow2", host.files / "a.qcow2", "8M")
    (host.files / "b.raw").write_bytes(b"raw!" * 2**18)
    host.virsh("create", "--paused")
    yield host
    if take.Running(host.here, host.vm).is_active():
        host.virsh("destroy")
    shutil.rmtree(host.backups, ignore_errors=True)
    shutil.rmtree(host.files.with_name(".tasks"), ignore_errors=True)
    (host.files / ".backups.json").unlink(missing_ok=True)
    (host.nas / "filler").unlink(missing_ok=True)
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
    (vm.files / "saved_VARS.fd.bak").write_text("an admin's copy")
    write(vm, "write -P 1 0 4M")
    first = vm.back_up()
    write(vm, "write -P 2 1M 64k")
    write(vm, "write -z 2M 64k")
    assert f"incremental on {first.name}" in take.plan(vm.here, "saved").text()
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
    with pytest.raises(KvmhaError, match=r"needs 8.* but only .* are free"):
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
    shutil.copytree(vm.backups, vm.nas / "former/saved")
    assert on_node.listing(vm.here).others == ("former",)
    listed = on_node.listing(vm.here, ("saved",), "former").backups
    assert ["missing" in entry.error for entry in listed] == [True, False]
    removed = replace(vm.here, cluster=replace(vm.here.cluster, vms=()))
    assert on_node.listing(removed, ("sa*",), "former").backups == listed
    assert not on_node.listing(removed, ("x*", "../*"), "former").backups
    with pytest.raises(KvmhaError, match="not the name"):
        on_node.listing(vm.here, (), "..")


def during_the_copy(monkeypatch, act):
    """Call ``act`` after the first disk of the next backup."""
    save = transfer_save.save

    def save_and_act(*given, **named):
        monkeypatch.setattr(transfer_save, "save", save)
        digest = save(*given, **named)
        act()
        return digest

    monkeypatch.setattr(transfer_save, "save", save_and_act)
    monkeypatch.setattr(tasks, "_CHECK_SECONDS", 0)


def test_a_start_during_the_backup_of_a_stopped_vm_discards_it(vm, monkeypatch):
    vm.virsh("destroy")
    during_the_copy(monkeypatch, Path(vm.files / "b.raw").touch)
    with pytest.raises(Refused, match="was started"):
        vm.back_up()
    assert vm.verify() == []


def test_a_cancelled_backup_is_no_failure(vm, monkeypatch):
    during_the_copy(monkeypatch, lambda: ask_to_end(str(vm.files), "for maintenance"))
    with pytest.raises(Refused, match="maintenance"):
        vm.back_up()
    assert (vm.verify(), vm.leftovers(), vm.history().backups.last.error) == ([], [], "")


def test_the_timer_takes_one_backup_in_a_process_of_its_own(vm, monkeypatch, tmp_path):
    monkeypatch.setattr(backups_due, "_own_vms", lambda _: [vm.vm])  # a stand-in for Pacemaker
    monkeypatch.setattr(backup_schedule, "POLL_SECONDS", 0.05)
    vm.set(every=timedelta(days=365))
    for _ in range(2):
        backup_schedule.Dispatcher(lambda: vm.here, tmp_path).run()
    assert (vm.verify(), vm.leftovers()) == ([vm.history().backups.good.backup], [])


def test_a_backup_waits_for_a_free_slot(vm):
    vm.virsh("destroy")
    here = replace(vm.here, tell=lambda line: ask_to_end(str(vm.files), line))
    with vm_lock(f"{vm.files.parent}/backup@1", "another backup"):
        with pytest.raises(Refused, match="waiting for"):
            take.back_up(here, "saved")
        vm.set(at_once=2)
        assert vm.back_up()


def test_a_full_nas_is_refused_before_the_freeze_and_recovers_by_expiry(vm):
    write(vm, "write -P 1 0 2M")
    vm.back_up()
    last = vm.back_up(full=True)
    (vm.nas / "filler").write_bytes(bytes(shutil.disk_usage(vm.nas).free))
    for function in (take.plan, take.back_up):
        with pytest.raises(KvmhaError, match="are free"):
            function(vm.here, "saved")
    assert vm.history().bitmaps == (last.bitmap,), "no export has begun"
    vm.set(keep=1)
    with store.in_use(vm.here.cluster, "saved"), pytest.raises(KvmhaError, match="are free"):
        vm.back_up()
    assert "expire first" in take.plan(vm.here, "saved").text()
    assert [last.name, vm.back_up().name] == store.names(vm.backups)


def test_a_backup_ends_at_the_reserve_of_the_cluster_filesystem(vm, monkeypatch):
    """The free space is a stand-in: the VM lies on this machine's disk."""
    usage = shutil.disk_usage

    def nearly_full(path):
        return usage(path) if path == vm.nas else usage(path)._replace(free=2**16)

    during_the_copy(monkeypatch, lambda: monkeypatch.setattr(shutil, "disk_usage", nearly_full))
    with pytest.raises(KvmhaError, match="down to its reserve"):
        vm.back_up()
    assert (vm.verify(), vm.leftovers()) == ([], [])
    with pytest.raises(KvmhaError, match="needs a reserve"):
        take.plan(vm.here, "saved")


def without(path, *keys):
    record = json.loads(path.read_text())
    path.write_text(json.dumps({key: record[key] for key in record.keys() - keys}))


def test_only_own_backups_expire_and_none_builds_on_those_of_the_first_release(vm):
    vm.set(keep=1)
    old = vm.back_up()
    without(vm.backups / old.name / "manifest.json", "identity", "size", "freeze_error")
    without(vm.files / ".backups.json", "identity")
    upgraded = vm.back_up()
    assert store.names(vm.backups) == [upgraded.name]

    vm.virsh("destroy")
    (vm.files / ".backups.json").unlink()  # as for a new VM of that name
    for draft in (f"{upgraded.identity}-busy", "abandoned"):
        (vm.backups / ".partial" / draft).mkdir()
    os.utime(vm.backups / ".partial/abandoned", (0, 0))
    new = vm.back_up()
    listed = {it.name: it.is_foreign for it in on_node.listing(vm.here).backups}
    assert (new.parent, listed) == ("", {upgraded.name: True, new.name: False})
    assert [it.name for it in vm.backups.glob(".partial/*")] == [f"{upgraded.identity}-busy"]


def test_a_deletion_takes_what_builds_on_the_backup(vm):
    first = vm.back_up()
    vm.virsh("destroy")
    removed = replace(vm.here, cluster=replace(vm.here.cluster, vms=()))
    second = vm.back_up()
    request = (removed, "saved", (second.name,), "")
    stale = on_node.plan_deletion(*request)
    vm.back_up()
    os.truncate(vm.backups / second.name / "vdb.qcow2", 2**19)
    assert [bool(it.error) for it in on_node.listing(removed).backups] == [False, True, True]
    with pytest.raises(StalePlan):
        on_node.delete(*request, stale.digest)
    todo = on_node.plan_deletion(*request)
    assert f"builds on {second.name}" in todo.text()
    with store.in_use(vm.here.cluster, "saved"), pytest.raises(Refused, match="in use"):
        on_node.delete(*request, todo.digest)
    on_node.delete(*request, todo.digest)
    assert {it.name for it in vm.backups.iterdir()} == {first.name, ".partial"}
    assert not on_node.plan_deletion(*request)
    assert "is missing" in take.plan(vm.here, "saved").text()


def test_only_what_a_restore_accepts_is_published(vm):
    vm.virsh("destroy")
    xml, variables = vm.xml.read_text(), vm.folder / "chosen.bin"
    variables.write_text("elsewhere")
    vm.xml.write_text(xml.replace("</os>", f"<nvram>{variables}</nvram></os>"))
    good = vm.back_up().name
    assert (vm.backups / good / "firmware/saved_VARS.fd").read_text() == "elsewhere"
    vm.set(keep=1)
    for old, new, error in (
        ("memory", "other", "a restore would refuse it"),
        ("</disk>", "<encryption format='luks'/></disk>", "is encrypted"),
    ):
        vm.xml.write_text(xml.replace(old, new))
        with pytest.raises(KvmhaError, match=error):
            vm.back_up()
    assert store.names(vm.backups) == [good]


def test_smb_may_refuse_a_rename_or_lose_writes(vm, monkeypatch, tmp_path):
    """Stand-ins: the rename, which a virus scanner delays once, and the kernel's statistics."""
    vm.virsh("destroy")
    rename, scanners = files.rename, [True]

    def strict_rename(old, new):
        assert not any(old in it.resolve().parents for it in Path("/proc/self/fd").iterdir())
        if scanners and scanners.pop():
            raise OSError(errno.EACCES, "a file is open")
        rename(old, new)

    def crash():
        store_draft.SMB_STATISTICS.write_text("1 session 1 share reconnects")
        with next(vm.backups.glob(".partial/*/vda.qcow2")).open("r+b") as disk:
            os.pwrite(disk.fileno(), b"stale", 2**16 - 8)

    monkeypatch.setattr(files, "rename", strict_rename)
    monkeypatch.setattr(store_draft, "SMB_STATISTICS", tmp_path / "Stats")
    during_the_copy(monkeypatch, crash)
    with pytest.raises(KvmhaError, match="has lost writes"):
        vm.back_up()
    during_the_copy(monkeypatch, store_draft.SMB_STATISTICS.unlink)
    assert [vm.back_up().name] == vm.verify()


def test_nothing_waits_long_for_a_dead_nas(vm, monkeypatch):
    """A sleep is the stand-in for a hard mount."""
    monkeypatch.setattr(store, "entries", lambda _: time.sleep(5))
    monkeypatch.setattr(directory, "CONTACT_SECONDS", 0.1)
    for function in (take.back_up, lambda here, _: on_node.listing(here)):
        with pytest.raises(KvmhaError, match="nas has not responded"):
            function(vm.here, "saved")
    assert "not responded" in vm.history().backups.last.error and not vm.history().bitmaps


def test_qemu_responds_while_the_copy_waits_for_the_nas(vm, monkeypatch):
    """virsh stands in for a slow write. To stop its CPUs, QEMU awaits all NBD requests."""

    def suspend(_stream, start, _length, how):
        if (start, how) == (0, stream._BEGIN_WRITING):
            commands = "resume saved; suspend saved"
            vm.here.runner.run(["virsh", "--connect", vm.here.uri, commands], timeout=20)

    write(vm, "write -P 1 0 8M")
    monkeypatch.setattr(stream, "_sync_range", suspend)
    assert_equal(vm, vm.back_up())


def test_the_preview_of_a_deletion_leaves_no_file(host):
    assert not on_node.plan_deletion(host.here, "misspelt", ("20270101T000000Z",))
    assert not list(host.files.parent.glob(".misspelt*"))


@pytest.mark.slow
def test_a_nas_that_hangs_during_the_copy_holds_nothing_of_the_cluster(vm, monkeypatch, tmp_path):
    """A frozen ext4 is the stand-in: as with NFS, no signal ends a process that writes to it."""
    run("mkfs.ext4", "-q", tmp_path / "disk", "32M")
    run("mount", "-o", "loop", tmp_path / "disk", vm.nas)
    try:
        first = vm.back_up()
        write(vm, "write -P 1 0 1M")
        during_the_copy(monkeypatch, lambda: run("fsfreeze", "--freeze", vm.nas))
        try:
            with patch.object(tasks, "STALL_SECONDS", 4), pytest.raises(KvmhaError):
                vm.back_up()
            assert "has not responded" in vm.history().backups.last.error
            assert (vm.leftovers(), holder(str(vm.files))) == ([".partial"], "")
        finally:
            run("fsfreeze", "--unfreeze", vm.nas)
        second = vm.back_up()
        assert (second.parent, vm.leftovers(), len(vm.verify())) == (first.name, [], 2)
        assert_equal(vm, second)
    finally:
        run("umount", "--lazy", vm.nas)
