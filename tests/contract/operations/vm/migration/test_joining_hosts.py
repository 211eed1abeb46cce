"""A host is checked against the VMs before it joins: one real libvirtd answers for all hosts."""

from __future__ import annotations

import pytest

from kvmha.core.errors import texts
from kvmha.core.runner import Runner
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.vm.migration import joining_hosts
from kvmha.stack.host import host
from kvmha.stack.migration import on_node
from kvmha.stack.migration.host import Host
from kvmha.stack.migration.offers import Question
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.storage import answers
from tests.contract.stack.vms.libvirt.test_states import loaded_states, no_log_kept_for_later
from tests.support.observed import observed
from tests.support.real import libvirtd

__all__ = ["loaded_states", "no_log_kept_for_later"]
pytestmark = pytest.mark.timeout(900)
OLD, NEW = ("ha-host1", "ha-host2"), "ha-host3"
UP = Snapshot(0, tuple(observed(n, members=OLD, pacemaker=True, quorate=True) for n in OLD))
DOMAIN = """<domain type='qemu'><name>web1</name><memory unit='MiB'>32</memory>
<os firmware='efi'><type machine='{machine}'>hvm</type><loader secure='yes'/></os>
<cpu mode='custom' check='partial'><model>{cpu}</model></cpu><devices>{device}
<disk type='file'><source file='{mount}/web1/disk0.raw'/><target dev='vda'/></disk>
<interface type='network'><source network='lan'/></interface></devices></domain>"""
BRIDGE = "<interface type='bridge'><source bridge='nobr0'/></interface>"


class Cluster:
    """ha-host3 is new. Its libvirt is ``new``, which is ``off`` until it is started."""

    def __init__(self, pillar, real, mount) -> None:
        self.pillar, self.mount = pillar, mount
        self.real = self.new = real
        self.is_off, self.asked = False, []
        self.nothing = Host(Runner(), f"qemu:///system?socket={mount}/none")
        self.master = Master({"__role": "master", "id": "m", "test": False}, {"kvmha": pillar})

    def has_vm(self, machine="pc-q35-6.2", cpu="Nehalem", device=""):
        text = DOMAIN.format(machine=machine, cpu=cpu, device=device, mount=self.mount)
        (self.mount / "web1/web1.xml").write_text(text)

    def try_until(self, _waits, nodes, function, *args):
        if function is on_node.start_libvirt:
            self.is_off = False
            return dict.fromkeys(nodes)
        self.asked += nodes
        return {name: self.offer(name, *args) for name in nodes}

    def offer(self, name, question):
        host = self.real if name != NEW else self.nothing if self.is_off else self.new
        here = NodeContext(Runner(), load(self.pillar), name, uri=host.libvirt.uri)
        return on_node.offer(here, question)

    def plan(self, snapshot=UP, fresh=(NEW,)):
        problems, notes = joining_hosts.plan(self.master, None, snapshot, fresh)
        return texts(problems), notes


@pytest.fixture(scope="module")
def real(tmp_path_factory):
    folder = tmp_path_factory.mktemp("join")
    with libvirtd.private(folder, libvirtd.QEMU_CONF, network="ip link set lo up") as uri:
        yield Host(Runner(), uri)


@pytest.fixture
def pillar(example, changed, tmp_path):
    changes = {"storage.filesystems[0].mount": str(tmp_path), "vms[0].migrate": True}
    changes["libvirt"] = {"networks": [{"name": "lan", "type": "direct", "dev": "lo"}]}
    return changed(example("lab"), changes)


@pytest.fixture
def cluster(real, pillar, tmp_path, monkeypatch):
    (tmp_path / "web1").mkdir()
    cluster = Cluster(pillar, real, tmp_path)
    monkeypatch.setattr(host, "mounts", lambda: {str(tmp_path): {"type": "ocfs2"}})
    monkeypatch.setattr(answers, "before_reading", lambda *_: None)
    monkeypatch.setattr(Nodes, "try_until", cluster.try_until)
    monkeypatch.setattr(on_node, "_lacks_packages", lambda _: False)
    cluster.has_vm()
    return cluster


def test_an_equal_host_joins_without_the_storage_and_the_networks_of_the_pillar(cluster):
    assert cluster.plan() == ([], [])
    assert cluster.asked == [*OLD, NEW]
    assert joining_hosts.check(cluster.master) == [] and len(cluster.asked) == 3


@pytest.mark.parametrize(
    ("vm", "reason"),
    [
        ({"machine": "pc-q35-99.0"}, "QEMU has no machine type pc-q35-99.0"),
        ({"cpu": "Icelake-Server"}, "the host does not support CPU model Icelake-Server"),
        ({"machine": "pc-i440fx-6.2"}, "libvirt finds no firmware for Secure Boot"),
        ({"device": BRIDGE}, "there is no active bridge nobr0"),
        ({"device": BRIDGE.replace("bridge", "network")}, "there is no active network nobr0"),
    ],
)
def test_what_a_vm_lacks_refuses_the_host_unless_the_vm_avoids_it(cluster, vm, reason):
    cluster.has_vm(**vm)
    why, step = cluster.plan()[0]
    assert why.startswith(f"ha-host3: cannot run web1: {reason} (hint: ")
    assert "add ha-host3 to avoid" in step
    cluster.pillar["vms"][0]["avoid"] = [NEW]
    assert cluster.plan() == ([], [])


def test_a_network_of_the_pillar_needs_its_interface(cluster):
    cluster.pillar["libvirt"]["networks"][0]["dev"] = "noeth0"
    assert "there is no interface noeth0" in cluster.plan()[0][0]


def test_a_bare_host_is_judged_in_part_by_the_plan_and_in_full_after_its_packages(cluster):
    cluster.is_off = True
    cluster.has_vm(machine="pc-q35-99.0", device=BRIDGE)
    assert ["bridge nobr0" in line for line in cluster.plan()[0]] == [True, False]
    cluster.has_vm(machine="pc-q35-99.0")
    note = "ha-host3 is checked against the VMs once it has libvirt, before it joins"
    assert cluster.plan() == ([], [note])
    assert "no machine type pc-q35-99.0" in joining_hosts.check(cluster.master)[0]


def test_a_host_whose_libvirt_does_not_answer_is_refused(cluster):
    cluster.new = cluster.nothing
    cluster.plan()
    assert "web1: cannot check the host: 'virsh" in joining_hosts.check(cluster.master)[0]


@pytest.mark.slow
def test_another_user_id_matters_only_to_a_vm_that_migrates(cluster, tmp_path_factory):
    conf = libvirtd.QEMU_CONF.replace('"root"', '"libvirt-qemu"')
    assert cluster.offer(OLD[0], Question()).user_ids["qemu"] == 0
    with libvirtd.private(tmp_path_factory.mktemp("ids"), conf, network="true") as uri:
        cluster.new = Host(Runner(), uri)
        assert "QEMU's user has the id 64055 here and 0 on" in cluster.plan()[0][0]
        cluster.pillar["vms"][0]["migrate"] = False
        assert cluster.plan() == ([], [])


def test_nobody_is_asked_for_a_new_cluster_or_a_node_that_returns(cluster):
    down = Snapshot(0, tuple(observed(n, members=OLD, pacemaker=False, quorate=True) for n in OLD))
    assert cluster.plan(snapshot=down) == ([], [])
    assert cluster.plan(fresh=()) == ([], [])
    assert cluster.asked == []
