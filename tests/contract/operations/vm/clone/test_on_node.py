"""Clones of a VM in a real libvirt and QEMU with disk leases. QEMU's monitor writes its disks."""

from __future__ import annotations

import os
import shutil
import signal
from dataclasses import replace
from pathlib import Path

import pytest
from lxml import etree

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.runner import Runner
from kvmha.operations.vm.clone.on_node import Request, abandon, clone, preview
from kvmha.stack.host.room import NoRoom
from kvmha.stack.node_calls import Minion
from kvmha.stack.pillar import load
from kvmha.stack.vm_backup.take import running
from kvmha.stack.vms.actions.definition import definition
from kvmha.stack.vms.actions.snapshots import snapshots
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.files import images
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.lock import ask_to_end
from tests.contract.operations.vm.snapshot.test_on_node import BASES, write
from tests.contract.stack.vms.actions.test_running_disks import MINION
from tests.support.backup_site import run
from tests.support.real.snapshot_site import opened

WEB2 = Request("web1", "web2")
ONLINE = {"in_ccm": "true", "crmd": "online", "join": "member", "expected": "member"}
TPM = "tpm/tpm2/tpm2-00.permall"


@pytest.fixture(scope="module")
def host(example, tmp_path_factory):
    pillar, folder = example("lab"), tmp_path_factory.mktemp("c")
    pillar["vms"][0]["disks"] = [{"file": name, "size": "1MiB"} for name in BASES]
    with opened(pillar, folder) as site, pytest.MonkeyPatch.context() as patch:
        inside = f"/proc/{(folder / 'pid').read_text().strip()}/root"
        patch.setattr(running, "PRIVATE", Path(inside, "var/lib/libvirt/qemu"))
        site.here = replace(site.here, minion=Minion(pillar={"kvmha": pillar}))
        for stopped, text in site._cibs.items():
            root = etree.XML(text)
            root.attrib.update({"have-quorum": "1", "dc-uuid": "1"})
            etree.SubElement(root.find(".//nodes"), "node", id="1", uname="ha-host1")
            etree.SubElement(root.find("status"), "node_state", ONLINE, id="1", uname="ha-host1")
            site._cibs[stopped] = etree.tostring(root).decode()
        yield site


@pytest.fixture
def site(host):
    """web1 runs, and has written sector 1."""
    xml = host.xml.read_text()
    for name in BASES:
        run("qemu-img", "create", "-f", name.split(".")[1], host.home / name, "1M")
    host.start(paused=True)
    write(host, 1)
    yield host
    host.stop()
    for folder in host.cib.parent.glob("*/web?"):
        shutil.rmtree(folder)
    host.home.mkdir()
    host.xml.write_text(xml)


def sectors(folder: Path) -> set[int]:
    """Return the sectors that are filled on both disks of a clone."""
    run("qemu-img", "compare", "-f", "raw", "-F", "qcow2", *(folder / name for name in BASES))
    assert "backing" not in run("qemu-img", "info", folder / BASES[1])
    return set((folder / BASES[0]).read_bytes()) - {0}


def leftovers(site) -> list[str]:
    paths = [*site.cib.parent.glob("*/.*.clone"), *site.home.glob(".backup*")]
    is_idle = site.guest.root() is None or "None" in site.blocks.run("domjobinfo", "web1")
    return [path.name for path in paths] + ([] if is_idle else ["a job"])


def between_the_disks(monkeypatch, action) -> None:
    def convert(runner, options, *more, real=images.convert):
        if "qcow2" in options:
            action()
        real(runner, options, *more)

    monkeypatch.setattr(images, "convert", convert)


