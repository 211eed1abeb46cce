"""The master's side of drills, on nodes of the simulation."""

from __future__ import annotations

import copy
import json
from contextlib import nullcontext
from itertools import pairwise
from types import SimpleNamespace

import pytest
from salt.exceptions import CommandExecutionError

from kvmha.core.serialize import from_dict, to_dict
from kvmha.jobs.salt_adapter.waiting import WORKING
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.drills import on_master as drills
from kvmha.operations.drills import orders, preflight
from kvmha.operations.drills.record import DrillRecord
from tests.unit.operations.drills.simulation import Cluster

NAMES = ("ha-host1", "ha-host2", "ha-host3")


class Nodes:
    """Minions that do to the simulation what theirs do to a node."""

    def __init__(self):
        self.cluster = Cluster(NAMES, {"web1": "ha-host1"})
        self.asked = []
        self.replies = {}  # (function, node) -> the reply that takes the place of the usual one
        self.lag = {}  # node, or (function, node) -> the seconds until it answers

    def start(self, minions, _function, request, _progress):
        verb, began = request["name"].rpartition(".")[2], self.cluster.clock()
        self.asked.append(verb)
        if verb == "observe":
            results = {it.name: it.to_dict() for it in self.cluster.observe().nodes if it.answered}
        else:
            there = [name for name in minions if self.cluster.hosts[name].up]
            results = {name: self._do(name, verb, request["arguments"]) for name in there}

        def poll():
            self.cluster.pause(0.25)
            return {
                name: self.replies.get((verb, name), {"ret": {"result": result}})
                for name, result in results.items()
                if self.cluster.clock() - began >= self.lag.get((verb, name), self.lag.get(name, 0))
            }

        return nullcontext(SimpleNamespace(minions=minions, poll=poll, inquire=lambda _: None))

    def _do(self, name, verb, asked):
        if verb == "inject":
            self.cluster.inject(name, asked["fault"], asked["arguments"])
            return self.cluster.died.get(name)
        if verb == "fast_failover_state":
            return ["ready", ""]
        if verb == "takeover":  # the DC has started the VM, and another node has fenced
            assert asked["death"] == self.cluster.died[asked["node"]]
            whole = to_dict(self.cluster.takeover(asked["node"], asked["vms"]))
            return whole | ({"devices": []} if name == "ha-host2" else {"vm": "", "seconds": 0.0})
        if verb == "heal":
            self.cluster.heal()
        elif verb == "in_force":
            return ["cut" for cut in self.cluster.cuts if cut[0] == name]
        elif verb == "stop_all":
            self.cluster.stop_all(1.0)
        elif verb == "disable_fencing":
            self.cluster.fencing_off(1.0)
        elif verb == "enable_fencing":
            self.cluster.resume()
        else:
            assert verb in ("arm", "arm_healing", "disarm", "check_fault"), verb
        return None


@pytest.fixture(name="nodes")
def some_nodes():
    return Nodes()


@pytest.fixture(name="run")
def runner(nodes, make_master, example, monkeypatch):
    """Return a function that runs a drill as the runner does, by the simulation's clock."""
    pillar = {"kvmha": copy.deepcopy(example("lab"))}
    master = make_master(nodes, pillar)
    clock, pause = nodes.cluster.clock, nodes.cluster.pause
    for name, method in {
        "start": nodes.start,
        "clock": clock,
        "now": clock,
        "pause": pause,
    }.items():
        monkeypatch.setattr(type(master.world), name, method)
    monkeypatch.setattr(drills, "validate", lambda _master, _spec: [])
    # The simulation has no corosync.conf and no disks of SBD's to judge.
    monkeypatch.setattr(preflight, "hazards", lambda _spec, _seen: [])

    def call(name, **asked):
        nodes.cluster.fast_failover = name == "fast_failover"
        pillar["kvmha"]["fencing"]["fast_failover"] = nodes.cluster.fast_failover
        return master.call(drills.run, name=name, spec=pillar["kvmha"], **asked)

    return call


@pytest.mark.parametrize("options", [{"test": True}, {}, {"confirm": "beta"}])
def test_nothing_is_touched_without_the_clusters_name(options, run, nodes):
    result = run("isolate", **options)
    assert "record" not in result
    assert bool(result["problems"]) == ("test" not in options)
    assert result["plan"][0].startswith("isolate on alpha")
    assert set(nodes.asked) == {"observe"}


def test_a_poll_awaits_a_busy_member_only_before_the_first_fault(run, nodes):
    """Later a silent member is what a fault makes, and waiting would blur the times."""
    nodes.lag = {"ha-host2": 20}
    assert run("isolate", test=True)["problems"] == []
    nodes.lag = {}
    times = [it["time"] for it in run("isolate", confirm="alpha")["record"]["watched"]]
    assert 5 < max(later - sooner for sooner, later in pairwise(times)) < 12


