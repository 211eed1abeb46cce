"""May a VM come to a node: the matrix, judged from what nodes say (tests/cases/migration)."""

from __future__ import annotations

from dataclasses import replace

import pytest
import yaml

from kvmha.core.errors import KvmhaError, texts
from kvmha.core.unknown import Unknown
from kvmha.jobs.nodes import SILENT
from kvmha.operations.vm.migration import moves as migration
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import needs as domain_needs
from tests.conftest import ROOT
from tests.support.offers import offer_of

CASES = sorted((ROOT / "tests/cases/migration").iterdir())
NODES = ("ha-host1", "ha-host2", "ha-host3")


def facts(node):
    """Return what a node says that has all that ap1 needs; db1 does not migrate."""
    view = {
        "virttype": "kvm",
        "cpu_mode": "",
        "cpu_model": "",
        "memory": 8 * 1024**3,
        "huge_pages": {},
        "tpm": "",
        "unknown": "",
        "xml": "",
        "runs": False,
    }
    needs = {"disks": {"/srv/vmstore/ap1/system.qcow2": True}, "bridges": {"br0": True}}
    return {
        "memory": 64 * 1024**3,
        "cpus": {},
        "vms": {"ap1": view | needs, "db1": view | {"bridges": {"br0": True}}},
        "domains": {},
        "uuid": node,
        "peers": {other: "" for other in NODES if other != node},
    }


def observed(node, changes, host):
    """Return the answer of ``node`` while ap1 runs on ``host``, just as its XML says."""
    answer = with_changes(facts(node), changes)
    if node == host:
        answer["domains"] = {"ap1": {"blockers": [], "local_disks": []}}
    return offer_of(answer)


def with_changes(answer, changes):
    """Set values at places whose steps are parted by dots; a path is one step."""
    for place, value in changes.items():
        path = place.split(".", place.count(".") if "/" not in place else 3)
        inner = answer
        for step in path[:-1]:
            inner = inner[step]
        inner[path[-1]] = value
    return answer


@pytest.mark.parametrize("folder", CASES, ids=lambda folder: folder.name)
def test_matrix_is_the_recorded_one(folder, example, changed):
    case = yaml.safe_load((folder / "case.yaml").read_text())
    pillar = example("three_node") | {"vm_defaults": {"migrate": False}}
    spec = load(changed(pillar, case["changed"]))
    answers = {}
    for node in NODES:
        changes = case["facts"].get(node, {})
        if changes is None or "error" in changes:
            answers[node] = Unknown(changes["error"]) if changes else SILENT
        else:
            answers[node] = observed(node, changes, case.get("host", "ha-host2"))
    lines = [*migration.table(spec, answers), *texts(migration.check(spec, answers))]
    assert "\n".join(lines) + "\n" == (folder / "matrix.txt").read_text()


def test_a_vm_that_restarts_for_its_label_is_named_and_blocks_nothing(example):
    spec = load(example("three_node") | {"vm_defaults": {"migrate": False}})
    offers = {node: observed(node, {"uuid": "same"}, "ha-host2") for node in NODES}
    planned = [migration.Move("ap1", "vm-ap1", "ha-host2", "ha-host1", is_live=True)]
    assert migration.check(spec, offers) and migration.check_moves(spec, offers, planned)
    offers["ha-host2"] = replace(offers["ha-host2"], restarting=("ap1",))
    assert migration.check(spec, offers) == migration.check_moves(spec, offers, planned) == []
    assert migration.table(spec, offers)[0].startswith("ap1: no live migration without a static")


XML = """<domain type='qemu'><name>a</name><vcpu cpuset='2-4,^2'>1</vcpu>
  <cpu mode='custom'><model>Haswell</model></cpu>
  <devices>
    <disk type='file'><source file='/srv/a.raw'/></disk>
    <disk type='block'><source dev='/dev/vg/a'/></disk>
    <disk type='volume'><source pool='san' volume='a'/></disk>
    <disk type='file' device='cdrom'/>
    <interface type='bridge'><source bridge='br0'/></interface>
    <interface type='network'><source network='back' bridge='virbr1'/></interface>
    <interface type='bridge'><source bridge='ovs0'/><virtualport type='openvswitch'/></interface>
    <hostdev type='pci'><source><address bus='0x3b' slot='0' function='0x1'/></source></hostdev>
    <hostdev type='usb'><source><vendor id='0x0529'/><product id='0x0001'/></source></hostdev>
  </devices></domain>"""


def test_needs_are_read_from_any_domain_xml():
    needs = domain_needs.needs(domain.parse(XML))
    assert {kind: names for kind, names in needs.things.items() if names} == {
        "hypervisors": ("qemu",),
        "disks": ("/srv/a.raw", "/dev/vg/a"),
        "pools": ("san",),
        "bridges": ("br0",),
        "switches": ("ovs0",),
        "networks": ("back",),
        "devices": ("/sys/bus/pci/devices/0000:3b:00.1", "/sys/devices/system/cpu/cpu3"),
        "usb": ("0529:0001",),
    }
    assert (needs.cpu.mode, needs.cpu.model) == ("custom", "Haswell")


@pytest.mark.parametrize(
    ("pages", "huge", "ordinary"),
    [
        ("", {"0": 3 << 30}, 0),
        ("<page size='1' unit='GiB'/>", {str(1 << 30): 3 << 30}, 0),
        ("<page size='2048' nodeset='1'/>", {str(2 << 20): 2 << 30}, 1 << 30),
    ],
)
def test_memory_in_huge_pages_is_counted_apart(pages, huge, ordinary):
    cells = "<cell memory='1' unit='GiB'/><cell memory='2' unit='GiB'/>"
    text = f"""<domain><memory unit='GiB'>3</memory><cpu><numa>{cells}</numa></cpu>
      <memoryBacking><hugepages>{pages}</hugepages></memoryBacking></domain>"""
    needs = domain_needs.needs(domain.parse(text))
    assert (needs.huge_pages, needs.memory) == (huge, ordinary)


@pytest.mark.parametrize(
    ("cpu", "mode"),
    [("", ""), ("<cpu><topology/></cpu>", ""), ("<cpu mode='host-model'/>", "host-model")],
)
def test_a_cpu_that_is_left_to_qemu_has_no_mode(cpu, mode):
    root = domain.parse(f"<domain type='kvm'>{cpu}</domain>")
    assert domain_needs.needs(root).cpu.mode == mode


def test_capabilities_that_are_no_xml_are_an_error_in_words():
    with pytest.raises(KvmhaError, match="is not valid XML"):
        domain_needs.cpus("error: failed")


def test_a_brief_table_of_many_vms_has_only_the_obstacles(example, monkeypatch):
    rows = {f"vm{n}": {"ha-host1": ["no bridge"] * (n == 7)} for n in range(100)}
    monkeypatch.setattr(migration, "matrix", lambda *_: rows)
    spec, offers = load(example("three_node")), {"ha-host1": observed("ha-host1", {}, "")}
    assert len(migration.table(spec, offers)) == 101
    _, row, rest = migration.table(spec, offers, is_brief=True)
    assert row.split()[:2] == ["vm7", "NO"]
    assert rest.startswith("no obstacle for 99 of 100 VMs")


def test_a_deployment_of_a_few_vms_says_nothing_about_the_others(example, monkeypatch):
    monkeypatch.setattr(migration, "matrix", lambda *_: {})
    (line,) = migration.table(load(example("three_node")), {}, is_brief=True)
    assert line.startswith("no VM of this deployment uses")
