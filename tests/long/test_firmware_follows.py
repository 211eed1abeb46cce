"""A Linux guest finds its UEFI variable and its sealed secret again, with real OVMF and swtpm.

Needs no lab. ha-host1 has a real Pacemaker. No host is fenced here: the stand-in for a fencing is a
kill of QEMU and swtpm, and a start on a host that shares only the filesystem. Unlike a fencing, it
loses nothing that is in the kernel's cache.
"""

from __future__ import annotations

import re
import shutil
from contextlib import ExitStack
from pathlib import Path

import pytest
import yaml

from kvmha.core.plan import Plan
from kvmha.core.wait import eventually
from kvmha.jobs.salt_adapter import signed_client
from kvmha.operations.vm.adoption import on_master as adoption
from kvmha.operations.vm.deletion.on_node import delete_files, plan_deletion
from kvmha.stack.node_calls import request, result
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain import format as domain_format
from lab import firmware_guest
from tests.fleet.minions import Minions
from tests.salt.conftest import options
from tests.support.real import cluster_of_one, firmware_hosts, two_libvirts
from tests.support.real.firmware_hosts import VIRSH, Host, until

pytestmark = pytest.mark.timeout(1800)
STORES = "/var/lib/libvirt/qemu/nvram"


@pytest.fixture(scope="module")
def cluster():
    with ExitStack() as stack:
        site = stack.enter_context(firmware_hosts.site())
        pid = stack.enter_context(cluster_of_one.started(first=firmware_hosts.libvirt(1)))
        commands = {
            "ha-host1": cluster_of_one.inside(pid),
            "ha-host2": stack.enter_context(firmware_hosts.host(site, 2)).command,
        }
        pillar, minions = two_libvirts.pillar_of(site.device, site.store), {}
        for name, command in commands.items():
            opts = options(site.folder / name, name, {"kvmha": pillar}, test=False)
            minions[name] = two_libvirts.Minion(command, opts)
            stack.callback(minions[name].end)
        patch = stack.enter_context(pytest.MonkeyPatch.context())
        patch.setattr(signed_client, "start", Minions({}, minions).start)
        minions["ha-host1"]["pacemaker.apply"](part="vms")
        until(Host(site, commands["ha-host1"]), f"mountpoint -q {site.store}")
        yield two_libvirts.Cluster(site.folder, pillar, commands, minions), site


class Guest:
    """A VM of the pillar, which Pacemaker does not know: the test calls the agent."""

    def __init__(self, cluster, site, name):
        self.cluster, self.name, self.folder, self.boots = cluster, name, site.store / name, 0
        self.first, self.second = (Host(site, command) for command in cluster.commands.values())
        boot = firmware_guest.boot()
        for part in ("kernel", "initrd"):  # where QEMU's user may read them
            shutil.copy(boot[part], site.folder)
            boot[part] = f"{site.store}/{part}"
            self.first.run(f"cp {site.folder}/{part} {site.store}")
        no_keys = [{"name": "secure-boot", "enabled": "no"}]
        tpm = {"model": "tpm-crb", "backend": {"type": "emulator", "version": "2.0"}}
        vm = {"name": name, "type": "qemu", "memory": "256MiB", "machine": "q35"}
        vm |= {"heartbeat": "serial", "disks": [{"file": "disk0.raw", "size": "1MiB"}]}
        vm["domain"] = {
            "os": boot | {"firmware": "efi", "firmware_features": no_keys},
            "devices": {"tpms": [tpm]},
        }
        self.spec = cluster.pillar | {"vms": [vm]}

    def call(self, function, host="ha-host1", **arguments):
        return Plan.from_dict(self.cluster.minions[host][function](spec=self.spec, **arguments))

    def deploy(self, *hosts):
        """Run the two steps of a deployment; return what they did, which was their preview."""
        steps = [("libvirt_domain", hosts[0], {"vm": self.name})]
        steps += [("libvirt_disk", host, {}) for host in hosts]
        shown = [self.call(f"{module}.plan", host, **more) for module, host, more in steps]
        done = [self.call(f"{module}.apply", host, **more) for module, host, more in steps]
        assert [plan.changes for plan in done] == [plan.changes for plan in shown]
        assert not any(self.call(f"{module}.plan", host, **more) for module, host, more in steps)
        print(Plan.joined(shown).text())
        return Plan.joined(shown)

    def write_plain_xml(self, path):
        """Write the disk, and an XML that leaves the state where libvirt keeps it."""
        spec = load(self.spec)
        draft = Path(self.cluster.folder, "draft.xml")
        root = domain.build(spec, spec.vms[0])
        root.remove(root.find("metadata"))
        draft.write_text(domain_format.render(root))
        self.second.run(
            f"mkdir -p {self.folder}; truncate -s 1M {self.folder}/disk0.raw; "
            f"install -m 600 {draft} {path}"
        )

    def lines(self, start):
        text = self.second.run(f"cat {self.folder}/serial.log || true")
        return [
            line[line.index(start) :].strip() for line in text.split("\n")[:-1] if start in line
        ]

    def finds(self):
        """Return what the guest reads at its next boot."""
        self.boots += 1

        def missing():
            return "" if len(self.lines("found uefi")) >= self.boots else f"{self.lines('')[-9:]}"

        eventually(missing, timeout=400, interval=1)
        print(self.name, self.lines("found uefi")[-1])
        return self.lines("found uefi")[-1]

    def stores(self, word):
        before = len(self.lines("stored"))
        self.second.run(f"printf {word} | dd of={self.folder}/disk0.raw conv=notrunc,fsync")
        eventually(
            lambda: "" if len(self.lines("stored")) > before else "silent", timeout=200, interval=1
        )
        assert self.lines("stored")[-1] == f"stored uefi={word} tpm={word}", self.lines("")[-9:]

    def processes(self, host):
        patterns = f"qemu-system.*guest={self.name},", f"swtpm socket.*/{self.name}-swtpm"
        return [host.process(pattern) for pattern in patterns]

    def kill(self, host):
        qemu, swtpm = self.processes(host)
        host.run(f"kill -KILL {swtpm} {qemu}")
        until(host, f"! {VIRSH} list --name | grep -x {self.name}")


