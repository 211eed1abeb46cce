"""Whether a drill may begin: what is refused and why, what the plan says."""

from __future__ import annotations

from dataclasses import replace

import pytest
import yaml

from kvmha.core.errors import KvmhaError
from kvmha.model.drills import FAULTS, NEEDED, DrillStep, selector
from kvmha.operations.drills import actions, invariants, preflight, scenarios
from kvmha.operations.drills.actions import node_of, resolve
from kvmha.operations.drills.expectations import Setting
from kvmha.operations.drills.faults import kinds as faults
from kvmha.stack.fencing import desired_fast_failover
from kvmha.stack.pillar import load
from tests.conftest import ROOT
from tests.support.check_all import check_all
from tests.support.observed import changed as with_facts
from tests.unit.operations.drills.simulation import Cluster

CASES = sorted((ROOT / "tests/cases/drills").glob("*.yaml"))
NAMES = ("ha-host1", "ha-host2", "ha-host3")


@pytest.fixture(name="spec")
def lab_spec(example):
    return load(example("lab"))


def setting(spec, name):
    return Setting.from_drill(spec, scenarios.all_of(spec)[name])


def whole():
    return Cluster(NAMES, {"web1": "ha-host2"}).observe()


def refused(spec, name, snapshot=None, **more):
    options = {"health": [], "confirm": "alpha", "fencing": "", "silent": 5} | more
    return preflight.refusals(setting(spec, name), snapshot or whole(), **options)


def test_healthy_confirmed_drill_may_begin(spec):
    assert refused(spec, "isolate") == []
    assert refused(spec, "partition3", fencing="off") == []


@pytest.mark.parametrize("confirm", ["", "beta"])
def test_it_is_confirmed_by_the_clusters_name(confirm, spec):
    (why,) = refused(spec, "isolate", confirm=confirm)
    assert "confirm=alpha" in why


def test_unhealthy_cluster_is_refused_with_every_reason(spec):
    cluster = Cluster(NAMES, {"web1": None})
    cluster.hosts["ha-host3"].up = False
    reasons = refused(spec, "isolate", cluster.observe(), health=["ha-host1: sbd is not running"])
    for expected in ("ha-host3 does not respond", "web1 runs on no node", "sbd is not running"):
        assert any(expected in line for line in reasons), reasons
    assert not any("confirm" in line for line in reasons)


def test_refusal_tells_a_slow_host_from_a_lost_one(spec):
    cluster = Cluster(NAMES, {"web1": "ha-host1"})
    whole = cluster.observe()
    slow = replace(whole, nodes=(*whole.nodes[:2], with_facts(whole.nodes[2], answered=False)))
    silent, remedy = refused(spec, "isolate", slow)
    assert silent == "ha-host3 does not respond"
    assert remedy.startswith("ha-host3 is still a cluster member") and "silent=15," in remedy
    assert "silent=120," in refused(spec, "isolate", slow, silent=40)[1]
    cluster.hosts["ha-host3"].up = False
    cluster.pause(60)
    assert "silent=" not in "".join(refused(spec, "isolate", cluster.observe()))


def test_fencing_is_only_off_when_asked_for(spec):
    (why,) = refused(spec, "partition3")
    assert "fencing=off" in why and "all storage first" in why
    (why,) = refused(spec, "isolate", fencing="off")
    assert "keeps fencing enabled" in why


def test_diskless_sbd_cannot_be_kept_from_resetting(example):
    spec = load(example("diskless"))
    snapshot = Cluster(NAMES, {vm.name: "ha-host1" for vm in spec.vms}).observe()
    options = {"health": [], "confirm": spec.cluster.name, "fencing": "off", "silent": 5}
    reasons = preflight.refusals(setting(spec, "partition3"), snapshot, **options)
    assert any("diskless SBD resets" in line for line in reasons)


def test_what_a_cluster_lacks_is_told(spec, example):
    assert refused(spec, "lose_link") == ["requires two links, but nodes[].links has one"]
    two = load(example("two_node"))
    assert "requires 3 nodes, but the cluster has 2" in scenarios.lacking(
        two, scenarios.all_of(two)["partition3"]
    )


@pytest.mark.parametrize(("watchdog", "count"), [("15s", 1), ("35s", 0)])
def test_sbd_disks_are_not_taken_where_sbd_distrusts_the_qdevice(watchdog, count, example, changed):
    """Chaos, seed 205: the plan promised no interruption, and the host was reset."""
    net = {"host": "qnetd.example.org", "algorithm": "lms"}
    device = {"model": "net", "sync_timeout": "30s", "net": net}
    changes = {"corosync.quorum": {"device": device}, "fencing.sbd.watchdog_timeout": watchdog}
    spec = load(changed(example("lab"), changes))
    reasons = scenarios.lacking(spec, scenarios.all_of(spec)["lose_sbd_disk"])
    assert [line.partition(":")[0] for line in reasons] == ["would reset the host"] * count


