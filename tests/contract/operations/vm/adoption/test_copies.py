"""The local disks of a real libvirt's domain are copied, whatever interrupts that."""

from __future__ import annotations

import os
from functools import partial
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.operations.vm.adoption.originals import Originals
from kvmha.operations.vm.adoption.transfer import Transfer
from kvmha.stack.host import room
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files.pending_adoption import RECORD
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.record import ADOPTION
from kvmha.stack.vms.libvirt.blocks import Blocks
from tests.support.real import disks, libvirtd, two_libvirts

DOMAIN = """<domain type="qemu"><name>{}</name><memory unit="MiB">32</memory>
<os><type arch="x86_64">hvm</type></os><devices>{}</devices></domain>"""
DISK = '<disk type="{}"><driver name="qemu" type="{}"/><source {}/><target dev="{}"/></disk>'
ORIGINALS = {"vda": ("top.qcow2", "qcow2"), "vdb": ("pool/data.raw", "raw")}


class Host:
    """old1 has a backing chain as vda, and a pool's volume as vdb."""

    def __init__(self, uri, folder):
        self.uri, self.local, self.home = uri, folder, folder / "vmstore/old1"
        self.virsh = Blocks(Runner(), uri).run
        self.home.parent.mkdir()
        (folder / "pool").mkdir()
        for name in ("base.raw", "pool/data.raw"):
            (folder / name).write_bytes(os.urandom(disks.MIB))
        top = folder / "top.qcow2"
        disks.run("qemu-img", "create", "-fqcow2", "-bbase.raw", "-Fraw", str(top), "8M")
        self.virsh("pool-create-as", "local", "dir", "--target", str(folder / "pool"))
        chain = DISK.format("file", "qcow2", f'file="{top}"', "vda")
        self.define(
            "old1", chain + DISK.format("volume", "raw", 'pool="local" volume="data.raw"', "vdb")
        )

    def define(self, vm, devices):
        self.virsh("define", "/dev/stdin", xml=DOMAIN.format(vm, devices))

    def copy(self):
        spec = load(two_libvirts.pillar_of("/dev/disk/by-id/scsi-store", self.home.parent))
        transfer = Transfer(Runner(), str(self.home), self.uri)
        with tasks.running(str(self.home), ADOPTION, "ha-host1", print) as task:
            return transfer.run(Originals(Runner(), spec, self.uri), task)

    def sources(self, *options):
        root = domain.parse(self.virsh("dumpxml", "old1", *options))
        return root.xpath("devices/disk/source/@*[name()='file' or name()='volume']")

    def state(self):
        return self.virsh("domstate", "old1").strip()

    def assert_copied(self):
        copies = [str(self.home / f"{target}.qcow2") for target in ORIGINALS]
        assert self.sources() == self.sources("--inactive") == copies
        for copy, (name, form) in zip(copies, ORIGINALS.values(), strict=True):
            kept = f"{self.local / name}.before-kvmha"
            disks.run("qemu-img", "compare", "-U", "-fqcow2", f"-F{form}", copy, kept)
            assert "backing" not in disks.run("qemu-img", "info", "-U", copy).partition("\n")[2]
            assert not (self.local / name).exists()
        assert not (self.home / RECORD).exists()


@pytest.fixture(scope="module")
def uri(tmp_path_factory):
    with libvirtd.private(tmp_path_factory.mktemp("lv"), libvirtd.QEMU_CONF) as uri:
        yield uri


@pytest.fixture
def host(uri, tmp_path):
    yield (host := Host(uri, tmp_path))
    host.virsh("destroy old1; undefine old1; undefine other; pool-destroy local")


def after(monkeypatch, word, action):
    """Call ``action`` once, after the first virsh command that has ``word``."""
    run = Blocks.run

    def run_and_act(self, *words, **more):
        output = run(self, *words, **more)
        if word in words:
            monkeypatch.setattr(Blocks, "run", run)
            action()
        return output

    monkeypatch.setattr(Blocks, "run", run_and_act)


