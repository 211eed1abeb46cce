"""Proofs under a real libvirt, of a guest that is one boot sector."""

from __future__ import annotations

import os
import re
import shutil
import signal
import time
from dataclasses import replace
from datetime import timedelta
from fnmatch import fnmatch
from pathlib import Path
from unittest.mock import Mock

import pytest

from kvmha.core.errors import Refused
from kvmha.core.values import MIB, MILLISECOND
from kvmha.stack.host import host
from kvmha.stack.vm_backup import schedule
from kvmha.stack.vm_backup.proof import boot, proof
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.store.source import find
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.libvirt.processes import guests
from lab import guest
from tests.support import backup_site
from tests.support.backup_site import run
from tests.support.real import disks
from tests.support.real.saved_vms import reseal

DISK = {"file": "a.qcow2", "format": "qcow2", "size": "256GiB", "bus": "ide"}
VM = {"name": f"proved{os.getpid()}", "memory": "32MiB", "heartbeat": "serial", "disks": [DISK]}
NAME = VM["name"]


@pytest.fixture(scope="module")
def daemon():
    with backup_site.site(VM, nas="") as made:
        (sector := made.folder / "sector").write_bytes(guest.boot_sector())
        run("qemu-img", "convert", "-O", "qcow2", sector, made.files / "a.qcow2")
        run("qemu-img", "resize", made.files / "a.qcow2", "256G")
        yield made


@pytest.fixture
def site(daemon, monkeypatch):
    """Yield a VM with one backup and no proof."""
    for place in ("SCRATCH", "SOCKETS"):
        monkeypatch.setattr(boot, place, daemon.folder / "proofs")
    monkeypatch.setattr(boot, "QEMU_LOGS", daemon.folder)
    monkeypatch.setattr(boot, "_BEATS", 1)
    daemon.back_up()
    yield daemon
    shutil.rmtree(daemon.backups)
    (daemon.files / ".backups.json").unlink()
    assert f"proof@{NAME}" not in guests() and not any(daemon.folder.glob("proofs/*"))


def untried(site, why: str, here=None) -> None:
    with pytest.raises(Refused, match=f"could not be tried: .*{why}"):
        proof.prove(here or site.here, NAME)
    assert not site.history().proofs.last.time


def test_memory_that_running_guests_may_still_claim_is_not_spare(site, monkeypatch):
    monkeypatch.setattr(host, "memory", lambda _: 300 * MIB)
    monkeypatch.setattr(proof, "guest_processes", list)
    assert proof.provable(site.here, NAME)
    monkeypatch.setattr(proof, "guest_processes", lambda: [(NAME, 0)])
    untried(site, r"needs 288MiB of memory, but \S+ has 268MiB to spare")


def test_a_backup_that_boots_but_is_damaged_fails(site):
    (layer,) = site.backups.glob("2*/*.qcow2")
    disks.write(str(layer), 60_000, b"x")
    attempt = proof.prove(site.here, NAME)
    assert "checksum is wrong" in attempt.error and site.history().proofs.last == attempt
    assert "boot kvmha" in (site.folder / f"proof@{NAME}-serial.log").read_text()


def test_the_backup_of_a_mute_guest_is_verified_once_in_each_interval(site, monkeypatch):
    """The boot is a stand-in."""
    monkeypatch.setattr(boot.Boot, "run", Mock(side_effect=boot.Silent("no answer")))
    settings = replace(site.here.cluster.vm_backups, prove_every=timedelta(days=365))
    spec = replace(site.here.cluster, vms=(replace(site.vm, heartbeat=""),), vm_backups=settings)
    here = replace(site.here, cluster=spec)
    disks.write(str(next(site.backups.glob("2*/*.qcow2"))), 60_000, b"x")
    assert "checksum is wrong" in proof.prove(here, NAME).error
    site.back_up()
    with pytest.raises(Refused, match="checksums are right"):
        proof.prove(here, NAME)
    past = site.history()
    assert not past.proofs.good.time and not past.proofs.last.error
    assert schedule.due(spec, NAME, past, past.proofs.last.time) == []


