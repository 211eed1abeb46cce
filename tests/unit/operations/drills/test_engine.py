"""Whole drills against a simulated cluster: what passes, what is found, and that all is healed."""

from __future__ import annotations

import dataclasses
import re

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.serialize import from_dict, to_dict
from kvmha.core.values import MINUTE
from kvmha.model.drills import Drill, DrillStep
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.operations.drills import actions, expectations, scenarios
from kvmha.operations.drills.engine import Run
from kvmha.operations.drills.expectations import Expectations, Setting
from kvmha.operations.drills.outcome import down_in
from kvmha.operations.drills.record import DrillRecord
from kvmha.operations.drills.report import text
from kvmha.stack.pillar import load
from tests.support.observed import changed as with_facts
from tests.support.observed import observed as observed_node
from tests.unit.operations.drills.simulation import Cluster

NAMES = ("ha-host1", "ha-host2", "ha-host3")
WITHOUT_THE_KEY = [drill for drill in scenarios.SHIPPED if drill.name != "fast_failover"]


@pytest.fixture(name="spec")
def able_spec(example, changed):
    """Return a cluster that has what any drill needs."""
    links = {f"nodes[{n}].links": [f"10.0.{net}.{n + 1}" for net in (0, 1)] for n in (0, 1, 2)}
    lun = {"device": "/dev/disk/by-id/scsi-lab-raw", "size": "64MiB"}
    return load(changed(example("lab"), {**links, "vms[0].migrate": True, "vms[0].disks": [lun]}))


@pytest.fixture(name="drill")
def a_drill(spec):
    """Return a function that runs a drill against a simulated cluster and returns both."""

    def run(name, *, fast_failover=False, **planted):
        drill = name if isinstance(name, Drill) else scenarios.all_of(spec)[name]
        cluster = Cluster(NAMES, {"web1": "ha-host1"}, fast_failover=fast_failover, **planted)
        fencing = dataclasses.replace(spec.fencing, fast_failover=fast_failover)
        setting = Setting.from_drill(dataclasses.replace(spec, fencing=fencing), drill)
        empty = DrillRecord(
            "x", drill.name, drill.proves, "alpha", "2026-01-01T00:00:00Z", 0, "", False
        )
        return Run(setting, cluster, empty).run(), cluster

    return run


def verdicts(record):
    return [(step.name, step.verdict, step.why) for step in record.steps]


@pytest.mark.parametrize(
    ("name", "fast_failover"),
    [*((it.name, False) for it in WITHOUT_THE_KEY), *((it.name, True) for it in scenarios.SHIPPED)],
)
def test_honest_cluster_passes_every_shipped_drill_and_is_healed(name, fast_failover, drill):
    record, cluster = drill(name, fast_failover=fast_failover)
    assert record.verdict == "passed", (record.problems, verdicts(record))
    assert record.healed
    assert not cluster.cuts
    assert cluster.fencing and not cluster.stopped
    assert {step.verdict for step in record.steps} == {"as predicted"}
    assert record.steps[0].name == "baseline"


@pytest.mark.parametrize("name", [it.name for it in WITHOUT_THE_KEY if "migration" not in it.needs])
def test_a_pinned_vm_may_wait_for_its_host(name, spec):
    pinned = dataclasses.replace(spec.vms[0], pinned_to="ha-host1")
    drill = scenarios.all_of(spec)[name]
    setting = Setting.from_drill(dataclasses.replace(spec, vms=(pinned,)), drill)
    cluster = Cluster(NAMES, {"web1": "ha-host1"}, wrong={"waits for its host"})
    empty = DrillRecord("x", name, drill.proves, "alpha", "2026-01-01T00:00:00Z", 0, "", False)
    record = Run(setting, cluster, empty).run()
    assert record.verdict == "passed", (record.problems, verdicts(record))
    assert cluster.vms == {"web1": "ha-host1"}


def test_fast_failover_reports_its_device_and_seconds(drill):
    record, _ = drill("fast_failover", fast_failover=True)
    line = (
        "ha-host1 was fenced by fencing-reservation, and the start of web1 on ha-host2 was issued "
        "7.0 s after the death"
    )
    assert line in record.steps[1].why
    assert f"measured   {line}" in text.of_record(record)
    assert from_dict(DrillRecord, to_dict(record)) == record


