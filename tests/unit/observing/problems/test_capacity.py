"""Memory of hosts against that of virtual machines."""

from __future__ import annotations

import pytest

from kvmha.core.errors import texts
from kvmha.core.serialize import from_dict, to_dict
from kvmha.model.vms import Vm
from kvmha.observing.facts.host_facts import HostFacts
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.problems import capacity
from kvmha.observing.problems.checks import status
from kvmha.stack.pacemaker.cib.room import Room
from kvmha.stack.pillar import load
from tests.pieces import pillars

GIB = 1 << 30


def vm(name, gib, avoid=()):
    return Vm(name=name, memory=gib * GIB, avoid=avoid)


@pytest.mark.parametrize(
    ("vms", "room", "homeless"),
    [
        pytest.param([], {"a": 1}, [], id="no VM"),
        pytest.param([("x", 1)], {}, ["x"], id="no host"),
        pytest.param([("x", 4)], {"a": 4}, [], id="just so"),
        pytest.param([("x", 4), ("y", 1)], {"a": 4}, ["y"], id="full"),
        pytest.param([("s", 1), ("l", 4)], {"a": 4, "b": 1}, [], id="the largest is laid first"),
        pytest.param([("x", 2, ("a",))], {"a": 4, "b": 1}, ["x"], id="avoid is heeded"),
        pytest.param([("x", 2, ("a",)), ("y", 2)], {"a": 2, "b": 2}, [], id="each on its own"),
        pytest.param([("x", 3), ("y", 3), ("z", 3)], {"a": 5, "b": 5}, ["z"], id="no host halves"),
    ],
)
def test_vms_are_laid_on_hosts(vms, room, homeless, example):
    left = capacity.unplaced(
        load(example("placement")),
        [vm(*values) for values in vms],
        {name: size * GIB for name, size in room.items()},
    )
    assert [guest.name for guest in left] == homeless


@pytest.fixture
def spec(example):
    """Return three hosts with a VM of 16 GiB and one of 8 GiB."""
    return load(example("three_node"))


def test_loss_of_any_host_that_can_be_borne_is_no_note(spec):
    memory = dict.fromkeys(("ha-host1", "ha-host2", "ha-host3"), 24 * GIB)
    assert capacity.notes(spec, memory) == []
    assert capacity.check(spec, memory) == []


def test_note_names_the_host_and_what_has_no_room(spec):
    memory = {"ha-host1": 32 * GIB, "ha-host2": 8 * GIB, "ha-host3": 8 * GIB}
    assert texts(capacity.notes(spec, memory)) == [
        "if ha-host1 fails, there may not be enough memory for db1 (16GiB), ap1 (8GiB):"
        " the other hosts have 14.0GiB for all VMs (hint: shrink the VMs or add memory)"
    ]


def test_avoided_hosts_do_not_count(example, changed):
    spec = load(changed(example("three_node"), {"vms[0].avoid": ["ha-host3"]}))
    memory = {"ha-host1": 8 * GIB, "ha-host2": 512 << 20, "ha-host3": 64 * GIB}
    (problem,) = texts(capacity.check(spec, memory))
    assert problem.startswith("db1: needs 16GiB of memory, but the largest host")
    assert "ha-host1, has 8.0GiB" in problem


def test_what_the_pillar_says_of_a_host_counts_and_not_what_it_has(example, changed):
    small = {f"nodes[{i}].capacity": {"memory": size} for i, size in enumerate(["40GiB"] * 2)}
    spec = load(changed(example("placement"), small | {"nodes[2].capacity": {"memory": "8GiB"}}))
    memory = dict.fromkeys(("ha-host1", "ha-host2", "ha-host3"), 64 * GIB)
    assert [note.partition(":")[0] for note in texts(capacity.notes(spec, memory))] == [
        f"if {node} fails, there may not be enough memory for build (16GiB)"
        for node in ("ha-host1", "ha-host2")
    ]


def test_a_host_that_has_less_than_is_said_of_it_is_told(example):
    spec = load(example("placement"))
    memory = {"ha-host1": 64 * GIB, "ha-host2": 32 * GIB}
    assert texts(capacity.check(spec, memory)) == [
        "ha-host2: capacity.memory is 56GiB, but the host has 32.0GiB (hint: nodes[].capacity)"
    ]


def sized(example, *sizes, **keys):
    vms = [{"name": f"web{n}", "memory": f"{gib}GiB", **keys} for n, gib in enumerate(sizes, 1)]
    return load(example("lab") | {"vms": vms})


def snapshot(answers, **keys):
    nodes = (from_dict(ObservedNode, it | keys | {"name": name}) for name, it in answers.items())
    return Snapshot(0, tuple(nodes))


def test_the_host_and_qemu_need_memory_too(example):
    memory = dict.fromkeys(("ha-host1", "ha-host2"), 64 * GIB)
    specs = (sized(example, gib, gib) for gib in (32, 30, 29))
    assert [len(capacity.notes(spec, memory)) for spec in specs] == [2, 2, 0]


def test_the_most_vms_of_the_lab_fit_on_one_of_its_nodes():
    spec = load(pillars.on_storage(pillars.DISK_OF)["kvmha"])
    assert capacity.notes(spec, dict.fromkeys(("ha-host1", "ha-host2"), 900 << 20)) == []


def test_a_new_cluster_is_refused_if_a_vm_would_not_start(example, facts):
    def refused(spec, **keys):
        keys = {"was_node": False, "memory": 64 * GIB, **keys}
        hosts = {name: from_dict(HostFacts, host | keys) for name, host in facts.items()}
        return [problem.place for problem in capacity.of_new_cluster(spec, hosts)]

    assert refused(sized(example, 32, 32, 32, 32)) == ["web4"]
    assert refused(sized(example, 32, 32, 32, 32), was_node=True) == []
    assert refused(sized(example, 32), huge_pages=48 * GIB) == ["web1"]
    huge = sized(example, 32, domain={"memory_backing": {"hugepages": True}})
    assert refused(huge, huge_pages=48 * GIB) == []


def test_the_status_does_not_count_on_running_vms_making_way(example, healthy):
    for number, answer in enumerate(healthy.values(), 1):
        answer["domains"] = {f"web{number}": "running"}
    seen = status(sized(example, 40, 25, 25), snapshot(healthy, memory=64 * GIB))
    (note,) = (note for note in seen.notes if "memory" in note)
    assert note.startswith("if ha-host1 fails, there may not be enough memory for web1")


def test_the_status_says_why_a_vm_waits(example, healthy):
    room = Room({"ha-host1": 61440, "ha-host2": 61440}, {"vm-web1": 33152, "vm-web2": 33152})
    keys = {"room": to_dict(room), "resources": {"vm-web1": ["ha-host1"], "vm-web2": []}}
    spec = sized(example, 32, 32)
    assert "web2 is not running" in str(status(spec, snapshot(healthy, **keys)).problems)
    seen = status(spec, snapshot(healthy, flags={"ha-host2": ["standby"]}, **keys))
    assert (
        "web2 waits for memory: it needs 32.4GiB, but the host with the most room, ha-host1, has "
        "27.6GiB left"
    ) in str(seen.problems)
    assert "ha-host3: takes no VM until its memory is recorded" in str(seen.notes)