def test_damage_is_not_built_on_after_the_proof_of_an_older_backup(site, monkeypatch):
    """The boot is a stand-in."""
    monkeypatch.setattr(boot.Boot, "run", Mock())
    older, newer = store.names(site.backups)[0], site.back_up()
    disks.write(str(next(site.backups.glob(f"{newer.name}/*.qcow2"))), 60_000, b"x")
    assert proof.prove(site.here, NAME).error and not proof.prove(site.here, NAME, older).error
    why = schedule.why_full(site.here.cluster, NAME, [newer], site.history(), newer.time)
    assert why == f"{newer.name} is damaged"


@pytest.mark.slow
def test_a_chain_of_a_large_disk_that_is_longer_than_libvirt_allows_is_proven(site):
    full = last = store.manifest(site.backups, store.names(site.backups)[0])
    file, empty = f"{full.disks[0].target}.qcow2", site.folder / "empty"
    run("qemu-img", "create", "-fqcow2", "-Fqcow2", "-ub", f"../{full.name}/{file}", empty, "256G")
    saved = (replace(full.disks[0], is_incremental=True),)
    for year in range(3000, 3210):
        last = replace(last, name=f"{year}0101T000000Z", parent=last.name, disks=saved)
        store.write((folder := site.backups / last.name) / store.MANIFEST, last)
        shutil.copy(site.backups / full.name / "domain.xml", folder)
        (folder / file).write_bytes(
            empty.read_bytes().replace(full.name.encode(), last.parent.encode())
        )
        reseal(folder)
    assert proof.prove(site.here, NAME, last.name).error == ""
    assert site.history().proofs.good.backup == last.name


@pytest.mark.slow
def test_a_proof_ends_when_memory_runs_short(site, monkeypatch):
    monkeypatch.setattr(boot, "_BEATS", 3)
    monkeypatch.setattr(host, "memory", lambda _: 0 if f"proof@{NAME}" in guests() else 1 << 40)
    untried(site, "of memory")


@pytest.mark.slow
def test_silence_fails_only_a_guest_that_can_answer(site, monkeypatch):
    def impatient(**keys):
        cluster = site.here.cluster
        vms, deadlines = (
            (replace(site.vm, start_timeout=MILLISECOND, **keys),),
            replace(cluster.deadlines, heartbeat=MILLISECOND),
        )
        return replace(site.here, cluster=replace(cluster, vms=vms, deadlines=deadlines))

    monkeypatch.setattr(boot, "_BEATS", 3)
    with pytest.raises(Refused, match="neither a guest agent nor a heartbeat"):
        proof.prove(impatient(heartbeat=""), NAME)
    assert "nor the console responds" in proof.prove(impatient(), NAME).error


@pytest.mark.slow
def test_a_nas_that_hangs_during_the_boot_fails_no_proof_and_keeps_no_qemu(site, monkeypatch):
    def standin_statvfs(path, real=os.statvfs):
        """Hang on the NAS, and so do the caller's qemu-nbd."""
        if Path(path) == site.backups:
            for server in run("pgrep", "-P", os.getpid(), "qemu-nbd").split():
                os.kill(int(server), signal.SIGSTOP)
            (site.folder / "hangs").touch()
            time.sleep(600)
        return real(path)

    monkeypatch.setattr(os, "statvfs", standin_statvfs)
    monkeypatch.setattr(tasks, "STALL_SECONDS", 15)
    untried(site, "has not responded")
    assert (site.folder / "hangs").exists()


@pytest.mark.slow
def test_apparmor_lets_qemu_open_the_socket(site, monkeypatch):
    monkeypatch.undo()
    made = boot.Boot(site.here, site.vm, find(site.here.cluster, NAME))
    argv = [
        "/usr/lib/libvirt/virt-aa-helper",
        "-d",
        "-r",
        "-u",
        f"libvirt-{made.root.findtext('uuid')}",
    ]
    made.root.find("devices").clear()
    rules = site.here.runner.run(argv, stdin=domain.render(made.root)).output
    patterns = re.findall(r'"(?:/var)?(/run/.*)" rw', rules)
    assert any(fnmatch(str(made.socket("vda")), pattern) for pattern in patterns), rules