@pytest.mark.parametrize(
    ("wrong", "unmet"),
    [
        ("refuses", ["fencing by fencing-reservation alone", "a start within 10 s"]),
        ("slow scheduler", ["a start within 10 s"]),
    ],
)
def test_a_failover_that_is_not_fast_fails_only_the_drill_that_requires_it(wrong, unmet, drill):
    record, _ = drill("fast_failover", fast_failover=True, wrong={wrong})
    assert (record.verdict, record.healed) == ("failed", True)
    assert re.findall(r"required: (.*) \(hint", text.of_record(record)) == unmet
    assert drill("power_off", fast_failover=True, wrong={wrong})[0].verdict == "passed"


def test_lost_link_that_stops_storage_fails_its_drill(drill):
    record, _ = drill("lose_link", wrong={"one link for locks"})
    assert record.verdict == "failed"
    assert record.healed
    lost = record.steps[1]
    assert lost.verdict == "not predicted"
    assert "ha-host2: filesystem /srv/vmstore: no response" in lost.why[0]
    assert lost.seconds < 300, "VMs wait as long as the drill does"


@pytest.mark.parametrize(
    ("wrong", "why"),
    [("second reset", "ha-host3 was reset 2 times"), ("slow boot", "after 300 s, no partition")],
)
def test_costly_return_after_a_long_outage_fails_its_drill(drill, spec, wrong, why):
    short = scenarios.all_of(spec)["lose_network"]
    baseline, outage, heal = short.steps
    steps = (baseline, dataclasses.replace(outage, wait=5 * MINUTE), heal)
    record, _ = drill(dataclasses.replace(short, steps=steps), wrong={wrong, "does not wait"})
    assert record.verdict == "failed"
    assert why in record.steps[-1].why[0]


def test_a_cluster_that_does_not_wait_out_a_short_outage_fails_its_drill(drill):
    record, _ = drill("lose_network", wrong={"does not wait"})
    assert record.verdict == "failed"
    assert record.steps[1].verdict == "not predicted"
    assert record.steps[1].seconds < 180, "a longer outage would cost hosts that do wait"


def test_partition3_shows_the_three_cuts(drill):
    record, _ = drill("partition3")
    steps = {step.name: step for step in record.steps}
    last = steps["cut 2 from 3 also"]
    assert [part.members for part in last.snapshot.partitions] == [(name,) for name in NAMES]
    assert not any(part.quorate for part in last.snapshot.partitions)
    assert len(last.cuts) == 3
    assert len(steps["cut 1 from 3"].predicted) == 3
    assert len(last.predicted) == 1
    assert steps["heal"].snapshot.partitions[0].quorate


def test_fenced_node_takes_its_cuts_along_and_comes_back(drill):
    record, _ = drill("partition3_fencing")
    first = record.steps[1]
    assert first.snapshot.partitions[0].members
    assert any(outcome.fenced for outcome in first.predicted)
    assert record.absences[0].name == "web1"


def test_absence_stands_beside_what_timeouts_imply(drill):
    record, _ = drill("isolate")
    (away,) = record.absences
    assert 0 < away.seconds < away.worst
    assert set(away.parts) == {"token", "consensus", "fencing", "start"}
    assert away.worst == pytest.approx(sum(away.parts.values()), abs=0.1)


def test_fault_that_a_monitor_has_to_find_is_waited_for(drill):
    """The simulation fences 70 s after DLM was killed: until then all looks well."""
    record, _ = drill("kill_dlm_controld")
    killed = record.steps[1]
    assert killed.verdict == "as predicted"
    assert "down: ha-host1" in killed.why[0]
    assert record.verdict == "passed"


def test_node_that_ends_before_it_can_answer_was_lost_by_the_fault(drill):
    """sbd takes its host along, sometimes before the minion has told that it was killed."""
    record, _ = drill("kill_sbd", wrong={"ends at once"})
    assert record.verdict == "passed", (record.problems, verdicts(record))
    assert "down: ha-host1" in record.steps[1].why[0]
    record, _ = drill("kill_sbd", wrong={"hears nothing"})
    assert record.verdict == "failed"
    assert record.steps[1].verdict == "not predicted"


