"""CDs, installations and a card's network, with the real libvirt, QEMU and resource agent."""

from __future__ import annotations

import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.operations.vm.cdrom import on_node as cdrom
from kvmha.operations.vm.snapshot import on_node as snapshot
from kvmha.operations.vm.tasks.on_node import end_installer
from kvmha.stack.host import host
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.resources.agent_install import install
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions import cdrom_boot, suspension
from kvmha.stack.vms.actions.definition import definition, live_changes, offers, vlans
from kvmha.stack.vms.actions.install import install as install_install
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files.tasks import lock, tasks
from kvmha.stack.vms.files.vm_disks import awaits_installer
from kvmha.stack.vms.libvirt.client import VIRSH, Libvirt
from tests.contract.stack.vms.actions.test_running_disks import MINION
from tests.support import installer_cd
from tests.support.real.libvirtd import QEMU_CONF, private

pytestmark = pytest.mark.timeout(900)
IPXE = "/usr/lib/ipxe/ipxe.iso"
BRIDGES = "for name in br0 br1 br2; do ip link add $name up type bridge; done"
NETWORK = "<network><name>lan</name><forward mode='bridge'/><bridge name='br2'/></network>"


class Host:
    """One host with the VM web1, whose entry in the pillar is ``vm``."""

    def __init__(self, daemon: Path, uri: str, pillar: dict, store: Path) -> None:
        self.daemon, self.uri, self.pillar, self.vm = daemon, uri, pillar, pillar["vms"][0]
        self.isos, self.folder = store / "iso", store / "web1"
        self.libvirt, self.virsh = Libvirt(Runner(), uri, VIRSH), Libvirt(Runner(), uri).run

    @property
    def here(self) -> NodeContext:
        return NodeContext(Runner(), load(self.pillar), "ha-host1", uri=self.uri)

    def deploy(self, minion=MINION) -> str:
        spec = self.here.cluster
        done = definition.apply(Runner(), minion, spec, spec.vms[0], None, live=False)
        changed = live_changes.apply(Runner(), self.libvirt, spec, "ha-host1", None)
        self.has_no_drift(minion)
        return f"{done.text()}\n{changed.text()}"

    def has_no_drift(self, minion=MINION) -> None:
        spec = self.here.cluster
        assert definition.plan(Runner(), minion, spec, spec.vms[0], live=False).changes == ()
        assert definition.pending(Runner(), spec, planned=True) == {}

    def run(self, *argv: str) -> str:
        pid = (self.daemon / "pid").read_text()
        return Runner().run(["nsenter", "-t", pid, "-m", "-n", *argv], timeout=300).stdout

    def start(self) -> None:
        """Start from the stored XML, as any host does after a failover."""
        self.cut_power()
        params = {"config": self.folder / "web1.xml", "hypervisor": self.uri}
        params |= {f"autoset_utilization_{name}": 0 for name in ("cpu", "host_memory", "hv_memory")}
        params |= {"CRM_meta_timeout": 300_000}
        values = [f"OCF_RESKEY_{name}={value}" for name, value in params.items()]
        values += ["OCF_RESOURCE_INSTANCE=vm-web1", f"KVMHA_RUN={self.daemon}/run"]
        self.run("env", *values, f"{self.daemon}/agents/VirtualDomain", "start")

    def cut_power(self) -> None:
        if self.libvirt.domains():
            self.libvirt.destroy("web1")

    def request(self, seconds: int) -> None:
        root = domain.parse((self.folder / "web1.xml").read_text())
        cdrom_boot.request(self.here.cluster, self.here.vm("web1"), root, seconds)

    def said(self, text: str) -> int:
        return (self.folder / "serial.log").read_text(errors="replace").count(text)

    def until_said(self, text: str, times: int = 1) -> None:
        eventually(lambda: "" if self.said(text) >= times else text, timeout=240, interval=0.3)

    def drives(self) -> str:
        return self.virsh("qemu-monitor-command", "web1", "--hmp", "info block")


@pytest.fixture(scope="module")
def daemon(tmp_path_factory):
    folder = tmp_path_factory.mktemp("cd")
    install(folder / "agents")
    with private(folder, QEMU_CONF, BRIDGES) as uri:
        yield folder, uri


