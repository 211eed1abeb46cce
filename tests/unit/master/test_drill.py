"""The master's side of drills, on nodes of the simulation."""

from __future__ import annotations

import json
from types import SimpleNamespace

import pytest
from salt.exceptions import CommandExecutionError

from kvmha.core.serialize import from_dict, to_dict
from kvmha.drills import readiness
from kvmha.drills import system_master as drill_runs
from kvmha.drills.record import Record
from kvmha.health.snapshot import Snapshot
from kvmha.salt_adapter import signed_client
from tests.unit.drills.simulation import Cluster

NAMES = ("ha-host1", "ha-host2", "ha-host3")


class Nodes:
    """Minions that do to the simulation what theirs do to a node."""

    def __init__(self):
        self.cluster = Cluster(NAMES, {"web1": "ha-host1"})
        self.asked = []
        self.awaited = []

    def observe(self, _master, spec, *, awaits_members=False, **options):
        assert spec["cluster"]["name"] == "alpha" and set(options) <= {"silent", "drift", "light"}
        self.awaited.append(awaits_members)
        return to_dict(self.cluster.observe())

    def cmd(self, minions, function, kwarg, **_options):
        self.asked.append(function)
        there = [name for name in minions if self.cluster.hosts[name].up]
        return {name: {"ret": self._do(name, function, kwarg), "retcode": 0} for name in there}

    def _do(self, name, function, asked):
        verb = function.partition(".")[2]
        if asked.get("test"):
            return {}
        if function == "kvmha_fault.inject":
            left = {key: value for key, value in asked.items() if key not in TOLD}
            self.cluster.inject(name, asked["fault"], left)
        elif function == "kvmha_fault.heal":
            self.cluster.heal()
        elif function == "kvmha_fault.status":
            cuts = [cut for cut in self.cluster.cuts if cut[0] == name]
            return {"faults": [{"fault": "cut", "in_force": True} for _ in cuts]}
        elif verb == "stop_all":
            self.cluster.stop_all(1.0)
        elif verb == "disable_fencing":
            self.cluster.fencing_off(1.0)
        elif verb == "enable_fencing":
            self.cluster.resume()
        else:
            assert verb in ("arm", "disarm", "readiness"), function
        return {}


TOLD = ("drill", "fault", "spec", "confirm")


@pytest.fixture(name="nodes")
def some_nodes():
    return Nodes()


@pytest.fixture(name="run")
def runner(nodes, make_master, example, monkeypatch):
    """Return a function that runs a drill as the runner does, by the simulation's clock."""
    pillar = {"kvmha": example("lab")}
    master = make_master(nodes, pillar)
    clock = SimpleNamespace(monotonic=nodes.cluster.clock, time=nodes.cluster.clock)
    monkeypatch.setattr(drill_runs, "time", clock)
    monkeypatch.setattr(drill_runs, "pause", nodes.cluster.pause)
    monkeypatch.setattr(drill_runs, "observe", nodes.observe)
    monkeypatch.setattr(drill_runs, "validate", lambda _master, _spec: [])
    # The simulation has no corosync.conf and no disks of SBD's to judge.
    monkeypatch.setattr(readiness, "problems", lambda _spec, _seen: [])

    def call(name, **asked):
        return master.call(drill_runs.run, name=name, spec=pillar["kvmha"], **asked)

    return call


@pytest.mark.parametrize("options", [{"test": True}, {}, {"confirm": "beta"}])
def test_nothing_is_touched_without_the_clusters_name(options, run, nodes):
    result = run("isolate", **options)
    assert "record" not in result
    assert bool(result["problems"]) == ("test" not in options)
    assert result["plan"][0].startswith("isolate on alpha")
    assert set(nodes.asked) == {"kvmha_observe.readiness"}


def test_a_busy_member_is_awaited_only_before_the_first_fault(run, nodes):
    """Later a silent member is what a fault makes, and waiting would blur the times."""
    run("isolate", confirm="alpha")
    first, *later = nodes.awaited
    assert first and later and not any(later)


def test_drill_leaves_its_record_in_a_file(run):
    result = run("isolate", confirm="alpha")
    record = from_dict(Record, result["record"])
    assert (record.verdict, record.healed, result["problems"]) == ("passed", True, [])
    assert record.settings["fencing"] == "on" and record.versions["kvmha"]
    with open(result["path"], encoding="utf-8") as file:  # noqa: PTH123 - what the runner names
        assert from_dict(Record, json.load(file)) == record
    assert isinstance(record.steps[0].snapshot, Snapshot)


def test_drill_without_fencing_over_salt(run, nodes):
    result = run("partition3", confirm="alpha", fencing=False)  # YAML's off
    assert result["record"]["verdict"] == "passed"
    order = [name for name in nodes.asked if name.startswith("kvmha_drill_cluster")]
    assert order[:4] == [
        "kvmha_drill_cluster.arm",
        "kvmha_drill_cluster.stop_all",
        "kvmha_drill_cluster.arm",
        "kvmha_drill_cluster.disable_fencing",
    ]
    assert order[-2:] == ["kvmha_drill_cluster.enable_fencing", "kvmha_drill_cluster.disarm"]
    assert nodes.asked.index("kvmha_fault.arm") < nodes.asked.index("kvmha_fault.inject")


def test_node_that_cannot_let_its_disks_hang_refuses_the_drill(run, nodes):
    answer = nodes.cmd

    def cmd(minions, function, kwarg, **options):
        returned = answer(minions, function, kwarg, **options)
        if function == "kvmha_fault.inject":
            returned["ha-host3"] = {"ret": "ERROR: sdb is not a device-mapper map", "retcode": 1}
        return returned

    nodes.cmd = cmd
    result = run("lose_array", confirm="alpha")
    assert "record" not in result
    (problem,) = result["problems"]
    assert "ha-host3" in problem and "sdb is not a device-mapper map" in problem


def test_array_is_healed_in_time_when_a_node_keeps_the_others_waiting(run, nodes, monkeypatch):
    def publish(_config, minions, _function, _kwargs):
        for name in minions[1:]:
            nodes.cluster.pause(10)
            nodes.cluster.inject(name, "san_hang", {})
            yield {name: {"ret": {}, "retcode": 0}}
        while True:
            nodes.cluster.pause(1)
            yield None

    monkeypatch.setattr(signed_client, "publish", publish)
    result = run("lose_array", confirm="alpha")
    assert "did not reach all nodes within 15 s" in result["problems"][0]
    assert result["record"]["healed"]
    assert result["record"]["seconds"] < 30


def test_unknown_drill_is_told_with_those_there_are(run):
    with pytest.raises(CommandExecutionError, match="available drills: partition3"):
        run("nothing", confirm="alpha")