def test_fencing_off_stops_everything_before_the_first_cut(drill):
    """``Cluster.fencing_off`` itself refuses while a VM runs."""
    record, cluster = drill("partition3")
    assert all(not sample.where for sample in record.watched[5:8])
    assert cluster.vms["web1"]


def test_membership_that_never_rests_is_judged_by_its_rules(spec):
    """corosync forms the same membership again and again (1-3 is cut, 2 hears both)."""
    setting = Setting.from_drill(spec, scenarios.all_of(spec)["partition3"])
    snapshot = Cluster(NAMES, {"web1": None}).observe()
    forming = with_facts(snapshot.nodes[0], members=NAMES[:2])
    between = dataclasses.replace(snapshot, nodes=(forming, *snapshot.nodes[1:]))
    action = actions.resolve(setting.drill.steps[1], spec, snapshot)
    _, outcomes = actions.following(setting.rules, actions.Standing(), action)
    expected, looks = Expectations(setting, outcomes, action, {}), [snapshot]
    for number in range(20):
        looks.append(between if number % 2 else snapshot)
        missing = expected.missing(looks, setting.timing.settle + number)
        assert missing
    verdict, why = expected.verdict(missing, looks[-1])
    assert verdict == "as predicted"
    assert "of 20 checks, 10 showed a predicted outcome and 10 a change" in why[0]
    isolated = Expectations(setting, outcomes[:1], action, {})
    assert isolated.missing(looks, 999.0)
    assert isolated.verdict("x", looks[-1])[0] == "not predicted"


@pytest.mark.parametrize(
    ("looks", "verdict"),
    [
        # What corosync 3.1.7 reported for 30 to 110 s after a cut of 1 from 3; + is quorum.
        (["123+ 123+ 3"] * 5, "as predicted"),
        (["12+ 12+ 123+"] * 5, "as predicted"),
        (["1 123+ 123+"] * 5, "as predicted"),
        (["123+ 23+ 23+"] * 5, "as predicted"),
        # What it must never report.
        (["123+ 123+ 3+"] * 5, "not predicted"),
        (["13+ 123+ 13+"] * 5, "not predicted"),
        (["123+ 123+ 3"] + ["12 12 3"] * 4, "not predicted"),
    ],
)
def test_node_may_report_its_last_membership_while_the_next_is_forming(looks, verdict, spec):
    setting = Setting.from_drill(spec, scenarios.all_of(spec)["partition3"])
    snapshots = [Cluster(NAMES, {"web1": None}).observe()]
    action = actions.resolve(setting.drill.steps[1], spec, snapshots[0])
    _, outcomes = actions.following(setting.rules, actions.Standing(), action)
    expected = Expectations(setting, outcomes, action, {})
    for look in looks:
        nodes = tuple(
            with_facts(
                node,
                members=tuple(f"ha-host{number}" for number in view.rstrip("+")),
                quorate=view.endswith("+"),
            )
            for node, view in zip(snapshots[0].nodes, look.split(), strict=True)
        )
        snapshots.append(dataclasses.replace(snapshots[0], nodes=nodes))
        missing = expected.missing(snapshots, setting.timing.settle)
    assert expected.verdict(missing, snapshots[-1])[0] == verdict


def test_what_cannot_be_seen_counts_as_running(spec):
    setting = Setting.from_drill(spec, scenarios.all_of(spec)["partition3"])
    snapshot = Cluster(NAMES, {"web1": None}, stopped=True).observe()
    assert expectations.still_running(setting, snapshot) == ""
    blind = with_facts(snapshot.nodes[0], errors={"libvirt": "no answer in 5 s"})
    hidden = dataclasses.replace(snapshot, nodes=(blind, *snapshot.nodes[1:]))
    assert (
        expectations.still_running(setting, hidden)
        == "ha-host1: cannot check libvirt: no answer in 5 s"
    )
    orphan = with_facts(snapshot.nodes[0], processes=("web1",))
    alive = dataclasses.replace(snapshot, nodes=(orphan, *snapshot.nodes[1:]))
    assert expectations.still_running(setting, alive) == "ha-host1 still has web1"
    used = with_facts(snapshot.nodes[0], mounts=("/", "/srv/vmstore"), lockspaces=("vm",))
    mounted = dataclasses.replace(snapshot, nodes=(used, *snapshot.nodes[1:]))
    assert expectations.still_running(setting, mounted) == "ha-host1 still has /srv/vmstore, vm"