@pytest.fixture
def one(daemon, example, changed, tmp_path, monkeypatch):
    vm = {"name": "web1", "memory": "32MiB", "type": "qemu", "heartbeat": "serial"}
    vm["disks"] = [{"file": "disk0.raw", "size": "1MiB"}]
    pillar = changed(example("lab"), {"storage.filesystems[0].mount": str(tmp_path), "vms": [vm]})
    one = Host(*daemon, pillar, tmp_path)
    one.isos.mkdir()
    for name in ("a.iso", "b.iso"):
        (one.isos / name).write_bytes(installer_cd.image())
    monkeypatch.setattr(host, "type_at", lambda _: "ocfs2")
    monkeypatch.setattr(offers, "gather", lambda *_: {})
    monkeypatch.setattr(answers, "before_reading", lambda *_: None)
    monkeypatch.setattr(vlans, "require", lambda *_: None)
    for module in (definition, install_install):
        monkeypatch.setattr(module, "Libvirt", lambda _: one.libvirt)
    yield one
    one.cut_power()


def test_a_blank_vm_installs_from_its_cd_then_boots_its_disk_and_once_the_cd(one, monkeypatch):
    suspended = []
    monkeypatch.setattr(suspension, "record", lambda _, vms, __: suspended.extend(vms))
    one.vm |= {"install": {"iso": f"{one.isos}/a.iso"}, "monitor": {"guest_agent": True}}
    assert "salt-run kvmha.console web1" in one.deploy()
    assert suspended == ["web1"]
    one.start()
    one.until_said("installer")
    one.virsh("reset", "web1")
    one.until_said("installer", 2)
    one.virsh("send-key", "web1", "KEY_ENTER")
    one.until_said("boot kvmha")
    assert "a.iso" in one.drives()

    one.request(600)
    one.start()
    one.until_said("installer", 3)
    one.has_no_drift()
    one.virsh("reset", "web1")
    one.until_said("boot kvmha", 2)
    one.request(-1)
    one.start()
    one.until_said("boot kvmha", 3)
    assert one.said("installer") == 3


@pytest.mark.slow
def test_uefi_boots_once_from_the_cd_even_outside_the_boot_order(one):
    shutil.copy(IPXE, one.isos)
    insecure = {"name": "secure-boot", "enabled": "no"}
    firmware = {"firmware": "efi", "firmware_features": [insecure], "boot": ["hd"]}
    one.vm |= {"memory": "192MiB", "cdrom": f"{one.isos}/ipxe.iso", "domain": {"os": firmware}}
    one.deploy()
    one.start()
    one.until_said("iPXE initialising")
    assert not one.said("Misc Device")  # the disk
    one.virsh("reset", "web1")
    one.until_said("Misc Device")


@pytest.mark.slow
def test_the_agent_presses_a_key_for_windows(one):
    one.vm["cdrom"] = f"{one.isos}/a.iso"
    one.deploy()
    request = one.folder / ".boot-cd"
    request.write_text(request.read_text().replace("plain", "with-key"))
    one.start()
    one.until_said("boot kvmha")
    one.cut_power()
    agent = ["pgrep", "--full", f"{one.daemon}/agents"]
    eventually(lambda: Runner().run(agent, ok=None).stdout, timeout=60)


def test_the_later_of_command_and_pillar_decides_and_a_lost_image_stops_nothing(one):
    one.vm |= {"cdrom": f"{one.isos}/a.iso", "machine": "pc"}
    one.deploy()
    one.start()
    eventually(lambda: "" if ": locked" in one.drives() else "unlocked", timeout=120)
    cdrom.change(one.here, "web1", "b.iso")
    assert "b.iso" in one.drives()
    assert not cdrom.plan(one.here, "web1", "b.iso")
    one.has_no_drift()

    (one.isos / "b.iso").rename(one.isos / "c.iso")
    one.start()
    one.has_no_drift()
    shutil.copy(one.isos / "c.iso", one.isos / "b.iso")
    one.deploy()
    assert "b.iso" in one.drives()

    cdrom.change(one.here, "web1", "")
    assert ".iso" not in one.drives()
    one.has_no_drift()
    one.vm["cdrom"] = f"{one.isos}/c.iso"
    one.deploy()
    assert "c.iso" in one.drives()
    assert "startupPolicy='optional'" in one.virsh("dumpxml", "--migratable", "web1")


