"""The drills of storage against a simulated cluster, with storage failover and without."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta

import pytest

from kvmha.core.errors import InvalidInput
from kvmha.model.drills import DrillStep
from kvmha.operations.drills import actions, expectations, preflight, scenarios, timing
from kvmha.operations.drills.engine import Run
from kvmha.operations.drills.expectations import Setting
from kvmha.operations.drills.record import DrillRecord
from kvmha.stack.pillar import load
from tests.unit.operations.drills.simulation import Cluster

NAMES = ("ha-host1", "ha-host2", "ha-host3")
LOSSES = ("lose_san", "hang_san", "lose_vm_disk")
LUN = {"vms[0].disks": [{"device": "/dev/disk/by-id/scsi-lab-raw", "size": "64MiB"}]}


@pytest.fixture(name="drill")
def a_drill(example, changed):
    """Return a function that runs a drill, with what is wrong and with changes of the pillar."""

    def run(name, *wrong, changes=None):
        spec = load(changed(example("lab"), LUN | (changes or {})))
        cluster = Cluster(NAMES, {"web1": "ha-host1"}, wrong=frozenset(wrong))
        empty = DrillRecord("x", name, "", "alpha", "2026-01-01T00:00:00Z", 0, "", False)
        setting = Setting.from_drill(spec, scenarios.all_of(spec)[name])
        return Run(setting, cluster, empty).run(), cluster

    return run


@pytest.mark.parametrize("name", LOSSES)
def test_vm_leaves_the_host_that_lost_its_disk(name, drill):
    record, cluster = drill(name)
    assert (record.verdict, record.healed) == ("passed", True)
    assert cluster.vms == {"web1": "ha-host2"}
    assert ("down: ha-host1" in record.steps[1].why[0]) == (name != "lose_vm_disk")
    assert record.steps[1].why[1].startswith("web1 ran on ha-host2 after ")


@pytest.mark.parametrize("name", LOSSES)
def test_without_storage_failover_the_drill_fails_at_its_deadline_and_heals(name, drill):
    record, cluster = drill(name, "no failover", changes={"storage.failover": {"enabled": False}})
    assert (record.verdict, record.healed) == ("failed", True)
    why = record.steps[1].why
    assert why[0] == "after 120 s, web1 is still on ha-host1"
    assert why[-1] == "storage.failover.enabled is false"
    assert 120 <= record.steps[1].seconds < 130
    assert not cluster.sick


@pytest.mark.parametrize(
    ("name", "wrong", "why"),
    [
        *((name, ("slow failover",), "web1 runs on no node") for name in LOSSES),
        ("lose_san", ("no failover", "pauses"), "web1 is still on ha-host1"),
        ("hang_san", ("lock is kept",), "ha-host2: filesystem /srv/vmstore: no response"),
        ("hang_san", ("waits for its host",), "no VM of ha-host1 has run on another host"),
    ],
)
def test_failover_that_is_late_or_half_done_fails(name, wrong, why, drill):
    record, _ = drill(name, *wrong)
    assert record.verdict == "failed"
    assert f"after 120 s, {why}" in "; ".join(record.steps[1].why)


def test_late_failover_passes_within_a_longer_deadline(drill):
    steps = [
        {"name": "lose", "fault": "san_loss", "node": "host-of:1", "wait": "10min"},
        {"name": "heal", "heal": True},
    ]
    drills = [{"name": "lose_san", "proves": "x", "steps": steps}]
    record, _ = drill("lose_san", "slow failover", changes={"drills": drills})
    assert (record.verdict, record.healed) == ("passed", True)
    assert 120 < record.steps[0].seconds < 600


def test_process_that_libvirt_has_forgotten_breaks_the_invariant(drill):
    record, _ = drill("lose_vm_disk", "orphan")
    assert record.verdict == "broken"
    assert record.breaches[0].evidence == "web1 runs on ha-host1 and ha-host2"


@pytest.mark.parametrize(
    ("changes", "seconds"),
    [
        ({}, 120),
        ({"storage.failover": {"timeout": "2min"}}, 210),
        ({"fencing.sbd.watchdog_timeout": "60s"}, 203),
    ],
)
def test_deadline_follows_the_timeouts(changes, seconds, example, changed):
    spec = load(changed(example("lab"), changes))
    assert round(timing.timing_of(spec, fencing=True).storage_failover) == seconds


def test_only_the_vms_that_need_the_disk_have_to_leave(example):
    spec = load(example("lab_breadth"))
    places = {vm.name: "ha-host1" for vm in spec.vms} | {"db2": "ha-host2"}
    for vm in ("raw1", "lv1"):
        action = actions.Action("vm_disk_loss", "ha-host1", {"vm": vm})
        assert expectations.affected(spec, action, places) == [vm]
    every = expectations.affected(spec, actions.Action("san_hang", "ha-host1"), places)
    assert set(every) == set(places) - {"db2"}


# --- the whole array ---------------------------------------------------------------------------


@pytest.mark.parametrize(("wait", "seconds"), [({}, 120), ({"wait": "10min"}, 600)])
def test_array_hangs_for_its_time_and_nothing_happens(wait, seconds, drill):
    steps = [{"name": "stall", "fault": "array_hang", **wait}, {"name": "heal", "heal": True}]
    record, cluster = drill(
        "own", changes={"drills": [{"name": "own", "proves": "x", "steps": steps}]}
    )
    assert (record.verdict, record.healed) == ("passed", True)
    assert seconds <= record.steps[0].seconds < seconds + 20
    assert cluster.vms == {"web1": "ha-host1"}
    assert cluster.light_looks >= seconds / 4, "no look waits for the disks"


@pytest.mark.parametrize(
    ("wrong", "step", "why"),
    [
        ("fences anyway", 1, "ha-host1 is being fenced"),
        ("healing resets", 2, "ha-host3 is being fenced"),
        ("guests hang", 2, "web1 writes nothing to its serial log"),
    ],
)
def test_array_that_costs_a_host_or_a_guest_fails(wrong, step, why, drill):
    record, _ = drill("lose_array", wrong)
    assert record.verdict == "failed"
    assert why in record.steps[step].why[0]
    assert record.steps[1].seconds < (60 if step == 1 else 140), "a failure ends the stall"


def test_hang_that_misses_a_host_is_undone_before_the_others_are_fenced(drill):
    record, cluster = drill("lose_array", "one is late")
    assert (record.verdict, record.healed) == ("failed", True)
    assert "did not reach all nodes within 15 s: ha-host1: no response" in record.problems[0]
    assert all(host.booted == -1000 for host in cluster.hosts.values())


def test_a_return_of_the_array_stands_between_its_hang_and_the_healing(drill):
    steps = [{"name": "back", "fault": "array_return", "node": "1"}]
    with pytest.raises(InvalidInput, match=r"(?s)does not follow array_hang.*is not healed"):
        drill("own", changes={"drills": [{"name": "own", "proves": "x", "steps": steps}]})


NET = {"host": "qnetd.example.org", "algorithm": "lms"}
QDEVICE = {"device": {"model": "net", "sync_timeout": "30s", "net": NET}}


@pytest.mark.parametrize(
    ("changes", "why"),
    [({"storage.ocfs2": {"stack": "o2cb"}}, "o2cb"), ({"corosync.quorum": QDEVICE}, "qdevice")],
)
def test_array_is_not_taken_from_hosts_that_would_reset(changes, why, example, changed):
    spec = load(changed(example("lab"), changes))
    (reason,) = scenarios.lacking(spec, scenarios.all_of(spec)["lose_array"])
    assert reason.startswith("would reset all hosts")
    assert why in reason


def test_plans_name_the_deadline_and_the_stall(example):
    spec = load(example("lab"))
    snapshot = Cluster(NAMES, {"web1": "ha-host1"}).observe()

    def plan(name, *steps):
        drill = scenarios.all_of(spec)[name]
        drill = replace(drill, steps=steps or drill.steps)
        return preflight.text(Setting.from_drill(spec, drill), snapshot)

    assert "   required: the affected VMs run elsewhere within 120 s" in plan("hang_san")
    own = DrillStep(name="x", fault="san_hang", node="1", wait=timedelta(minutes=5))
    assert "   required: the affected VMs run elsewhere within 300 s" in plan("hang_san", own)
    assert "interrupts: all guests wait for their disks for at least 120 s" in plan("lose_array")
    assert "2. let the array hang: array_hang on all nodes" in plan("lose_array")


def test_a_long_step_reports_what_it_waits_for_and_what_it_proved(drill):
    record, cluster = drill("lose_array")
    waits = [line for line in cluster.said if line.startswith("  after ")]
    assert len(waits) >= 3, cluster.said
    assert "no node was fenced, and no VM was stopped or moved" in record.steps[1].why