@pytest.mark.parametrize("order", ["arm_healing", "inject"])
def test_an_order_awaits_a_busy_member(order, run, nodes):
    nodes.lag = {(order, name): 20 for name in NAMES}
    result = run("isolate", confirm="alpha")
    assert (result["record"]["verdict"], result["problems"]) == ("passed", [])


def test_no_order_awaits_a_host_that_has_lost_its_power(run, nodes):
    nodes.lag = {("inject", name): 10_000 for name in NAMES}
    record = run("power_off", confirm="alpha")["record"]
    times = [it["time"] for it in record["watched"]]
    assert record["verdict"] == "passed"
    assert max(later - sooner for sooner, later in pairwise(times)) < 25


def test_allow_limits_a_drill_and_does_not_confirm_it(run, nodes):
    with pytest.raises(CommandExecutionError, match="allow=cluster_stop"):
        run("partition3", confirm="alpha", fencing="off", allow="resource_restart")
    assert "confirm=alpha" in run("isolate", allow="resource_restart")["problems"][0]
    assert set(nodes.asked) == {"observe"}


def test_drill_leaves_its_record_in_a_file(run):
    result = run("isolate", confirm="alpha")
    record = from_dict(DrillRecord, result["record"])
    assert (record.verdict, record.healed, result["problems"]) == ("passed", True, [])
    assert record.settings["fencing"] == "on" and record.versions["kvmha"]
    with open(result["path"], encoding="utf-8") as file:  # noqa: PTH123 - what the runner names
        assert from_dict(DrillRecord, json.load(file)) == record
    assert isinstance(record.steps[0].snapshot, Snapshot)


def test_drill_without_fencing_over_salt(run, nodes):
    result = run("partition3", confirm="alpha", fencing=False)  # YAML's off
    assert result["record"]["verdict"] == "passed"
    order = [name for name in nodes.asked if hasattr(orders, name)]
    assert order[:4] == [
        "arm",
        "stop_all",
        "arm",
        "disable_fencing",
    ]
    assert order[-2:] == ["enable_fencing", "disarm"]
    assert nodes.asked.index("arm_healing") < nodes.asked.index("inject")


def test_node_that_cannot_let_its_disks_hang_refuses_the_drill(run, nodes):
    error = {"ret": "ERROR: sdb is not a device-mapper map", "retcode": 1}
    nodes.replies["check_fault", "ha-host3"] = error
    result = run("lose_array", confirm="alpha")
    assert "record" not in result
    (problem,) = result["problems"]
    assert "ha-host3" in problem and "sdb is not a device-mapper map" in problem


def test_array_is_healed_in_time_when_a_node_keeps_the_others_waiting(run, nodes):
    nodes.replies["inject", "ha-host1"] = WORKING
    result = run("lose_array", confirm="alpha")
    assert "did not reach all nodes within 15 s" in result["problems"][0]
    assert result["record"]["healed"]
    assert result["record"]["seconds"] < 30


def test_fast_failover_joins_the_logs_of_the_survivors(run):
    result = run("fast_failover", confirm="alpha")
    record = from_dict(DrillRecord, result["record"])
    assert record.verdict == "passed", record.steps[1].why
    takeover = record.steps[1].takeover
    assert (takeover.devices, takeover.vm) == (("fencing-reservation",), "web1")
    assert 5 < takeover.seconds < 10
    assert any("required: fencing-reservation fences the host" in it for it in result["plan"])


@pytest.mark.parametrize(
    ("reply", "problem"),
    [
        ({"result": ["preparing", "sdb has no key"]}, "preparing: sdb has no key (hint: try again"),
        ({"result": ["unavailable", "no proof"]}, "unavailable: no proof (hint: on the node"),
        ({"result": ["", ""]}, "has not started (hint: salt-run kvmha.deploy"),
        ({}, "cannot check the fast failover"),
    ],
)
def test_a_host_that_is_not_ready_refuses_the_fast_failover(reply, problem, run, nodes):
    nodes.replies["fast_failover_state", "ha-host3"] = {"ret": reply}
    (found,) = run("fast_failover", confirm="alpha")["problems"]
    assert found.startswith("ha-host3: ") and problem in found
    assert "inject" not in nodes.asked
    assert run("crash_dc", test=True)["problems"] == []


@pytest.mark.parametrize(
    ("silent", "why"),
    [
        (("inject", "ha-host1"), "ha-host1 did not report the time of its death"),
        (("takeover", "ha-host3"), "cannot read Pacemaker's log: ha-host3: no response"),
    ],
)
def test_a_fast_failover_without_its_evidence_fails(silent, why, run, nodes):
    nodes.lag = {silent: 10_000}
    record = run("fast_failover", confirm="alpha")["record"]
    assert (record["verdict"], record["healed"]) == ("failed", True)
    assert why in record["steps"][1]["why"][-1]


def test_unknown_drill_is_told_with_those_there_are(run):
    with pytest.raises(CommandExecutionError, match="available drills: partition3"):
        run("nothing", confirm="alpha")
