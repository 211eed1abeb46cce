"""A restore as a task: room, cancellation, outcome, namesakes, and odd backups. No VM runs."""

from __future__ import annotations

import os
import shutil
from collections import defaultdict
from dataclasses import replace
from types import SimpleNamespace

import pytest

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.operations.vm.restore import on_node
from kvmha.operations.vm.restore import stop as restore_stop
from kvmha.stack.host.room import NoRoom
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.store.source import find
from kvmha.stack.vm_backup.transfer.load import Damaged
from kvmha.stack.vm_backup.transfer.nbd import served
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files.tasks.lock import ask_to_end
from kvmha.stack.vms.files.tasks.record import CANCELLED, RESTORE
from kvmha.stack.vms.files.tasks.tasks import Cancelled, latest
from tests.contract.operations.vm.restore.test_on_node import FULL, LATER, backup, data_of, deployed  # noqa: F401
from tests.support.real import disks
from tests.support.real.disks import MIB, run
from tests.support.real.saved_vms import after_each, reseal, tree


def edit_xml(site, old: str, new: str) -> None:
    path = site.folder("web1") / "web1.xml"
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new, 1))


def test_a_vm_that_does_not_fit_twice_gives_up_its_disks_after_the_verification(site, monkeypatch):
    folder, layer = site.folder("web1"), backup(site, FULL) / "sda.qcow2"
    (folder / "system.raw").write_bytes(b"x" * MIB)

    def small_filesystem(_path):
        used = sum(path.stat().st_blocks * 512 for path in folder.iterdir())
        return SimpleNamespace(total=5 * MIB // 2, free=5 * MIB // 2 - used)

    monkeypatch.setattr(shutil, "disk_usage", small_filesystem)
    with pytest.raises(NoRoom, match=f"restore_vm web1 backup={LATER} delete_first=True test=True"):
        site.preview("web1")
    with pytest.raises(NoRoom, match="or grow the filesystem"):
        site.preview("web1", to="web2")
    before, intact = tree(folder), layer.read_bytes()
    disks.write(str(layer), 330_000, b"x")
    with pytest.raises(Damaged):
        site.restore("web1", delete_first=True)
    assert tree(folder) == before
    layer.write_bytes(intact)
    after_each(monkeypatch, on_node, "load", lambda: kept.append([*folder.glob("system*")]))
    kept = []
    site.restore("web1", delete_first=True)
    assert data_of(site, "web1") == {2} and kept == [[], []]


def test_a_success_is_told_even_after_a_repetition_that_was_cancelled_without_harm(
    site, monkeypatch
):
    folder = site.folder("web1")
    assert not site.preview("web1").notes
    site.restore("web1")
    assert f"restored from backup {LATER}" in latest(str(folder), RESTORE).outcome
    before = tree(folder)
    after_each(monkeypatch, on_node, "load", lambda: ask_to_end(str(folder), "by a test"))
    with pytest.raises(Cancelled):
        site.restore("web1")
    assert tree(folder) == before and latest(str(folder), RESTORE).state == CANCELLED
    assert "has succeeded already" in site.preview("web1").notes[0]


def test_a_clone_keeps_its_backup_from_expiry_and_only_children_touch_the_nas(site, monkeypatch):
    def expire():
        with pytest.raises(Refused, match="in use"), store.unused(site.here.cluster, "web1"):
            pass

    def noting(call):
        return lambda path, *args, **keys: paths.append(str(path)) or call(path, *args, **keys)

    paths = []
    after_each(monkeypatch, on_node, "load", expire)
    for name in ("open", "stat", "lstat", "listdir", "scandir"):
        monkeypatch.setattr(os, name, noting(getattr(os, name)))
    site.restore("web1", to="web2")
    assert paths and not [path for path in paths if "nas" in path.split("/")]
    assert "under vms: {name: web2" in latest(str(site.folder("web2")), RESTORE).outcome


def test_with_backups_of_a_namesake_the_user_chooses(site):
    cluster = site.here.cluster
    store.give_id(cluster, cluster.vms[0])
    reseal(backup(site, FULL), identity="former")
    reseal(backup(site, LATER), identity=store.identity(cluster, "web1").id)
    for to in ("", "web2"):
        with pytest.raises(Refused, match=f"{LATER} of the present web1; {FULL} of a former"):
            site.preview("web1", to=to)
    assert f"its newest is {FULL}" in site.preview("web1", backup=LATER).notes[0]
    assert "is of another VM named web1" in site.preview("web1", backup=FULL).notes[0]
    assert find(cluster, "web1", prefer_own=True).name == LATER
    reseal(backup(site, LATER), identity="third")
    with pytest.raises(Refused, match="2 VMs named web1 have backups"):
        site.preview("web1")
    reseal(backup(site, LATER), identity="former")
    assert LATER in site.preview("web1").changes[0].new


def test_a_disk_that_the_saved_xml_lacks_and_a_stray_file_do_not_matter(site):
    later, root = backup(site, LATER), site.xml("web1")
    root.find("devices").remove(root.xpath("devices/disk[target/@dev='sda']")[0])
    (later / "domain.xml").write_text(domain.render(root))
    stray = site.folder("web1") / "web1_VARS.fd.bak"
    for path in (stray, later / "firmware" / stray.name):
        path.write_text("a copy")
    reseal(later)
    assert site.restore("web1", to="web2")["disks"][1]["bus"] == "scsi"
    site.restore("web1")
    stray.unlink()  # it is still there
    assert data_of(site, "web1") == data_of(site, "web2") == {2}


def test_an_encrypted_disk_is_only_cloned(site):
    saved = store.manifest(backup(site, FULL).parent, FULL).disks
    reseal(backup(site, FULL), disks=(saved[0], replace(saved[1], is_encrypted=True)))
    edit_xml(site, "</disk>", '<encryption format="luks"/></disk>')
    with pytest.raises(Refused, match="encrypted disk vda, sda of web1 in place"):
        site.preview("web1", backup=FULL)
    assert "sda was encrypted" in site.preview("web1", backup=FULL, to="web2").notes[0]


def test_a_disk_that_was_converted_and_moved_is_restored_as_it_is_now(site, changed):
    old, new = site.folder("web1") / "system.raw", site.folder("system.qcow2")
    run("qemu-img", "convert", "-O", "qcow2", str(old), str(new))
    old.unlink()
    edit_xml(site, str(old), str(new))
    edit_xml(site, 'type="raw"', 'type="qcow2"')
    site.document = changed(site.document, {"vms[0].disks[0].file": str(new)})
    site.restore("web1")
    assert data_of(site, "web1") == {2} and not old.exists()


def test_a_qemu_that_pacemaker_does_not_know_prevents_the_exchange(site, monkeypatch):
    monkeypatch.setattr(restore_stop, "_UNLOCK_SECONDS", 0)
    file = {"driver": "file", "filename": str(site.folder("web1") / "system.raw")}
    with (
        served(site.here.runner, {"driver": "raw", "file": file}),
        pytest.raises(Refused, match="a QEMU still writes to"),
    ):
        site.restore("web1")
    assert data_of(site, "web1") == {3}


def test_a_half_restored_vm_is_not_deployed_and_starts_when_it_is_whole(site, monkeypatch):
    seen = []

    def noting(verb):
        return lambda *_: seen.append((verb, data_of(site, "web1"))) or Plan()

    stop = Plan((Change(Action.RUN, "vm:web1", None, "shut down", Disruption.RESOURCE_RESTART),))
    resource = defaultdict(bool, id="vm-web1", managed=True)
    status = {"quorate": True, "nodes": {}, "resources": [resource]}
    monkeypatch.setattr(restore_stop.pacemaker, "status", lambda _: status)
    monkeypatch.setattr(on_node.vm_power, "plan_stop", lambda *_: Plan() if seen else stop)
    monkeypatch.setattr(on_node.vm_power, "stop", noting("stop"))
    monkeypatch.setattr(on_node.vm_power, "start", noting("start"))
    with monkeypatch.context() as crash:
        after_each(crash, on_node.files, "rename", lambda: 1 / 0)
        with pytest.raises(ZeroDivisionError):
            site.restore("web1")
    monkeypatch.setattr(on_node.vm_power, "stop", lambda *_: Plan())
    with pytest.raises(KvmhaError, match=f"not finished.*restore_vm web1 backup={LATER}"):
        site.deploy("web1")
    site.restore("web1")
    site.restore("web1", backup=FULL)  # now of a VM that is meant to be stopped
    assert seen == [("stop", {3}), ("start", {2})] and not site.deploy("web1")
