"""The default hardware under a real libvirt, with the Linux guest on it."""

from __future__ import annotations

import base64
import json
import os
import select
import subprocess
import uuid
from functools import partial
from pathlib import Path

import pytest
from lxml import etree

from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.operations.plans import report
from kvmha.stack.host import host
from kvmha.stack.pillar import load
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions.definition import definition, offers
from kvmha.stack.vms.domain import desired, generation
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.libvirt.client import VIRSH, Libvirt
from lab import linux_guest
from tests.contract.stack.vms.libvirt.test_client import SCHEMA
from tests.contract.stack.vms.libvirt.test_states import (
    lab_pillar,
    loaded_states,
    no_log_kept_for_later,
)
from tests.support.real.libvirtd import QEMU_CONF, private

__all__ = ["lab_pillar", "loaded_states", "no_log_kept_for_later"]
pytestmark = pytest.mark.timeout(900)
MINION = definition.Minion("ha-host1", str, str, print, lambda _: print)
BRIDGES = "ip link add br0 type bridge; ip link add br1 type bridge"


@pytest.fixture(name="uri", scope="module")
def private_libvirt(tmp_path_factory):
    with private(tmp_path_factory.mktemp("libvirt"), QEMU_CONF, network=BRIDGES) as uri:
        yield uri


class Site:
    """A pillar with the VM web1, whose hosts all have the same libvirt."""

    def __init__(self, uri, pillar):
        self.uri, self.pillar = uri, pillar
        self.folder = Path(pillar["storage"]["filesystems"][0]["mount"], "web1")

    def spec(self, **keys):
        vm = {"name": "web1", "type": "qemu", "memory": "160MiB", **keys}
        return load(self.pillar | {"vms": [vm]})

    def deploy(self, spec, *, live=False):
        return definition.apply(Runner(), MINION, spec, spec.vms[0], None, live=live)

    def virsh(self, *arguments):
        argv = ["virsh", "-q", "-c", self.uri, *arguments]
        return Runner().run(argv, timeout=300).stdout

    def start(self, *options):
        self.virsh("create", str(self.folder / "web1.xml"), *options)

    def stored(self):
        return domain.parse((self.folder / "web1.xml").read_text())

    def says(self, text):
        log = self.folder / "serial.log"
        eventually(lambda: "" if text in log.read_text() else text, timeout=300, interval=0.2)

    def ask(self, command, **arguments):
        request = json.dumps({"execute": command, "arguments": arguments})
        return json.loads(self.virsh("qemu-agent-command", "web1", "--timeout", "120", request))[
            "return"
        ]

    def read(self, path):
        """Return a file of the guest."""
        handle = self.ask("guest-file-open", path=path)
        return base64.b64decode(self.ask("guest-file-read", handle=handle)["buf-b64"]).decode()


@pytest.fixture(name="site")
def site_with_a_mount(uri, example, changed, tmp_path, monkeypatch):
    mount = tmp_path / "vmstore"
    mount.mkdir()
    monkeypatch.setattr(host, "mounts", lambda: {str(mount): {"device": "x", "type": "ocfs2"}})
    monkeypatch.setattr(answers, "require", lambda *_: None)
    monkeypatch.setattr(offers, "SYSTEM", uri)
    monkeypatch.setattr(definition, "Libvirt", partial(Libvirt, uri=uri, backend=VIRSH))
    yield Site(uri, changed(example("lab"), {"storage.filesystems[0].mount": str(mount)}))
    subprocess.run(["virsh", "-c", uri, "destroy", "web1"], check=False, capture_output=True)


def addresses(root):
    devices = domain.devices_by_name(root).items()
    return {name: device.xpath("address[@type='pci']/@*") for name, device in devices}


@pytest.mark.slow
def test_linux_boots_on_the_default_hardware_and_loses_the_right_disk(site):
    system = {"file": "os.raw", "size": "32MiB", "source": str(linux_guest.image())}
    scratch, data = ({"file": f"{n}.raw", "size": f"{n}MiB"} for n in (1, 2))
    spec = site.spec(disks=[system, scratch, data], heartbeat="serial")
    for node in spec.nodes:
        offers.record(Runner(), spec, node.name)
    assert site.deploy(spec).advice == ()
    assert site.stored().find("os/type").get("machine").startswith("pc-q35-")
    site.start()
    site.says("the guest agent starts")
    site.says("0000000002")

    running = domain.parse(site.virsh("dumpxml", "web1"))
    chipset = {"controller[sata0]"}
    pinned = addresses(site.stored())
    assert {n for n, a in addresses(running).items() if a and pinned.get(n) != a} == chipset
    assert definition.pending(Runner(), spec, planned=True) == {}
    assert not site.deploy(spec)
    assert {"sse4_2", "popcnt", "ssse3"} <= set(site.read("/proc/cpuinfo").split())
    assert int(site.read("/sys/block/vda/queue/discard_max_bytes"))
    assert running.find("devices/graphics/listen").get("socket")
    with open(running.find("devices/serial/source").get("path"), "rb", opener=_no_terminal) as pty:
        assert select.select([pty], [], [], 120)[0] and pty.read1()

    added = {"file": "3.raw", "size": "3MiB"}
    assert site.deploy(site.spec(disks=[data, system], heartbeat="serial"), live=True).pending == ()
    eventually(lambda: "vdb" * ("1.raw" in site.virsh("domblklist", "web1")), timeout=120)
    assert (
        site.deploy(site.spec(disks=[added, data, system], heartbeat="serial"), live=True).pending
        == ()
    )

    def sectors():
        lines = [line.split() for line in site.read("/proc/partitions").splitlines()[2:]]
        return sorted(int(line[2]) for line in lines if line[3].startswith("vd"))

    eventually(lambda: "" if sectors() == [2048, 3072, 32768] else str(sectors()), timeout=120)


