"""Placement by measured memory, by the schedulers of Pacemaker 2 and 3. Hosts have 64 GiB."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from kvmha.core import runner, xml_text
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Disruption
from kvmha.core.runner import Runner
from kvmha.stack.pacemaker import format_crm_simulate
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge, room, versions
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired, standby
from kvmha.stack.resources import room as resources_room
from kvmha.stack.resources.transition.simulation import simulate, with_down
from tests.support.real.cluster_of_three import HOSTS, _usr
from tests.support.real.simulated import Simulated

GIB = 1 << 30
OPTED_IN = {"strategy": "utilization"}


@pytest.fixture(params=[2, pytest.param(3, marks=pytest.mark.slow)], ids="pacemaker{}".format)
def site(request, example, tmp_path, monkeypatch):
    """Return a function that builds a Site."""
    if usr := _usr(request.param):
        (loader,) = Path(usr).glob("lib/*/ld-linux*")
        program = tmp_path / "crm_simulate"
        program.write_text(
            f"#!/bin/sh\nPCMK_schema_directory={usr}/share/pacemaker exec {loader} "
            f'--library-path {loader.parent} {usr}/sbin/crm_simulate "$@"\n'
        )
        program.chmod(0o755)
        monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
        monkeypatch.setattr(runner, "_SBIN", f"{tmp_path}:{runner._SBIN}")
        assert Runner().run(["crm_simulate", "--version"]).stdout.startswith("Pacemaker 3")
    return lambda *vms, **keys: Site(example("lab"), tmp_path, vms, **keys)


def vm(name, gib, host, **keys):
    return {"name": name, "memory": f"{gib}GiB", "prefer": [f"ha-host{host}"], **keys}


class Site(Simulated):
    """A cluster at rest. If it ``is_old``, it was built without the hosts' memory."""

    def __init__(self, pillar, folder, vms, *, is_old=False, **keys):
        self.pillar = pillar | {"vms": list(vms), **keys}
        super().__init__(load(self.pillar), folder)
        if not is_old:
            root = cib.parse(self.text)
            del root.find("configuration/resources")[:]
            self.text = xml_text.text_of(root)
        self.measure(*HOSTS)
        self.deploy()

    def measure(self, *hosts, gib=64):
        for host in hosts:
            done = resources_room.propose(
                Runner(), load(self.pillar), host, int(gib * GIB), self.text
            )
            self.text = done.new
        return done.plan

    def plan(self):
        (path := self.folder / "cib.xml").write_text(self.text)
        return resources.plan(Runner(), desired.build(load(self.pillar), "external/sbd"), path)

    def deploy(self):
        self.text = merge.edit(self.text, desired.build(load(self.pillar), "external/sbd"))[0]
        return self.once()

    def room(self):
        return room.read(cib.parse(self.text).find("configuration"))


def test_a_displaced_vm_waits_until_there_is_room(site):
    full = site(vm("a", 32, 1), vm("b", 32, 2), vm("c", 32, 3), vm("d", 8, 1))
    assert len(full.where) == 4  # VMs on one cloned filesystem are not added up
    assert not full.plan() and not full.plan().notes
    (step,) = full.once("--node-fail=ha-host1")
    assert step.startswith("start vm-d")
    assert full.once() == []
    assert full.once("--node-up=ha-host1") == ["start vm-a ha-host1"]


def test_a_higher_priority_takes_the_room_of_the_lowest(site):
    full = site(vm("a", 32, 1, priority=9), vm("b", 32, 2), vm("c", 32, 3, priority=5))
    assert full.once("--node-fail=ha-host1") == ["stop vm-b ha-host2", "start vm-a ha-host2"]


@pytest.mark.parametrize("vip", [{}, {"vip": {"address": "192.168.56.50/24"}}], ids=["", "vip"])
def test_a_displaced_member_of_a_tier_takes_no_room_from_others(site, vip):
    members = vm("a", 32, 1, tier="db"), vm("b", 32, 2, tier="db")
    full = site(*members, vm("c", 32, 3), tiers=[{"name": "db", **vip}])
    assert not [step for step in full.once("--node-fail=ha-host1") if " vm-" in step]


def test_on_the_last_host_the_first_member_of_a_tier_takes_precedence(site):
    members = vm("a", 32, 1, tier="db"), vm("b", 32, 2, tier="db")
    full = site(*members, tiers=[{"name": "db"}])
    steps = full.once("--node-fail=ha-host1", "--node-down=ha-host3")
    assert steps == ["stop vm-b ha-host2", "start vm-a ha-host2"]