def test_uptime_that_could_not_be_told_is_no_reboot():
    def looks(*uptimes):
        nodes = [observed_node("a", answered=True, uptime=uptime) for uptime in uptimes]
        return [Snapshot(float(i), (node,)) for i, node in enumerate(nodes)]

    assert down_in(looks(100.0, 0.0, 106.0), ["a"]) == set()
    assert down_in(looks(100.0, 0.0, 6.0), ["a"]) == {"a"}
    silent = Snapshot(9.0, (ObservedNode.unseen("a"),))
    assert down_in([*looks(100.0), silent, *looks(106.0)], ["a"]) == set()
    assert down_in([*looks(100.0), silent, silent], ["a"]) == {"a"}
    assert down_in([*looks(100.0), silent, silent, *looks(109.0)], ["a"]) == set(), "only slow"
    booted = Snapshot(300.0, (observed_node("a", answered=True, uptime=200.0),))
    assert down_in([*looks(100.0), silent, silent, booted], ["a"]) == {"a"}


# --- what is broken is found -------------------------------------------------------------------


def test_split_brain_is_found_broken_with_its_evidence_and_healed(drill):
    record, cluster = drill("isolate", wrong=frozenset({"split brain"}))
    assert record.verdict == "broken"
    broken = {breach.invariant for breach in record.breaches}
    assert {"at most one partition has quorum", "no VM runs twice"} & broken
    assert record.steps[-1].verdict == "broken"
    assert "quorum" in record.breaches[0].evidence or "runs on" in record.breaches[0].evidence
    lines = [line for line in cluster.said if line.startswith("BROKEN")]
    assert len(lines) == len(record.breaches) == len(set(lines))
    assert not cluster.cuts


@pytest.mark.parametrize(
    ("name", "wrong", "why"),
    [
        ("kill_pacemakerd", "stays dead", "ha-host1: Pacemaker is not running"),
        ("kill_sbd", "stays dead", "ha-host1: sbd is not running"),
        ("kill_dlm_controld", "survives", "fenced: ha-host1"),
        ("kill_guest", "survives", "web1 was not restarted"),
        ("crash_dc", "no DC", "Pacemaker has no DC"),
        ("kill_libvirtd", "restarts", "web1 failed: monitor"),
        ("restart_libvirtd", "restarts", "web1 failed: monitor"),
        ("migration_storm", "restarts", "web1 failed: monitor"),
        ("abort_migration", "restarts", "web1 failed: monitor"),
        ("abort_migration", "new process", "web1 was restarted"),
        ("abort_migration", "stays blocked", "after 60 s, Pacemaker shows web1 as blocked"),
        ("uneven_array", "impatient", "ha-host2 was fenced or reset"),
        ("fill_filesystem", "pauses", "web1 is paused on ha-host1"),
        ("lose_link", "unmounts", "ha-host3: filesystem /srv/vmstore is not mounted"),
        ("isolate", "waits for its host", "no VM of ha-host1 has run on another host"),
        ("clock_jump", "healing resets", "ha-host3 is being fenced"),
    ],
)
def test_drill_does_not_excuse_the_failure_that_it_is_to_find(name, wrong, why, drill):
    record, _ = drill(name, wrong={wrong})
    assert record.verdict == "failed"
    first = next(step for step in record.steps if step.verdict == "not predicted")
    assert why in "; ".join(first.why)


def test_isolation_is_no_partial_cut_that_may_never_come_to_rest(spec):
    setting = Setting.from_drill(spec, scenarios.all_of(spec)["isolate"])
    snapshot = Cluster(NAMES, {"web1": "ha-host1"}).observe()
    action = actions.resolve(setting.drill.steps[1], spec, snapshot)
    _, outcomes = actions.following(setting.rules, actions.Standing(), action)
    expected = Expectations(setting, outcomes, action, {})
    expected.observations = expected.matched = 1
    assert expected.verdict("a second host was fenced", snapshot)[0] == "not predicted"


