"""Restarting the cluster services node by node: the order, the gate between, a run that died."""

from __future__ import annotations

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Plan
from kvmha.operations.host.rolling_restart import on_master as restart
from kvmha.stack.fencing import desired_sbd as sbd
from kvmha.stack.pacemaker.cib.watchdog_wait import NAME
from kvmha.stack.pillar import load
from kvmha.stack.services import desired_restarts
from tests.support.standin_minions import StandinMinions


class Nodes(StandinMinions):
    """Minions of a cluster without SBD disks that run with a watchdog of 35 s, and wait 70 s."""

    def __init__(self, spec) -> None:
        self.spec = spec
        self.watchdogs = {node.name: "35" for node in spec.nodes}
        self.wait = 70
        self.done: list[str] = []
        self.away = ""
        self.stopped = ""  # a node without Pacemaker

    def plan_restart(self, name, _asked):
        running = sbd.settings(self.spec) | {"SBD_WATCHDOG_TIMEOUT": self.watchdogs[name]}
        changes = tuple(desired_restarts.of_sbd(self.spec, running, 0))
        return Plan(changes, name, impact=desired_restarts.impact(self.spec, name, [])).to_dict()

    def restart_services(self, name, asked):
        todo = self.plan_restart(name, asked)
        assert asked["expect"] == todo["digest"]
        self.watchdogs[name] = "15"
        self.done.append(name)

    def plan_shorter_wait(self, name, _asked):
        if name == self.stopped:
            return Plan().to_dict()
        change = Change(Action.UPDATE, f"cib:property/{NAME}", f"{self.wait}s", "30s")
        return Plan((change,) if self.wait != 30 else ()).to_dict()

    def shorten_wait(self, name, _asked):
        assert set(self.watchdogs.values()) == {"15"}, "a node is taken for dead too early"
        assert name != self.stopped
        self.wait = 30
        self.done.append(NAME)

    def node(self, name):
        if name == self.stopped:
            return {"answered": True}
        names = [other for other in self.watchdogs if other != self.stopped]
        lost = {self.away} & set(self.done)
        return {
            "answered": True,
            **{"corosync": True, "quorate": True, "members": names, "sbd": True},
            **{"pacemaker": True, "dc": names[0], "online": [n for n in names if n not in lost]},
        }


@pytest.fixture
def nodes(example):
    return Nodes(load(example("diskless")))


@pytest.fixture
def run(nodes, make_master, example, changed):
    """Return a function that does what the state does: plan, and apply that plan."""

    def call(allow="cluster_stop"):
        document = changed(example("diskless"), {"deadlines.resources": "1s"})
        master = make_master(nodes, {"kvmha": document, "kvmha_allow": allow})
        plan = restart.plan(master)
        if plan["changes"]:
            restart.apply(master, expect=Plan.from_dict(plan).digest)
        return plan

    return call


def test_all_nodes_restart_in_turn_and_then_the_wait_is_shorter(run, nodes):
    names = list(nodes.watchdogs)
    run()
    assert nodes.done == [*names, NAME]
    assert run()["changes"] == [] and nodes.done == [*names, NAME]


def test_next_node_waits_for_the_one_before_and_the_next_run_continues(run, nodes):
    names = list(nodes.watchdogs)
    nodes.away = names[1]
    with pytest.raises(KvmhaError, match=f"{names[1]} offline in Pacemaker"):
        run()
    assert nodes.done == names[:2] and nodes.wait == 70
    with pytest.raises(KvmhaError, match="cannot restart a node"):
        run()
    nodes.away = ""
    run()
    assert nodes.done == [*names, NAME]


def test_a_run_that_died_before_the_last_step_is_finished_without_permission(run, nodes):
    nodes.watchdogs = dict.fromkeys(nodes.watchdogs, "15")
    run(allow="")
    assert nodes.done == [NAME]


def test_the_wait_is_shortened_without_the_first_node(run, nodes):
    nodes.watchdogs, nodes.stopped = dict.fromkeys(nodes.watchdogs, "15"), nodes.spec.nodes[0].name
    run(allow="")
    assert nodes.done == [NAME]


def test_without_permission_nothing_restarts_and_the_command_is_told(run, nodes):
    plan = run(allow="")
    assert plan["changes"] == [] and nodes.done == []
    assert len(plan["notes"]) == 3 and desired_restarts.COMMAND in plan["notes"][0]


@pytest.fixture
def run_with_a_migration(nodes, make_master, example, changed, monkeypatch):
    """Return ``run`` for a cluster whose second node runs a VM with ``migrate``."""
    document = example("lab") | {key: example("diskless")[key] for key in ("nodes", "fencing")}
    document = changed(document, {"deadlines.resources": "1s", "vms[0].migrate": True})
    vm, names, look = document["vms"][0]["name"], list(nodes.watchdogs), nodes.node
    standby = Plan(placement={f"vm-{vm}": ((names[1],), (names[2],))}).to_dict()
    nodes.plan_standby = lambda *_: standby
    nodes.node = lambda name: look(name) | {"domains": {vm: "running"} if name == names[1] else {}}

    def call(fails):
        def check(_master, moves):
            return [f"{move.target}: no bridge" for move in moves if fails]

        monkeypatch.setattr(restart, "check_moves", check)
        master = make_master(nodes, {"kvmha": document, "kvmha_allow": "cluster_stop"})
        return restart.apply(master, expect=restart.plan(master)["digest"])

    return call


def test_no_restart_is_planned_whose_live_migration_would_fail(run_with_a_migration, nodes):
    plan = run_with_a_migration(fails=True)
    assert not plan["changes"] and not nodes.done and plan["notes"][1:] == ["kvm-c: no bridge"]

    def refuse(*_):
        raise KvmhaError("no other node can take db1")

    nodes.plan_standby = refuse
    assert run_with_a_migration(fails=True)["notes"][1:] == [
        *("kvm-a: no bridge", "kvm-c: no bridge")
    ]
    run_with_a_migration(fails=False)
    assert nodes.done == [*nodes.watchdogs, NAME]
