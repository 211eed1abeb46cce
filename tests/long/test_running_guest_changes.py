"""Changes to a running Linux guest, made by the states of a deployment and seen from inside.

Needs no lab: libvirt is private, and folders stand in for the shared filesystems.
"""

from __future__ import annotations

import base64
import copy
import json
import os
import re
import shutil
import threading
import time
from pathlib import Path

import pytest
import salt.config
import salt.loader

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.handlers import domain as handlers
from kvmha.stack.host import host
from kvmha.stack.pillar import load
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions import running_disks
from kvmha.stack.vms.actions.definition import definition, live_changes
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.domain.live import live
from kvmha.stack.vms.libvirt.client import VIRSH, Libvirt
from lab import guest, linux_guest
from tests.contract.stack.vms.actions.test_running_disks import Dying
from tests.contract.stack.vms.libvirt.test_states import GRAINS, ROOT, no_log_kept_for_later
from tests.support.real.libvirtd import QEMU_CONF, private

__all__ = ["no_log_kept_for_later"]
pytestmark = pytest.mark.timeout(1500)
UNPLUG = {"resource_restart": ["web1"]}
CARD = {"bridge": "br0", "mac": "52:54:00:00:00:42"}
NETWORK = "ip link add br0 type bridge; ip address add 10.0.0.1/24 dev br0; ip link set br0 up"
# A switch without its kernel module. The host is 10.0.N.1 in VLAN N.
SWITCH = """
export OVS_RUNDIR="$1" OVS_LOGDIR="$1"
share="$(dirname $(which ovs-vsctl))/../share/openvswitch"
ovsdb-tool create "$1/switch.db" "$share/vswitch.ovsschema"
setpriv --pdeathsig KILL ovsdb-server "$1/switch.db" --remote="punix:$1/db.sock" &
ovs-vsctl --retry --no-wait init
setpriv --pdeathsig KILL ovs-vswitchd &
ovs-vsctl add-br ovs0 -- set bridge ovs0 datapath_type=netdev
for tag in 42 43; do
    ovs-vsctl add-port ovs0 vlan$tag tag=$tag -- set interface vlan$tag type=internal
    ip address add 10.0.$tag.1/24 dev vlan$tag
    ip link set vlan$tag up
done
"""