def _no_terminal(path, flags):
    return os.open(path, flags | os.O_NOCTTY)


@pytest.mark.slow
@pytest.mark.parametrize("machine", ["", "q35"])
def test_an_older_vm_keeps_the_addresses_that_libvirt_gave_it(site, machine):
    disks = [
        {"file": f"{n}.raw", "size": "1MiB", "bus": bus}
        for n, bus in enumerate(("virtio", "scsi", "sata", "virtio"))
    ]
    keys = {
        "disks": disks,
        "interfaces": [{"bridge": "br0"}, {"bridge": "br1"}],
        "machine": machine,
    }
    spec = site.spec(**keys)
    site.deploy(spec)
    (site.folder / "web1.xml").write_text(domain.render(desired.build(spec, spec.vms[0])))
    site.start("--paused")
    before = addresses(domain.parse(site.virsh("dumpxml", "web1")))
    site.virsh("destroy", "web1")

    done = site.deploy(site.spec(**keys, os="linux"))
    assert "were chosen without knowing ha-host2, ha-host3" in done.text()
    site.start("--paused")
    after = addresses(domain.parse(site.virsh("dumpxml", "web1")))
    assert {name: after[name] for name in before} == before
    assert definition.pending(Runner(), spec, planned=True) == {}


def test_a_new_vm_gets_what_the_other_hosts_have_recorded(site, states):
    own = site.folder.with_name(".kvmha") / "host-ha-host1.json"
    assert states(True)["libvirt_domain.host_recorded"]("recorded")["result"] and not own.exists()
    assert states(False)["libvirt_domain.host_recorded"]("recorded")["changes"] == {}
    older = json.loads(own.read_text())
    older["machines"] = [name for name in older["machines"] if name.endswith(("-5.2", "-6.2"))]
    older["cpus"]["qemu"].remove("Westmere")
    own.with_name("host-ha-host2.json").write_text(json.dumps(older))
    own.with_name("host-ha-host3.json").write_text("[damaged")

    done = states(False)["libvirt_domain.defined"]("web1")
    changes = {"out": "highstate", "ret": {"ha-host1": {"libvirt_domain_|-a_|-a_|-defined": done}}}
    run = {"kvmha_|-b_|-b_|-states_applied": {"result": True, "changes": changes, "name": "b"}}
    assert report.of_run(run, seconds=1)["notes"] == [
        "hardware of web1: CPU Nehalem and machine pc-i440fx-6.2 were chosen without knowing "
        "ha-host3; for a newer CPU, set domain.cpu.model"
    ]
    assert states(False)["libvirt_domain.defined"]("web1")["changes"] == {}


def test_a_host_whose_libvirt_is_away_says_so(site, states, monkeypatch):
    monkeypatch.setattr(offers, "SYSTEM", f"qemu:///system?socket={site.folder}/none")
    done = states(False)["libvirt_domain.host_recorded"]("recorded")
    assert done["result"] and done["comment"].startswith("not recorded: ")


def test_the_windows_profile_follows_libvirts_schema(site):
    spec = site.spec(os="windows", type="kvm", driver_disk="/srv/vmstore/drivers.iso")
    root = domain.parse(desired.desired_xml(spec, spec.vms[0], desired.Observed()))
    etree.RelaxNG(etree.parse(SCHEMA)).assertValid(root)


def test_the_windows_profile_starts_with_secure_boot_and_a_tpm(site, tmp_path):
    (tmp_path / "drivers.iso").write_bytes(bytes(2048))
    spec = site.spec(os="windows", vcpus=3, driver_disk=str(tmp_path / "drivers.iso"))
    site.deploy(spec)
    site.start("--paused")
    running = domain.parse(site.virsh("dumpxml", "web1"))
    assert running.xpath("os/loader[@type='pflash'][@secure='yes']")
    assert "tpm-crb" in site.virsh("qemu-monitor-command", "web1", "--hmp", "info tpm")
    assert definition.pending(Runner(), spec, planned=True) == {}
    assert generation_id(site) == site.stored().findtext("genid")
    cpus = site.virsh("qemu-monitor-command", "web1", '{"execute": "query-cpus-fast"}')
    assert [cpu["props"]["socket-id"] for cpu in json.loads(cpus)["return"]] == [0, 0, 0]


def generation_id(site):
    return site.virsh("qemu-monitor-command", "web1", "--hmp", "info vm-generation-id").strip()


@pytest.mark.slow
def test_only_a_rollback_changes_the_generation_id(site, tmp_path_factory):
    spec = site.spec(domain={"genid": (first := str(uuid.uuid4()))})
    site.deploy(spec)
    site.start("--paused")
    assert generation_id(site) == first
    site.virsh("destroy", "web1")
    generation.renew(root := site.stored())
    (site.folder / "web1.xml").write_text(domain.render(root))
    assert not site.deploy(spec)
    site.start("--paused")
    assert (second := generation_id(site)) != first
    assert definition.pending(Runner(), spec, planned=True) == {}
    folder = tmp_path_factory.mktemp("other")
    with private(folder, QEMU_CONF, settings=[f'host_uuid = "{uuid.uuid4()}"']) as uri:
        other = Site(uri, site.pillar)
        site.virsh("migrate", "--live", "web1", uri, f"unix://{folder}/migration")
        assert generation_id(other) == second
        other.virsh("destroy", "web1")
        other.start("--paused")  # as after a failover
        assert generation_id(other) == second