def test_fast_failover_needs_the_key_and_no_obstacle(spec, example, changed, monkeypatch):
    (why,) = refused(spec, "fast_failover")
    assert "fencing.fast_failover, but that is false (hint: set it to true" in why
    fast = load(changed(example("lab"), {"fencing.fast_failover": True}))
    assert refused(fast, "fast_failover") == []
    monkeypatch.setattr(desired_fast_failover, "obstacle", lambda _: "web1 has a network disk")
    (why,) = refused(fast, "fast_failover")
    assert "but web1 has a network disk (hint: " in why


def test_fast_failover_needs_a_vm_that_can_leave_its_host(example, changed):
    changes = {"fencing.fast_failover": True, "vms[0].pinned_to": "ha-host2"}
    spec = load(changed(example("lab") | {"validate": {}}, changes))
    (why,) = refused(spec, "fast_failover")
    assert why.startswith("ha-host2 has no VM that can start on another host")


@pytest.mark.parametrize(("fault", "fencing"), [("freeze", "on"), ("", "on"), ("crash", "off")])
def test_only_a_sudden_death_with_fencing_can_require_a_fast_failover(fault, fencing, spec):
    step = DrillStep(name="x", fault=fault, node="1", fast_failover=True)
    drill = replace(scenarios.all_of(spec)["fast_failover"], steps=(step,), fencing=fencing)
    (why,) = scenarios.lacking(spec, drill)
    assert "needs fencing, and the fault crash or power_off" in why


def test_wrong_votes_on_a_node_are_found(spec):
    snapshot = whole()
    odd = with_facts(snapshot.nodes[1], expected_votes=2)
    reasons = refused(
        spec, "isolate", replace(snapshot, nodes=(snapshot.nodes[0], odd, snapshot.nodes[2]))
    )
    assert reasons == [
        "ha-host2 expects 2 votes, but the pillar defines 3: the prediction of quorum may be wrong"
    ]


def test_planted_two_node_is_found(spec):
    wrong = setting(spec, "isolate")
    wrong = replace(wrong, rules=replace(wrong.rules, two_node=True))
    options = {"health": [], "confirm": "alpha", "fencing": "", "silent": 5}
    (why,) = preflight.refusals(wrong, whole(), **options)
    assert "two partitions can have quorum at once" in why


def test_two_nodes_are_not_parted_while_nobody_is_fenced(example, changed):
    cut = {"name": "cut", "fault": "cut", "node": 1, "peers": [2]}
    own = [{"name": "halves", "proves": "x", "fencing": "off", "steps": [cut]}]
    two = load(changed(example("two_node"), {"drills": own}))
    snapshot = Cluster(NAMES[:2], {vm.name: "ha-host1" for vm in two.vms}).observe()
    options = {"health": [], "confirm": two.cluster.name, "fencing": "off", "silent": 5}
    reasons = preflight.refusals(setting(two, "halves"), snapshot, **options)
    assert any("two partitions can have quorum" in line for line in reasons), reasons


# --- the plan ----------------------------------------------------------------------------------


@pytest.mark.parametrize("path", CASES, ids=lambda path: path.stem)
def test_case_of_a_pillar_has_its_plan(path, example):
    case = yaml.safe_load(path.read_text())
    spec = load(example("three_node") | {"drills": case["drills"]})
    snapshot = Cluster(NAMES, {"db1": "ha-host1", "ap1": "ha-host2"}).observe()
    assert preflight.text(setting(spec, "own"), snapshot) == case["plan"]


def test_plan_names_steps_what_may_follow_and_what_it_interrupts(spec):
    shown = "\n".join(preflight.text(setting(spec, "isolate"), whole()))
    for expected in (
        "isolate on alpha: An isolated host is fenced",
        "interrupts: ha-host2 may be fenced or reboot",
        "interrupts: web1, on ha-host2, may go down and restart elsewhere",
        "2. isolate a host: isolate on ha-host2",
        "allowed outcome: {ha-host1, ha-host3} with quorum; fenced: ha-host2",
        "3. heal: remove all faults",
    ):
        assert expected in shown, shown


def test_plan_without_fencing_says_that_everything_stops(spec):
    lines = preflight.text(setting(spec, "partition3"), whole())
    assert "interrupts: everything is stopped until the drill ends: web1, and all storage" in lines