def test_new_and_larger_vms_move_nothing_or_are_refused(site):
    full = site(vm("b", 32, 1), vm("c", 32, 2), vm("d", 32, 3))
    full.pillar["vms"].insert(0, new := vm("a", 32, 1))
    with pytest.raises(Refused, match=r"no memory for a: it needs 32\.4GiB.* 27\.6GiB left"):
        full.plan()
    new["priority"] = 9
    with pytest.raises(Refused, match=r"no memory for [bcd]"):
        full.plan()
    new["stopped"] = True
    assert not full.plan().placement
    full.pillar["vms"][:2] = vm("a", 16, 1), vm("b", 40, 1)
    assert full.deploy() == ["start vm-a ha-host1"]
    full.pillar["vms"][1] = vm("b", 62, 1)
    with pytest.raises(Refused, match="no memory for b"):
        full.plan()


def test_maintenance_migrates_live_or_is_refused(site):
    full = site(vm("a", 8, 1), vm("b", 8, 1), vm("c", 48, 2), vm("d", 48, 3))
    with pytest.raises(Refused, match="no other node can take c"):
        standby._propose(Runner(), standby.standby(["ha-host2"], "maintenance"), full.text)
    leave = standby._propose(Runner(), standby.standby(["ha-host1"], "maintenance"), full.text)
    assert sorted((it.verb, it.target) for it in leave.moves) == [
        ("migrate", host) for host in ("ha-host2", "ha-host3")
    ]


def test_two_vms_swap_their_hosts_live(site):
    """Each migration is ordered after the stops on its target, which must not become a loop."""
    full = site(vm("a", 8, 1), vm("b", 8, 2))
    full.pillar["vms"] = [vm("a", 8, 2, avoid=["ha-host1"]), vm("b", 8, 1, avoid=["ha-host2"])]
    assert {step.split()[0] for step in full.deploy()} == {"migrate_to", "stop"}
    assert full.where == {"vm-a": "ha-host2", "vm-b": "ha-host1"}


def test_only_a_real_change_of_memory_counts(site):
    full = site(vm("a", 59, 1), vm("b", 59, 2), vm("c", 59, 3))
    assert not full.measure("ha-host1", gib=63) and not full.measure("ha-host1", gib=65)
    (change,) = full.measure("ha-host1", gib=48).changes
    assert change.disruption is Disruption.RESOURCE_RESTART


def test_an_existing_cluster_must_opt_in(site):
    old = site(*(vm(name, 32, 1) for name in "abcd"), is_old=True)
    assert "<utilization" not in old.text and "placement-strategy" not in old.text
    old.pillar["placement"] = OPTED_IN
    old.measure("ha-host2", "ha-host3")
    with pytest.raises(KvmhaError, match=r"salt -L ha-host1 state\.apply.*CAPACITY_UNKNOWN"):
        old.plan()
    old.measure("ha-host1")
    with pytest.raises(Refused, match="no memory for d"):
        old.plan()
    old.pillar["vms"][3]["stopped"] = True
    after = sorted(hosts for _, hosts in old.plan().placement.values())
    assert after == [(), ("ha-host2",), ("ha-host3",)]


def test_a_host_that_was_away_gets_vms_once_measured_and_keeps_them_in_a_restore(site):
    late = site(vm("a", 32, 1), vm("b", 32, 2), is_old=True)
    late.once("--node-down=ha-host3")
    late.pillar["placement"] = OPTED_IN
    late.measure("ha-host1", "ha-host2")
    assert not late.plan().placement
    late.pillar["vms"].append(vm("c", 32, 3))
    assert late.deploy() == late.once("--node-up=ha-host3") == []
    saved = cib.parse(late.text).find("configuration")
    late.measure("ha-host3")
    assert late.once() == ["start vm-c ha-host3"]
    root = cib.parse(late.text)
    versions.restore(root.find("configuration"), saved)
    late.text = xml_text.text_of(root)
    assert late.once() == []


def test_the_pillar_overrides_the_reserve_or_switches_counting_off(site):
    new = site(vm("a", 32, 1), unmanaged="remove")
    new.pillar["nodes"][0]["capacity"] = {"memory": "61GiB"}
    new.measure(*HOSTS)
    assert list(new.room().capacities.values()) == [61 << 10, 60 << 10, 60 << 10]
    new.pillar["placement"] = {"strategy": "default"}
    assert new.deploy() == []
    del new.pillar["placement"]
    assert new.deploy() == [] and new.room() == room.Room()


BRIDGED = {"interfaces": [{"bridge": "br0"}]}


def test_the_rule_for_uplinks_takes_no_memory_from_a_running_vm(site):
    vms = vm("a", 40, 1, **BRIDGED), vm("b", 40, 2, **BRIDGED), vm("c", 40, 3)
    cluster = site(*vms, placement={"apart": [{"vms": ["a", "b"], "strict": False}]})
    actions = format_crm_simulate.actions(simulate(Runner(), with_down(cluster.text, "ha-host1")))
    assert [action.verb for action in actions if action.resource == "vm-c"] == []
