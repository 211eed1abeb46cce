"""Backups after a file has changed behind kvmha's back, with a real libvirt and QEMU."""
# ruff: noqa: F811 - the fixtures are imported

from __future__ import annotations

import tempfile

import pytest

from kvmha.operations.vm.restore import on_node as restores
from kvmha.operations.vm.restore import survey
from kvmha.stack.vm_backup import on_node
from kvmha.stack.vm_backup.store import source, store
from kvmha.stack.vm_backup.transfer.load import Damaged
from tests.contract.stack.vm_backup.test_on_node import assert_equal, host, vm  # noqa: F401
from tests.support.real import disks


def attempts(vm):
    return store.history(vm.here.cluster, vm.here.vm("saved")).backups


def test_a_deleted_backup_is_not_the_last_one(vm):
    first, second = vm.back_up(), vm.back_up()
    for doomed, left in ((second, first.time), (first, 0)):
        request = (vm.here, "saved", (doomed.name,), "")
        on_node.delete(*request, on_node.plan_deletion(*request).digest)
        assert attempts(vm).good.time == attempts(vm).last.time == left
    assert not vm.back_up().parent


def test_a_list_checks_the_xml_that_backups_share_only_once(vm, monkeypatch, tmp_path):
    made = [vm.back_up().name for _ in range(3)]
    checks = tmp_path / "checks"  # a child process makes the list
    checks.mkdir()
    monkeypatch.setattr(source, "hardware", lambda *_: tempfile.mkdtemp(dir=checks))
    source._check_domain.cache_clear()
    assert [it.name for it in on_node.listing(vm.here).backups if not it.error] == made
    assert len(list(checks.iterdir())) == 2  # the full one has other disks


def test_damage_that_a_restore_finds_is_listed_and_not_built_on_until_it_is_mended(vm, monkeypatch):
    def restore():
        request = survey.Request("saved", last.name, to="clone")
        restores.restore(vm.here, request, restores.preview(vm.here, request).plan.digest)

    def damaged():
        return [it.name for it in on_node.listing(vm.here).backups if it.error]

    monkeypatch.setattr(survey, "_folder", lambda *_: vm.files.with_name("clone"))
    first, second, last = (vm.back_up() for _ in range(3))
    file = str(vm.backups / second.name / "vda.qcow2")
    disks.write(file, 60_000, b"x")
    with pytest.raises(Damaged, match="checksum is wrong"):
        restore()
    assert damaged() == [second.name, last.name]
    assert attempts(vm).good.time == first.time and "wrong data" in attempts(vm).last.error
    preview = restores.preview(vm.here, survey.Request("saved", to="clone"))
    assert f"has found {second.name}/vda.qcow2 damaged" in preview.plan.text()
    assert not vm.back_up().parent
    disks.write(file, 60_000, b"\0")
    restore()
    assert damaged() == []


@pytest.mark.parametrize(("full", "runs"), [(False, False), (True, True)])
def test_a_backup_is_right_after_an_older_copy_of_a_disk_was_put_back(vm, full, runs):
    file = vm.files / "a.qcow2"
    vm.back_up()
    vm.virsh("destroy")
    older = file.read_bytes()
    disks.run("qemu-io", "-c", "write -P 1 1M 64k", str(file))
    vm.back_up(full=full)
    file.write_bytes(older)
    disks.run("qemu-io", "-c", "write -P 2 2M 128k", str(file))
    if runs:
        vm.virsh("create", "--paused")
    assert_equal(vm, last := vm.back_up())
    assert last.parent