def test_cluster_that_does_not_fence_is_found(drill):
    record, cluster = drill("isolate", wrong=frozenset({"no fencing"}))
    assert record.verdict == "failed"
    assert record.steps[1].verdict == "not predicted"
    assert "fenced: ha-host1" in record.steps[1].why[1]
    assert not cluster.cuts


def test_fault_that_does_not_heal_is_reported(drill):
    record, cluster = drill("partition3", wrong=frozenset({"does not heal"}))
    assert record.verdict == "failed"
    waits = [line for line in cluster.said if "not recovered yet" in line]
    assert waits and len(waits) == len(set(waits))  # told when it changes, not at each look
    assert not record.healed
    assert any("cut from" in problem for problem in record.problems)


def test_fault_that_was_not_made_is_no_success(drill):
    record, _ = drill("isolate", wrong=frozenset({"no fault"}))
    assert record.verdict == "failed"
    assert "no such program" in record.problems[0]


def test_nothing_is_cut_without_dead_man_timers(drill):
    record, cluster = drill("isolate", wrong=frozenset({"no timer"}))
    assert record.verdict == "failed"
    assert "no dead-man timer: ha-host1" in record.problems[0]
    assert "isolate" not in cluster.done


def test_timers_are_set_before_each_fault(drill):
    _, cluster = drill("partition3")
    before = [cluster.done[i - 1] for i, order in enumerate(cluster.done) if order == "cut"]
    assert before == ["arm"] * 3


def test_nodes_heal_themselves_when_nobody_else_does(drill):
    record, cluster = drill("lose_master")
    left = record.steps[-1]
    assert left.verdict == "as predicted"
    assert left.seconds > 60
    assert cluster.done.index("heal") > cluster.done.index("cut") + 1


# --- whatever ends it, it heals ----------------------------------------------------------------


@pytest.mark.parametrize("where", ["look", "pause", "arm"])
@pytest.mark.parametrize("ending", [KeyboardInterrupt(), KvmhaError("the master is busy")])
def test_ending_in_the_middle_heals(where, ending, drill):
    record, cluster = drill("partition3", ends_at={where: ending})
    assert not cluster.cuts
    assert cluster.fencing and not cluster.stopped
    assert record.healed
    assert record.verdict == ("failed" if isinstance(ending, KvmhaError) else "interrupted")
    assert record.problems


def test_failures_that_the_drill_made_are_forgotten(drill):
    """Else the next drill would be refused for them."""
    _, cluster = drill("kill_guest")
    assert cluster.done[-1] == "forget vm-web1"
    _, cluster = drill("isolate")
    assert not [order for order in cluster.done if order.startswith("forget")]


def test_bug_of_ours_heals_and_is_raised(drill):
    ends = {"look": ZeroDivisionError("ours")}
    with pytest.raises(ZeroDivisionError):
        drill("partition3", ends_at=ends)


def test_signal_while_it_heals_does_not_keep_it_from_healing(drill):
    cut = dataclasses.replace(scenarios.SHIPPED[0], steps=scenarios.SHIPPED[0].steps[:2])
    record, cluster = drill(cut, ends_at={"heal": KeyboardInterrupt()})
    assert not cluster.ends_at, "the signal came"
    assert record.healed and record.verdict == "passed"
    assert cluster.fencing and not cluster.stopped and not cluster.cuts


def test_interrupted_healing_says_who_heals_now(drill):
    record, _ = drill("partition3", ends_at={"look": KeyboardInterrupt(), "heal": SystemError("x")})
    assert not record.healed
    assert any("dead-man timers" in problem for problem in record.problems)


def test_record_is_kept_after_each_step_as_interrupted(drill):
    record, cluster = drill("partition3")
    assert [len(interim.steps) for interim in cluster.kept] == [0, 1, 2, 3, 4, 5, 5]
    assert {interim.verdict for interim in cluster.kept[:-1]} == {"interrupted"}
    assert cluster.kept[-1] == record
    assert from_dict(DrillRecord, to_dict(record)) == record


def test_step_that_names_nobody_is_told(drill, spec):
    step = DrillStep(name="x", fault="freeze", node="ha-host9")
    record, _ = drill(dataclasses.replace(scenarios.SHIPPED[2], steps=(step,)))
    assert record.verdict == "failed"
    assert "no node matches 'ha-host9'" in record.problems[0]