def test_a_running_vm_is_copied_at_one_instant_and_its_clone_runs_beside_it(site, monkeypatch):
    folder, before = site.home.with_name("web2"), site.blocks.run("domid", "web1")
    planned = preview(site.here, WEB2)
    assert not folder.exists()
    between_the_disks(monkeypatch, lambda: write(site, 2))
    done = clone(site.here, WEB2)
    assert (done.plan.changes, done.entry) == (planned.plan.changes, planned.entry)
    assert (sectors(folder), leftovers(site)) == ({1}, [])

    spec = load(site.pillar | {"vms": [site.vm, done.entry]})
    assert not definition.plan(Runner(), MINION, spec, spec.vms[1], live=False).text()
    site.blocks.run("create", str(folder / "web2.xml"), "--paused")
    site.blocks.run("destroy", "web2")
    assert site.blocks.run("domid", "web1") == before

    again = clone(site.here, WEB2)
    assert (again.plan.changes, again.entry, sectors(folder)) == ((), done.entry, {1})
    site.stop()
    assert "bitmaps" not in run("qemu-img", "info", site.home / BASES[1])


def test_a_snapshot_and_a_stopped_vm_give_their_own_disks_and_tpm(site):
    (site.home / TPM).parent.mkdir(parents=True)
    (site.home / TPM).write_text("then")
    site.blocks.run("resume", "web1")
    machine = Machine(site.here.runner, site.here.cluster, site.here.vm("web1"), site.guest)
    for name, sector in (("one", 2), ("two", 3)):
        snapshots.create(machine, name)
        write(site, sector)
    (site.home / TPM).write_text("now")
    clone(site.here, Request("web1", "web2", "two"))
    site.stop()
    assert clone(site.here, Request("web1", "web3", "", "fast")).entry["filesystem"] == "fast"
    folders = site.home.with_name("web2"), site.fast.with_name("web3")
    found = [(sectors(it), (it / TPM).read_text()) for it in folders]
    assert found == [({1, 2}, "then"), ({1, 2, 3}, "now")]
    with pytest.raises(Refused, match="fast/web3 exists already"):
        clone(site.here, Request("web1", "web3", "one"))


@pytest.mark.parametrize("words", ["cancelled by me", "as when web1 stops"])
def test_a_copy_that_is_ended_leaves_nothing(site, monkeypatch, words):
    def end():
        with pytest.raises(Refused, match="web1 is busy with a clone"):
            preview(site.here, Request("web1", "web3"))
        assert tasks.latest(str(site.home), "clone").stage == "copying vdb"
        return site.stop() if "stops" in words else ask_to_end(str(site.home), "by me")

    between_the_disks(monkeypatch, end)
    with pytest.raises(KvmhaError, match=words):
        clone(site.here, WEB2)
    assert not leftovers(site) and not site.home.with_name("web2").exists()


@pytest.mark.parametrize("is_repeated", [True, False])
def test_a_killed_copy_is_repeated_or_given_up(site, monkeypatch, is_repeated):
    if not (child := os.fork()):
        try:
            between_the_disks(monkeypatch, lambda: os.kill(os.getpid(), signal.SIGKILL))
            clone(site.here, WEB2)
        finally:
            os._exit(1)
    os.waitpid(child, 0)
    assert leftovers(site) == [".web1.clone", ".backup", "a job"]
    assert [it.state for it in tasks.listed(str(site.home.parent))] == ["interrupted"]
    if is_repeated:
        write(site, 2)
        assert preview(site.here, WEB2).plan and clone(site.here, WEB2).plan
        assert sectors(site.home.with_name("web2")) == {1, 2}
    else:
        abandon(site.here, "web1")
    assert not leftovers(site)


def test_bad_requests_and_a_lack_of_room_are_refused_before_the_copy(site):
    for request, words in {
        Request("web1", "web1"): "exists already",
        Request("web1", "../web2"): "is not a name",
        Request("web1", "web2", "none"): "has no snapshot 'none'",
        Request("web1", "web2", "", "fats"): "no filesystem 'fats'.*fast",
    }.items():
        with pytest.raises(KvmhaError, match=words):
            preview(site.here, request)
    run("mount", "-t", "tmpfs", "-o", "size=64k", "small", site.fast.parent)
    try:
        with pytest.raises(NoRoom, match="the clone of web1 needs"):
            clone(site.here, Request("web1", "web2", "", "fast"))
    finally:
        run("umount", site.fast.parent)