def kill_after(host, monkeypatch, word):
    if not (child := os.fork()):
        try:
            after(monkeypatch, word, partial(os._exit, 9))
            host.copy()
        finally:
            os._exit(0)
    assert os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 9


@pytest.mark.parametrize("commands", ["list", "start old1", "start old1; suspend old1"])
def test_the_domain_gets_equal_copies_and_keeps_its_state(host, commands):
    host.virsh(commands)
    before = host.virsh("domstate old1; domid old1")
    assert len(host.copy()) == 2
    host.assert_copied()
    assert host.virsh("domstate old1; domid old1") == before
    assert host.copy() == []


@pytest.mark.parametrize("word", [pytest.param("blockcopy", marks=pytest.mark.slow), "--pivot"])
@pytest.mark.parametrize("fate", ["runs", "was off", "loses power"])
def test_a_killed_copy_is_continued(host, monkeypatch, word, fate):
    if fate != "was off":
        host.virsh("start", "old1")
    kill_after(host, monkeypatch, word)
    assert host.state() == "paused" or host.sources() == host.sources("--inactive")
    if fate == "loses power":
        host.virsh("destroy old1; start old1")
    host.copy()
    host.assert_copied()
    assert host.state() == ("shut off" if fate == "was off" else "running")


@pytest.mark.parametrize(
    ("mishap", "error"),
    [("destroy old1", "ended early"), ("detach-disk old1 vdb --config", "changed during the copy")],
)
def test_a_failed_copy_leaves_the_originals(host, monkeypatch, mishap, error):
    host.virsh("start", "old1")
    after(monkeypatch, "blockcopy", lambda: host.virsh(mishap))
    with pytest.raises(KvmhaError, match=error):
        host.copy()
    assert host.sources("--inactive")[0] == host.sources()[0] == str(host.local / "top.qcow2")
    assert Path(host.sources()[0]).exists() and not list(host.home.iterdir())
    assert host.state() != "paused"


def test_a_definition_that_has_missed_the_switch_follows(host, monkeypatch):
    stale = host.virsh("dumpxml", "old1")
    after(monkeypatch, "--pivot", lambda: host.virsh("define", "/dev/stdin", xml=stale))
    host.copy()
    host.assert_copied()


def test_a_copy_that_the_guest_may_have_written_is_never_deleted(host, monkeypatch):
    stale = host.virsh("dumpxml old1; start old1")
    kill_after(host, monkeypatch, "--pivot")
    host.virsh("resume old1; destroy old1; define /dev/stdin", xml=stale)
    host.copy()
    assert len(list(host.home.glob("vda.qcow2.unused-*"))) == 1


def test_a_stopped_vm_is_not_opened_with_a_backing_file_outside_the_storage(host, tmp_path_factory):
    (other := tmp_path_factory.mktemp("host") / "marker").write_text("of the host")
    disks.run("qemu-img", "rebase", "-u", f"-b{other}", "-Fraw", str(host.local / "top.qcow2"))
    with pytest.raises(KvmhaError, match="outside the storage for VMs"):
        host.copy()


def test_the_room_for_a_stopped_vm_includes_its_backing_files(host, monkeypatch):
    monkeypatch.setattr("kvmha.stack.host.host.type_at", lambda _: "xfs")
    monkeypatch.setattr(room, "_free_and_reserve", lambda _: (2 * disks.MIB, 0))
    with pytest.raises(KvmhaError, match="the copy needs 2MiB"):
        host.copy()
    assert host.state() == "shut off"


def test_the_backing_file_of_another_vm_and_a_foreign_file_stay(host):
    clone = host.local / "clone.qcow2"
    disks.run("qemu-img", "create", "-fqcow2", "-btop.qcow2", "-Fqcow2", str(clone))
    host.define("other", DISK.format("file", "qcow2", f'file="{clone}"', "vda"))
    host.home.mkdir()
    (host.home / "vdb.qcow2").write_text("mine")
    with pytest.raises(KvmhaError, match=r"(?s)adopt other first.*vdb.qcow2 already exists"):
        host.copy()
    assert (host.home / "vdb.qcow2").read_text() == "mine"
