"""Backups and proofs under a real libvirt, of files that somebody else has changed."""

from __future__ import annotations

import os
import shutil

import pytest

from kvmha.core.errors import KvmhaError, Refused, UnsafePath
from kvmha.core.values import MIB
from kvmha.stack.vm_backup.proof import boot, proof
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.store.draft import Draft
from kvmha.stack.vm_backup.store.source import find
from kvmha.stack.vm_backup.transfer.load import Damaged
from tests.contract.stack.vms.files.guard.test_guard import (
    Marker,
    qcow2,
    with_backing,
    with_data_file,
)
from tests.support import backup_site
from tests.support.backup_site import run
from tests.support.real.saved_vms import after_each, reseal

NAME = f"trusted{os.getpid()}"
DISK = {"file": "a.qcow2", "format": "qcow2", "size": "1MiB"}
VM = {"name": NAME, "memory": "32MiB", "heartbeat": "serial", "disks": [DISK]}


@pytest.fixture(scope="module")
def daemon():
    with backup_site.site(VM, nas="") as made:
        yield made


@pytest.fixture
def site(daemon):
    qcow2(daemon.files / "a.qcow2")
    yield daemon
    shutil.rmtree(daemon.backups.parent, ignore_errors=True)
    (daemon.files / ".backups.json").unlink(missing_ok=True)


@pytest.fixture
def marker(tmp_path):
    yield (made := Marker(tmp_path / "marker"))
    os.close(made.events)


def as_link(path, target):
    path.unlink()
    path.symlink_to(target)


@pytest.mark.parametrize("change", [with_data_file, as_link])
def test_a_proof_opens_no_file_that_a_backup_names_after_its_check(
    site, marker, monkeypatch, change
):
    for place in ("SCRATCH", "SOCKETS", "QEMU_LOGS"):
        monkeypatch.setattr(boot, place, site.folder / "proofs")
    saved = site.backups / site.back_up().name / "vda.qcow2"
    after_each(monkeypatch, boot.Boot, "_write_scratch", lambda: change(saved, marker.path))
    monkeypatch.setattr(boot, "_while_running", lambda *_: None)
    assert "is damaged" in proof.prove(site.here, NAME).error
    assert not marker.was_opened()


@pytest.mark.parametrize("change", [with_backing, with_data_file])
def test_a_stopped_vm_puts_no_file_of_the_host_into_its_backup(site, marker, change):
    change(site.files / "a.qcow2", marker.path)
    with pytest.raises(Refused, match=r"a\.qcow2 refers to"):
        site.back_up()
    assert not marker.was_opened() and not store.names(site.backups)


def test_a_stopped_linked_clone_is_saved_with_its_template(site):
    (template := site.files.with_name("template")).write_bytes(b"\1" * MIB)
    with_backing(site.files / "a.qcow2", "../template")
    run("qemu-img", "compare", template, site.backups / site.back_up().name / "vda.qcow2")


def test_no_link_leads_a_backup_off_its_storage(site, tmp_path):
    folder = store.folder_of(site.here.cluster, NAME)
    for link in (folder.parent, folder, folder / ".partial"):
        link.parent.mkdir(exist_ok=True)
        link.symlink_to(tmp_path)
        with pytest.raises(KvmhaError, match="a symbolic link"):
            site.back_up()
        with pytest.raises(UnsafePath, match="a symbolic link"):
            Draft.begin(folder, "id")  # the link is newer than the look at the folder
        link.unlink()
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    ("count", "size", "why"), [(33, 1, "more than 32 files"), (5, MIB, "it is too large")]
)
def test_a_backup_has_few_and_small_files_of_a_tpm(site, count, size, why):
    folder = site.backups / site.back_up().name
    (tpm := folder / "firmware/tpm/tpm2").mkdir(parents=True)
    (folder / "SHA256SUMS").unlink()
    for number in range(count):
        if number == count - 1:
            reseal(folder)
            assert len(find(site.here.cluster, NAME).tpm) == number
        (tpm / f"tpm{number}").write_bytes(bytes(size))
    reseal(folder)
    with pytest.raises(Damaged, match=why):
        find(site.here.cluster, NAME)


def test_a_large_manifest_is_not_read(site):
    os.truncate(site.backups / site.back_up().name / store.MANIFEST, 2 * MIB)
    with pytest.raises(Damaged, match="exceeds the limit of 1MiB"):
        find(site.here.cluster, NAME)