def test_the_driver_disk_and_the_network_change_in_the_running_guest(one):
    one.libvirt.define(NETWORK, "network")
    one.libvirt.start("lan", "network")
    one.pillar.setdefault("libvirt", {})["networks"] = [
        {"name": "lan", "type": "bridge", "bridge": "br2"}
    ]
    one.vm |= {"driver_disk": f"{one.isos}/a.iso", "interfaces": [{"bridge": "br0"}]}
    one.deploy()
    one.start()
    one.has_no_drift()
    one.vm["driver_disk"] = f"{one.isos}/b.iso"
    cards = {"br1": {"bridge": "br1"}, "br2": {"network": "lan"}, "br0": {"bridge": "br0"}}
    for bridge, card in cards.items():
        one.vm["interfaces"] = [card]
        one.deploy()
        assert "vnet" in one.run("ip", "link", "show", "master", bridge)
    cdrom.change(one.here, "web1", "b.iso")
    snapshot.create(one.here, "web1", "with-cds")
    one.has_no_drift()
    assert one.drives().count("b.iso") == 2 and "a.iso" not in one.drives()


def test_the_command_inserts_only_images_of_the_iso_directory(one):
    disk = {"file": f"{one.isos}/b.iso", "size": "1MiB", "format": "raw"}
    one.pillar["vms"].append({"name": "db1", "memory": "32MiB", "disks": [disk]})
    one.deploy()
    (seed := one.isos.parent / "db1/seed.iso").parent.mkdir()
    shutil.copy(one.isos / "a.iso", seed)
    (one.isos / "link.iso").symlink_to(seed)
    (one.isos / "notes.iso").write_text("no image")
    before = (one.folder / "web1.xml").read_text()
    refusals = {
        str(seed): "is not in",
        "../db1/seed.iso": "is not in",
        "link.iso": "is a link",
        "b.iso": "is a disk of db1",
        "notes.iso": "not an ISO image",
        "aa.iso": "there is no file",
    }
    for name, reason in refusals.items():
        with pytest.raises(Refused, match=reason):
            cdrom.change(one.here, "web1", name)
    assert (one.folder / "web1.xml").read_text() == before


def test_an_unattended_installation_is_a_task_that_can_be_deferred_and_cancelled(one):
    def cancel(_line):
        assert lock.is_blocked(str(one.folder))
        lock.ask_to_end(str(one.folder), "by a test")

    one.vm["install"] = {"iso": f"{one.isos}/a.iso", "answers": "all"}
    one.vm["disks"][0]["bus"] = "ide"  # the BIOS hides virtio disks outside the boot order
    one.deploy(replace(MINION, deferred=("web1",)))
    with pytest.raises(tasks.Cancelled):
        one.deploy(replace(MINION, on_progress=cancel))
    assert awaits_installer(one.here.cluster, one.here.vm("web1"))
    assert not one.libvirt.domains() and not (one.folder / "web1.xml").exists()

    (one.isos / "a.iso").write_bytes(installer_cd.image(waits=False))
    one.deploy()
    assert tasks.latest(str(one.folder), "installation").state == "done"
    one.start()
    one.until_said("boot kvmha")


def test_an_interrupted_installer_runs_on_no_second_host_and_can_be_cancelled(one, monkeypatch):
    def kill(_line):
        raise KeyboardInterrupt

    usb = {"type": "usb", "source": {"address": {"bus": 99, "device": 99}}}  # of ha-host2
    one.vm |= {"pinned_to": "ha-host2", "domain": {"devices": {"hostdevs": [usb]}}}
    one.vm["install"] = {"iso": f"{one.isos}/a.iso", "answers": "all"}
    first, second = (replace(MINION, name=it.minion_id) for it in one.here.cluster.nodes[:2])
    with pytest.raises(KeyboardInterrupt):
        one.deploy(replace(first, on_progress=kill))
    assert "<hostdev" not in one.libvirt.xml("web1")

    del one.vm["domain"]
    lost = {"online": False, "pending": False, "unclean": True}
    status = {"quorate": True, "nodes": {"ha-host1": lost}}
    monkeypatch.setattr(install_install.pacemaker, "status", lambda _: status)
    with pytest.raises(Refused, match="may still run on ha-host1"):
        one.deploy(replace(second, on_progress=pytest.fail))
    lost["unclean"] = False
    install_install.refuse_second(Runner(), str(one.folder), "ha-host2")

    end_installer(one.here, str(one.folder.parent), "web1")
    assert not one.libvirt.domains()
    assert tasks.latest(str(one.folder), "installation").state == "cancelled"