class Node:
    """One host, on which the Linux guest web1 runs, and old1, whose guest is a boot sector."""

    def __init__(self, folder: Path, uri: str, pillar: dict) -> None:
        self.folder, self.uri, self.pillar = folder, uri, pillar
        self.old1, self.web1 = pillar["vms"]
        self.loaders = {test: self._load(test) for test in (True, False)}

    def _load(self, test: bool):
        opts = dict(salt.config.minion_config(None)) | {
            "id": "ha-host1", "test": test, "file_client": "local", "module_dirs": [str(ROOT)],
            "cachedir": str(self.folder / "cache"), "grains": GRAINS, "extension_modules": "",
            "pillar": {}, "root_dir": str(self.folder),
        }  # fmt: skip
        utils = salt.loader.utils(opts)
        modules = salt.loader.minion_mods(opts, utils=utils)
        return modules, salt.loader.states(opts, modules, utils, {})

    def states(self, *, test=False, allow=None):
        modules, states = self.loaders[test]
        modules.pack["__pillar__"] = {"kvmha": copy.deepcopy(self.pillar), "kvmha_allow": allow}
        return states

    def run(self, **options) -> Plan:
        """Run the states for VMs in the order of a deployment."""
        states = self.states(**options)
        results = [states["libvirt_domain.defined"](vm["name"]) for vm in self.pillar["vms"]]
        results += [states["libvirt_disk.current"]("disks")]
        results += [states["libvirt_domain.running_updated"]("live")]
        if failed := [result["comment"] for result in results if result["result"] is False]:
            raise KvmhaError("\n".join(failed))
        return Plan.joined(Plan.from_dict(result["plan"]) for result in results)

    def deploy(self, allow=None) -> Plan:
        """Deploy what a preview has announced, and see that a second run changes nothing."""
        preview, done = self.run(test=True, allow=allow), self.run(allow=allow)
        print(done.text())
        assert [c.address for c in done.changes] == [c.address for c in preview.changes] != []
        assert not self.run()
        return done

    def pending(self) -> dict[str, tuple[str, ...]]:
        return definition.pending(Runner(), load(self.pillar))

    def virsh(self, *arguments: str) -> str:
        return Runner().run(["virsh", "-q", "-c", self.uri, *arguments], timeout=300).stdout

    def ask(self, command: str, **arguments):
        request = json.dumps({"execute": command, "arguments": arguments})
        answer = self.virsh("qemu-agent-command", "web1", "--timeout", "120", request)
        return json.loads(answer)["return"]

    def shell(self, script: str) -> str:
        """Return what ``script`` prints in the guest."""
        options = {"path": "/bin/busybox", "arg": ["sh", "-c", script], "capture-output": True}
        pid = self.ask("guest-exec", **options)["pid"]
        while not (status := self.ask("guest-exec-status", pid=pid))["exited"]:
            time.sleep(0.2)
        return " ".join(base64.b64decode(status.get("out-data", "")).decode().split())

    def sees(self, script: str, expected: str) -> None:
        def other() -> str:
            printed = self.shell(script)
            return "" if re.fullmatch(expected, printed) else f"{script}: {printed!r}"

        eventually(other, timeout=120)
        print(f"guest# {script}\n{self.shell(script)}")

    def has_disks(self, *mebibytes: int) -> None:
        sizes = " ".join(str(size * 2048) for size in mebibytes)
        self.sees("cat /sys/block/vd*/size | sort -n", sizes)

    def pings(self, network: int) -> bool:
        address = f"ip address add 10.0.{network}.2/24 dev eth0; ip link set eth0 up"
        return self.shell(f"{address}; ping -c 1 -w 10 10.0.{network}.1 >&2 && echo yes") == "yes"


@pytest.fixture(scope="module")
def started(example, changed, tmp_path_factory):
    folder = tmp_path_factory.mktemp("n")
    fast = {"name": "fast", "device": "/dev/disk/by-id/scsi-fast", "mount": f"{folder}/fast"}
    (folder / "sector").write_bytes(guest.boot_sector())
    old = {"file": "os.raw", "size": "1MiB", "source": f"{folder}/sector", "bus": "ide"}
    system = {"file": "os.raw", "size": "32MiB", "source": str(linux_guest.image())}
    vm = {"type": "qemu", "heartbeat": "serial"}
    vms = [
        vm | {"name": "old1", "memory": "32MiB", "disks": [old], "interfaces": [{"bridge": "br0"}]},
        vm | {"name": "web1", "memory": "224MiB", "vcpus": 3, "disks": [system]},
    ]
    vms[1]["domain"] = {"vcpu": {"current": 2}, "current_memory": "208MiB"}
    keys = {"storage.filesystems[0].mount": f"{folder}/vmstore", "storage.filesystems[1]": fast}
    network = NETWORK + SWITCH * bool(shutil.which("ovs-vsctl"))
    with pytest.MonkeyPatch.context() as patch, private(folder, QEMU_CONF, network) as uri:
        patch.setattr(host, "type_at", lambda _: "ocfs2")
        patch.setattr(answers, "before_reading", lambda *_: None)
        for module in (running_disks, handlers):
            patch.setattr(module, "any_runs", lambda _: True)
        connect = Libvirt.__init__
        patch.setattr(Libvirt, "__init__", lambda it, runner, *_: connect(it, runner, uri, VIRSH))
        node = Node(folder, uri, changed(example("lab"), keys | {"vms": vms}))
        for name in ("vmstore", "fast"):
            (folder / name).mkdir()
        node.run()
        for name in ("old1", "web1"):
            node.virsh("create", f"{folder}/vmstore/{name}/{name}.xml")
        assert not node.run(), "the balloon of a guest that still boots is no change"
        log = folder / "vmstore/web1/serial.log"
        eventually(lambda: "" if "0000000003" in log.read_text() else "it boots", timeout=600)
        yield node


