"""Backups of the Linux guest are proven and restored, under a real libvirt. Needs no lab.

QEMU and swtpm run as users of their own, with disk leases. The test calls the resource agent.
"""

from __future__ import annotations

import itertools
import json
import re
import shutil
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from kvmha.stack.vms.domain import format as domain
from lab import guest, linux_guest
from tests.conftest import ROOT
from tests.support.real import disks, firmware_hosts, two_libvirts
from tests.support.real.firmware_hosts import VIRSH, Host, until
from tests.support.real.saved_vms import reseal, tree

pytestmark = pytest.mark.timeout(1800)
FULL, LATER, BLANK = "20261225T010000Z", "20261226T010000Z", "20261224T010000Z"
LEASES = """
echo 'lock_manager = "lockd"' >> /etc/libvirt/qemu.conf
printf '%s\\n' auto_disk_leases=1 require_lease_for_disks=1 'file_lockspace_dir="{}"' \
    > /etc/libvirt/qemu-lockd.conf
mkdir -m 711 /var/lib/libvirt/images
mkdir -p /var/log/libvirt/qemu
virtlockd --daemon
libvirtd --daemon
"""


@dataclass
class Node:
    host: Host
    document: dict[str, Any]

    def command(self, *words: str) -> str:
        pillar = self.host.site.folder / "pillar.json"
        pillar.write_text(json.dumps(self.document))
        python = f"env PYTHONPATH={ROOT}:{ROOT}/_utils {sys.executable}"
        return f"{python} -m tests.long.restoring_node {pillar} {' '.join(words)}"

    def call(self, *words: str) -> Any:
        answer = json.loads(self.host.run(self.command(*words)).splitlines()[-1])
        print(*words, "->", answer)
        return answer

    def add(self, name: str, **keys: Any) -> None:
        vm = {"name": name, "type": "qemu", "memory": "160MiB", "heartbeat": "serial", **keys}
        self.document["vms"].append(vm)
        self.call("deploy", name)

    def start(self, vm: str) -> int:
        """Wait until the guest writes; return the last record that it has found in its journal."""
        log = f"{self.host.site.store}/{vm}/serial.log"
        self.host.run(f"rm -f {log}")
        self.host.act("start", vm)
        until(self.host, f"[ $(grep -c '^0000' {log}) -ge 3 ]", timeout=600)
        text = self.host.run(f"cat {log}")
        assert "journal intact" in text
        return int(re.findall(r"boot kvmha (\d+)", text)[0])

    def last_record(self, vm: str) -> int:
        text = self.host.run(f"cat {self.host.site.store}/{vm}/serial.log")
        return int(re.findall(r"^(\d{10}) ", text, re.MULTILINE)[-1])

    def boot(self, vm: str) -> tuple[int, int]:
        """Let the guest write for a moment; return the record that it found, and its last one."""
        found = self.start(vm)
        self.host.run(f"{VIRSH} destroy {vm}")
        return found, self.last_record(vm)

    def leftovers(self) -> str:
        nas = self.document["vm_backups"]["directory"]
        return self.host.run(
            f"{VIRSH} list --all --name | grep . || :; ls /var/lib/libvirt/images; "
            f"pgrep -a qemu-nbd | grep {nas} || :"
        )


@pytest.fixture(scope="module")
def node():
    with firmware_hosts.site(1 << 30) as site:
        setup = firmware_hosts.libvirt(1, start=LEASES.format(site.store))
        (site.folder / "nas").mkdir(mode=0o700)
        shutil.copy(linux_guest.image(), site.folder)
        document = two_libvirts.pillar_of(site.device, site.store) | {"vms": []}
        document["vm_backups"] = {"directory": f"{site.folder}/nas"}
        with firmware_hosts.host(site, 1, setup) as host:
            host.run(f"mount --bind {site.folder}/nas {site.folder}/nas")
            yield Node(host, document)


@pytest.fixture(scope="module")
def saved(node) -> tuple[Path, int]:
    """Give lin1 two backups, and later writes; return their folder and the last saved record."""
    system = {"file": "disk0.raw", "size": "32MiB", "source": f"{node.host.site.folder}/linux.img"}
    data = {"file": "disk1.qcow2", "format": "qcow2", "size": "1MiB"}
    tpm = {"model": "tpm-crb", "backend": {"type": "emulator", "version": "2.0"}}
    keys = {"monitor": {"guest_agent": True}, "domain": {"devices": {"tpms": [tpm]}}}
    node.add("lin1", disks=[system, data], start_timeout="10min", **keys)
    node.boot("lin1")
    node.call("back_up", "lin1", FULL)
    _, last = node.boot("lin1")
    folder = Path(node.call("back_up", "lin1", LATER, FULL)).parent
    node.boot("lin1")
    return folder, last


def test_a_proof_boots_beside_the_running_vm_and_changes_no_backup(node, saved):
    def state():
        return [(path, path.stat().st_ctime_ns) for path in sorted(saved[0].rglob("*"))]

    before, tpms = state(), node.host.run("ls /var/lib/libvirt/swtpm")
    node.host.act("start", "lin1")
    proofs = node.call("prove", "lin1")
    node.host.act("monitor", "lin1")
    node.host.run(f"{VIRSH} destroy lin1")
    assert proofs["good"] == proofs["last"] and proofs["good"]["backup"] == LATER
    assert state() == before and not node.leftovers()
    assert node.host.run("ls /var/lib/libvirt/swtpm") == tpms