@pytest.fixture(name="guest")
def guests(cluster):
    return lambda name: Guest(*cluster, name)


def both(word):
    return f"found uefi={word} tpm={word}"


def test_a_new_vm_keeps_both_over_a_restart_and_a_stand_in_for_a_fencing(guest):
    vm = guest("new1")
    vm.deploy("ha-host1")  # ha-host2 is not deployed, as if it had been down
    vm.first.act("start", "new1")
    assert vm.finds() == both("")
    vm.stores("one")
    assert not vm.call("libvirt_disk.plan")
    assert vm.first.run(f"find {STORES} /var/lib/libvirt/swtpm -type f") == ""

    vm.first.act("stop", "new1")
    vm.first.act("start", "new1")
    assert vm.finds() == both("one")
    vm.stores("two")

    vm.kill(vm.first)
    vm.second.act("start", "new1")
    assert vm.finds() == both("two")
    vm.stores("three")  # as other users than on the first host
    vm.second.act("stop", "new1")

    minion = vm.cluster.minions["ha-host1"]  # its own pillar does not list new1
    entry, call = request(plan_deletion, "new1")
    shown = result(plan_deletion, minion[entry](**call))
    entry, call = request(delete_files, "new1", shown.digest)
    minion[entry](**call, confirm="alpha")
    assert vm.second.run(f"ls {vm.folder} || true") == ""


def test_a_linux_guest_runs_on_the_windows_profile(guest):
    vm = guest("win1")
    (entry,) = vm.spec["vms"]
    boot = {key: entry["domain"]["os"][key] for key in ("kernel", "initrd", "cmdline")}
    entry |= {"os": "windows", "domain": {"os": boot}}
    vm.deploy("ha-host1")
    vm.first.act("start", "win1")
    assert "secure='yes'" in vm.first.run(f"{VIRSH} dumpxml win1")
    assert vm.finds() == both("")
    vm.stores("one")
    vm.kill(vm.first)
    vm.second.act("start", "win1")
    assert vm.finds() == both("one")
    vm.second.act("stop", "win1")


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_the_state_of_a_running_vm_moves_without_a_restart(guest, end):
    vm = guest(f"old-{end}")
    vm.write_plain_xml(f"{vm.folder}/{vm.name}.xml")
    vm.first.act("start", vm.name)
    assert vm.finds() == both("")
    vm.stores("before")
    processes = vm.processes(vm.first)
    vm.second.run(f"mkdir -p {STORES}; echo newer but unused > {STORES}/{vm.name}_VARS.fd")

    done = vm.deploy("ha-host1", "ha-host2")
    assert "it loses those of the last 20s" in done.text()
    vm.stores("after")
    assert vm.processes(vm.first) == processes
    if end == "stop":
        vm.first.act("stop", vm.name)
        assert not vm.call("libvirt_disk.plan")
    else:
        vm.first.act("monitor", vm.name)
        until(vm.first, f"cmp -s {STORES}/{vm.name}_VARS.fd {vm.folder}/found/current.nvram")
        vm.kill(vm.first)
    vm.second.act("start", vm.name)
    assert vm.finds() == both("after")
    vm.second.act("stop", vm.name)


@pytest.mark.parametrize("live", [False, True], ids=["restart", "live"])
def test_an_adopted_vm_keeps_both(guest, live):
    vm = guest(f"own{live:d}")
    xml = vm.cluster.folder / f"{vm.name}.xml"
    vm.write_plain_xml(xml)
    vm.first.run(f"{VIRSH} define {xml}; {VIRSH} start {vm.name}")
    assert vm.finds() == both("")
    vm.stores("mine")
    processes = vm.processes(vm.first)

    done = vm.cluster.master().call(adoption.apply, vm=vm.name, live=live, confirm=vm.name)
    said = Plan.from_dict(done).text()
    print(said)
    item = re.search("for the pillar, under vms: (.*)", said)[1]
    vm.spec = vm.spec | {"vms": [yaml.safe_load(item)]}
    assert not vm.call("libvirt_domain.plan", vm=vm.name)
    if live:
        assert vm.processes(vm.first) == processes
    else:
        assert vm.finds() == both("mine")
    vm.stores("adopted")

    resource = f"crm_resource --resource vm-{vm.name}"
    vm.first.run(f"{resource} --meta --set-parameter target-role --parameter-value Stopped")
    until(vm.first, f"{resource} --locate 2>&1 | grep -q NOT", timeout=300)
    vm.second.act("start", vm.name)
    assert vm.finds() == both("adopted")
    vm.second.act("stop", vm.name)