@pytest.fixture(name="node")
def never_restarted(started):
    yield started
    said = (started.folder / "vmstore/web1/serial.log").read_text()
    assert said.count("boot kvmha") == 1 and "disk error" not in said


def test_the_balloon_takes_and_gives_memory(node):
    total = "awk '/MemTotal/ {print $2}' /proc/meminfo"
    eventually(
        lambda: "" if "actual 212992" in node.virsh("dommemstat", "web1") else "no", timeout=60
    )
    before = int(node.shell(total))
    for size in (176, 224):
        node.web1["domain"]["current_memory"] = f"{size}MiB"
        assert node.deploy().pending == ()
        node.sees(total, str(before + (size - 208) * 1024))
    assert node.pending() == {}


def test_a_processor_comes_but_an_emulated_one_does_not_go(node):
    online = "cd /sys/devices/system/cpu; echo 1 >cpu2/online; grep -c ^processor /proc/cpuinfo"
    node.web1["domain"]["vcpu"]["current"] = 3
    assert node.deploy().pending == () and node.pending() == {}
    node.sees(online, "3")
    node.web1["domain"]["vcpu"]["current"] = 2
    assert node.deploy().pending and node.run().pending == ("web1",)
    node.sees(online, "3")

    accelerated = domain_format.parse(node.virsh("dumpxml", "web1"))
    accelerated.set("type", "kvm")
    desired = domain_format.parse((node.folder / "vmstore/web1/web1.xml").read_text())
    assert [step.arguments for step in live("web1", accelerated, desired).steps] == [("2",)]
    desired.find("vcpu").set("current", "1")
    assert not live("web1", accelerated, desired).steps, "it has booted with two"
    node.web1["domain"]["vcpu"]["current"] = 3
    node.deploy()


def test_a_disk_comes_grows_moves_and_goes_only_with_permission(node):
    disk = {"file": "data.raw", "size": "2MiB"}
    node.web1["disks"].append(disk)
    node.deploy()
    node.has_disks(2, 32)
    node.shell("echo written | dd of=/dev/vdb conv=fsync")
    disk["size"] = "5MiB"
    node.deploy()
    node.has_disks(5, 32)
    disk["filesystem"] = "fast"
    node.deploy()
    node.sees("dd if=/dev/vdb bs=512 count=1 iflag=direct | head -n 1", "written")
    assert node.pending() == {} and not (node.folder / "vmstore/web1/data.raw").exists()

    node.web1["disks"].remove(disk)
    with pytest.raises(KvmhaError, match=re.escape("allow='{resource_restart: [web1]}'")):
        node.run()
    node.has_disks(5, 32)
    assert "web1 keeps running, but loses disk[vdb]" in node.deploy(UNPLUG).impact
    node.has_disks(32)
    assert (node.folder / "fast/web1/data.raw").read_bytes().startswith(b"written")
    assert node.pending() == {}


def test_the_first_scsi_disk_brings_its_controller(node):
    controllers = "cat /sys/bus/virtio/devices/*/device | grep -c 0x0008"
    node.web1["disks"].append({"file": "scsi.raw", "size": "1MiB", "bus": "scsi"})
    node.deploy()
    node.sees(controllers, "1")
    assert node.pending() == {}
    node.web1["disks"].pop()
    node.deploy(UNPLUG)
    node.sees(controllers, "0")
    assert node.pending() == {}


def test_a_card_comes_and_goes(node):
    node.web1["interfaces"] = [CARD]
    node.deploy()
    node.sees("cat /sys/class/net/eth0/address", CARD["mac"])
    assert node.pings(0) and node.pending() == {}
    node.web1["interfaces"] = []
    node.deploy(UNPLUG)
    node.sees("ls /sys/class/net", "lo")