def test_a_proof_is_isolated_is_no_vm_and_ends_with_its_process(node, saved):
    node.host.run(f"{node.command('prove', 'lin1')} > /dev/null 2>&1 & echo $! > /run/proof")
    until(node.host, f"{VIRSH} list --name | grep -q proof && ! ls /var/lib/libvirt/images/*")
    node.host.run("kill -STOP $(cat /run/proof) $(pgrep -P $(cat /run/proof))")
    root = domain.parse(node.host.run(f"{VIRSH} dumpxml proof@lin1"))
    assert not root.xpath("devices/interface")
    assert str(node.host.site.folder) not in str(root.xpath("//@file | //@dev | //@path"))
    assert node.call("domains") == []
    node.host.act("stop", "lin1")  # the agent would end a QEMU that it took for lin1's
    assert "proof@lin1" in node.leftovers()
    node.host.run("kill -KILL $(cat /run/proof)")
    until(node.host, f"! {VIRSH} list --name | grep -q proof && ! pgrep -a qemu-nbd | grep lin1")
    assert not node.leftovers()


def test_the_console_of_a_guest_without_an_agent_proves_it_too(node):
    image = node.host.site.folder / "heartbeat.img"
    image.write_bytes(guest.boot_sector())
    disk = {"file": "disk0.raw", "size": "1MiB", "source": str(image), "bus": "ide"}
    node.add("beat1", memory="32MiB", disks=[disk], start_timeout="10min")
    node.call("back_up", "beat1", FULL)
    assert not node.call("prove", "beat1")["last"]["error"]


def test_a_backup_that_does_not_boot_fails_although_its_firmware_talks(node):
    node.document["deadlines"] = {"heartbeat": "30s"}
    uefi = {"os": {"firmware": "efi"}}
    disk = {"file": "disk0.raw", "size": "1MiB"}
    node.add("efi1", memory="256MiB", disks=[disk], domain=uefi, start_timeout="60s")
    node.host.act("start", "efi1")
    node.host.run(f"{VIRSH} destroy efi1")
    assert (Path(node.call("back_up", "efi1", FULL)) / "firmware/efi1_VARS.fd").exists()
    proofs = node.call("prove", "efi1")
    assert "neither the guest agent nor the console responds" in proofs["last"]["error"]
    assert "BdsDxe" in node.host.run("cat /var/log/libvirt/qemu/proof@efi1-serial.log")
    assert not proofs["good"]["time"] and not node.leftovers()


def test_a_backup_that_qemu_refuses_fails_and_the_last_good_proof_stays(node, saved):
    folder = Path(node.call("back_up", "lin1", BLANK))
    disks.write(str(folder / "vda.qcow2"), 20, b"\xff" * 4)  # the size of a cluster
    reseal(folder)
    good = node.call("prove", "lin1", LATER)["good"]
    proofs = node.call("prove", "lin1", BLANK)
    assert "vda.qcow2 is damaged" in proofs["last"]["error"]
    assert proofs["good"] == good and not node.leftovers()


def test_a_restore_that_is_killed_at_any_step_ends_with_the_saved_journal(node, saved):
    before = tree(saved[0])
    left = node.call("kill_each_step", "lin1")
    assert [state for state, _ in itertools.groupby(left)] == ["old", "barred", "new"]
    assert node.boot("lin1")[0] in (saved[1], saved[1] + 1)  # one may lack its acknowledgement
    assert tree(saved[0]) == before


def test_a_clone_that_is_killed_at_any_step_is_deployed_and_boots(node, saved):
    left = node.call("kill_each_step", "lin1", "lin2")
    assert [state for state, _ in itertools.groupby(left)] == ["old", "barred", "new"]
    node.document["vms"].append(node.call("restore", "lin1", "lin2"))
    assert node.call("deploy", "lin2") == ""
    assert node.boot("lin2")[0] in (saved[1], saved[1] + 1)


def test_backups_of_a_running_vm_are_restored_and_the_next_one_is_full(node):
    disk = {"file": "disk0.qcow2", "format": "qcow2", "size": "32MiB"}
    disk["source"] = f"{node.host.site.folder}/linux.img"
    node.add("lin3", disks=[disk], start_timeout="10min", monitor={"guest_agent": True})
    node.start("lin3")
    assert node.call("back_up_running", "lin3") == [False]
    before = node.last_record("lin3")
    assert node.call("back_up_running", "lin3") == [True]
    after = node.last_record("lin3")
    assert not node.call("prove", "lin3")["last"]["error"]
    node.host.act("stop", "lin3")  # QEMU stores its bitmap
    node.call("restore", "lin3")
    assert before <= node.start("lin3") <= after + 1
    assert node.call("back_up_running", "lin3") == [False]
    node.host.run(f"{VIRSH} destroy lin3")


def test_the_agent_stops_a_barred_vm_and_does_not_start_it(node):
    draft = node.host.site.folder / "barred.xml"
    draft.write_text(domain.unfinished("half1", "salt-run kvmha.restore_vm half1"))
    node.host.run(f"install -D {draft} {node.host.site.store}/half1/half1.xml")
    with pytest.raises(Exception, match="unfinished-restore"):
        node.host.act("start", "half1")
    node.host.act("stop", "half1")
    assert not node.leftovers()