def test_drill_that_does_nothing_to_nodes_says_so(spec):
    lines = preflight.text(setting(spec, "clock_jump"), whole())
    assert "interrupts: nothing, if the cluster behaves as expected" in lines


# --- scenarios and selectors -------------------------------------------------------------------


def test_every_scenario_is_planned_on_a_cluster_that_has_all(example):
    spec = load(example("lab_breadth"))
    spec = replace(
        spec, nodes=tuple(replace(n, links=("10.1.0.1", "10.2.0.1")) for n in spec.nodes)
    )
    snapshot = Cluster(NAMES, {vm.name: "ha-host1" for vm in spec.vms}).observe()
    for name, drill in scenarios.all_of(spec).items():
        assert name == "fast_failover" or scenarios.lacking(spec, drill) == [], name
        steps = preflight.planned(Setting.from_drill(spec, drill), snapshot)
        assert all(step.outcomes for step in steps), name


def test_scenarios_of_the_pillar_win(spec, example, changed):
    own = [{"name": "isolate", "proves": "mine", "steps": [{"name": "look"}]}]
    assert (
        scenarios.all_of(load(changed(example("lab"), {"drills": own})))["isolate"].proves == "mine"
    )


def test_shipped_steps_do_one_thing_with_all_it_needs():
    for drill in scenarios.SHIPPED:
        for step in drill.steps:
            assert bool(step.fault) + step.heal + step.leave <= 1
            assert (step.fault not in ("", "array_hang", "network_loss")) == bool(step.node)
            for key in NEEDED.get(step.fault, ()):
                assert getattr(step, key, ()) or key in step.arguments, (drill.name, key)


def test_shipped_scenarios_use_every_fault():
    used = {step.fault for drill in scenarios.SHIPPED for step in drill.steps}
    assert used == {"", *FAULTS}


def test_faults_of_the_vocabulary_are_those_that_nodes_can_make():
    by_the_master = {"network_loss", "migrate", "array_hang", "array_return"}
    assert set(FAULTS) - by_the_master == set(faults.FAULTS)
    for name, fault in faults.FAULTS.items():
        assert set(NEEDED.get(name, ())) <= set(fault.arguments)


def test_shipped_faults_are_told_what_they_take(example):
    spec = load(example("lab_breadth"))
    snapshot = Cluster(NAMES, {vm.name: "ha-host1" for vm in spec.vms}).observe()
    for drill in scenarios.SHIPPED:
        for step in preflight.planned(Setting.from_drill(spec, drill), snapshot):
            if step.action and step.action.fault in faults.FAULTS and drill.name != "lose_link":
                faults.read(spec, step.action.node, step.action.fault, step.action.arguments)


@check_all(
    ("text", "name"),
    [
        ("2", "ha-host2"),
        ("ha-host3", "ha-host3"),
        ("dc", "ha-host1"),
        ("not dc", "ha-host2"),
        ("host-of:web1", "ha-host2"),
        ("host-of:1", "ha-host2"),
        ("not host-of:1", "ha-host1"),
    ],
)
def test_selectors(text, name, spec):
    assert node_of(text, spec, whole()) == name


@check_all("text", ["7", "elsewhere", "host-of:web9", "host-of:migrating"])
def test_selectors_of_nobody(text, spec):
    with pytest.raises(KvmhaError, match=r"no (node|VM) matches"):
        node_of(text, spec, whole())


def test_dc_of_nobody_and_vm_that_runs_nowhere(spec):
    snapshot = Cluster(NAMES, {"web1": None}).observe()
    silent = replace(snapshot, nodes=tuple(with_facts(node, dc="") for node in snapshot.nodes))
    with pytest.raises(KvmhaError, match="has a DC"):
        node_of("dc", spec, silent)
    with pytest.raises(KvmhaError, match="no responding node reports web1"):
        node_of("host-of:1", spec, snapshot)


def test_one_of_two_links_cuts_nobody(example):
    spec = load(example("three_node"))
    snapshot = Cluster(NAMES, {}).observe()

    def cuts(*links, fault="link_down"):
        step = DrillStep(name="x", fault=fault, node="1", links=links, peers=("2",))
        return resolve(step, spec, snapshot).cuts

    assert cuts(0) == cuts(1) == ()
    assert cuts(0, 1) == (("ha-host1", "ha-host2"), ("ha-host1", "ha-host3"))
    assert cuts(0, fault="cut") == ()
    assert cuts(fault="cut") == (("ha-host1", "ha-host2"),)


def test_text_of_an_action_says_all():
    action = actions.Action("cut", "n1", {"peers": ["n2", "n3"], "links": [0]})
    assert action.text() == "cut on n1 (peers n2, n3, links 0)"
    assert selector(" not dc ").negated
    assert invariants.NAMES