@pytest.mark.skipif(not shutil.which("ovs-vsctl"), reason="needs openvswitch-switch")
def test_a_card_reaches_its_vlan_and_no_other(node):
    node.web1["interfaces"] = [CARD | {"bridge": "ovs0", "openvswitch": True, "vlan": 42}]
    node.deploy()
    node.sees("cat /sys/class/net/eth0/address", CARD["mac"])
    assert (node.pings(42), node.pings(43), node.pending()) == (True, False, {})
    node.web1["interfaces"][0]["vlan"] = 43
    node.deploy()
    assert (node.pings(42), node.pings(43), node.pending()) == (False, True, {})
    node.web1["interfaces"] = []
    node.deploy(UNPLUG)
    node.sees("ls /sys/class/net", "lo")


def test_a_guest_that_ignores_an_unplug_holds_up_no_other(node, monkeypatch):
    monkeypatch.setattr(live_changes, "RELEASE_SECONDS", 3)
    node.old1["interfaces"] = []
    node.web1["disks"].append({"file": "3.raw", "size": "3MiB"})
    done = node.deploy({"resource_restart": ["old1"]})
    assert done.pending == ("old1",) and "did not release" in done.text()
    assert [*node.pending()] == ["old1"]
    node.has_disks(3, 32)
    again = node.states()["libvirt_domain.defined"]("old1", live=True)
    assert again["result"] is False and "cannot change interface[" in again["comment"]


def test_a_card_that_libvirt_refuses_is_plugged_on_request(node):
    node.web1["interfaces"] = [CARD | {"bridge": "br9"}]
    assert "br9" in "".join(node.deploy().advice) and "web1" in node.pending()
    daemon = (node.folder / "pid").read_text().strip()
    Runner().run(["nsenter", "-t", daemon, "-n", "ip", "link", "add", "br9", "type", "bridge"])
    assert node.states()["libvirt_domain.defined"]("web1", live=True)["result"]
    node.sees("cat /sys/class/net/eth0/address", CARD["mac"])
    assert "web1" not in node.pending()


@pytest.mark.filterwarnings("ignore:.*fork")
def test_a_killed_run_is_continued_and_leaves_no_disk_that_is_not_ours(node):
    node.web1["disks"] += [{"file": f"{size}.raw", "size": f"{size}MiB"} for size in (6, 7)]
    node.states()["libvirt_domain.defined"]("web1")
    if not (child := os.fork()):
        try:
            dying = Libvirt(Dying("attach-device"))
            live_changes.apply(Runner(), dying, load(node.pillar), "ha-host1", None)
        finally:
            os._exit(0)
    assert os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) == 9
    node.has_disks(3, 6, 32)
    node.deploy()
    node.has_disks(3, 6, 7, 32)
    del node.web1["disks"][2:]
    node.deploy(UNPLUG)
    node.has_disks(3, 32)


def test_a_highstate_waits_for_the_node_that_writes_the_xml(node, monkeypatch):
    node.web1["disks"].append({"file": "8.raw", "size": "8MiB"})
    with monkeypatch.context() as patch:
        patch.setattr(live_changes, "WRITE_SECONDS", 0)
        assert "not updated yet" in node.states()["libvirt_domain.running_updated"]("x")["comment"]
    node.has_disks(3, 32)
    spec, minion = (
        load(node.pillar),
        definition.Minion("ha-host2", str, str, print, lambda _: print),
    )
    arguments = (Runner(), minion, spec, spec.vms[1], None)
    update = node.states()["libvirt_domain.running_updated"]
    (writer := threading.Timer(5, definition.apply, arguments, {"live": False})).start()
    result = update("x")
    writer.join()
    assert result["result"] and result["changes"], result["comment"]
    node.has_disks(3, 8, 32)
