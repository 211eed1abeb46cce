"""When a guest is said to answer, and how long a deployment waits for one that is slow to stop."""

from __future__ import annotations

from datetime import timedelta

import pytest

from kvmha.core.runner import Runner
from kvmha.core.values import MINUTE
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.problems import gates, guests, sickness
from kvmha.observing.problems.checks import status
from kvmha.observing.readers import cib
from kvmha.stack.host import host
from kvmha.stack.pillar import load
from tests.support.observed import look_at, snapshot_from

MONITOR = {"vms[0].heartbeat": "cpu", "vms[0].monitor": {"guest_agent": True}}


@pytest.mark.parametrize(
    ("answer", "state"),
    [
        ({}, "running, guest answers"),
        ({"failing_guests": {"web1": "guest check: no page"}}, "running, guest check fails"),
        ({"monitored": []}, "running, guest not checked"),
        ({"troubles": {"vm-web1": ["unmanaged"]}}, "running, guest not checked"),
        ({"troubles": {"vm-web1": ["failed"]}}, "running, guest not checked"),
        ({"transitions": {"vm-web1": {"state": "starting", "since": 10}}}, "starting for 20 s"),
        (
            {"pending": {"web1": ["+ domain:web1:disk[vdb] = /srv/serial"]}},
            "running, guest answers",
        ),
        ({"domains": {"web1": "paused"}}, "paused"),
        (
            {"pending": {"web1": ["+ domain:web1:channel[org.qemu.guest_agent.0] = unix"]}},
            "running, guest not checked",
        ),
        (
            {"unreachable": {"fs-vmstore": {"state": "stalled", "seconds": 5}}},
            "running, guest not checked",
        ),
    ],
)
def test_a_guest_answers_only_while_its_monitor_passes(example, changed, healthy, answer, state):
    spec = load(changed(example("lab"), MONITOR))
    healthy["ha-host1"] |= {"monitored": ["web1"]} | answer
    (vm,) = status(spec, snapshot_from(spec, healthy, 30.0)).vms
    assert vm.state == state


def test_a_guest_left_running_is_a_problem_but_may_leave_its_host(example, changed, healthy):
    spec = load(changed(example("lab"), MONITOR))
    healthy["ha-host1"] |= {"failing_guests": {"web1": "guest check: no page"}}
    snapshot = snapshot_from(spec, healthy, 30.0)
    (problem,) = sickness.of_vms(spec, snapshot)
    assert problem.text().startswith("web1 is left running (guest check: no page)")
    assert "GUEST_CHECK_FAILED" in status(spec, snapshot).problem_codes
    assert not sickness.harmed(spec, snapshot, ["ha-host1"])


def test_a_monitor_counts_once_it_is_deployed(example, changed, monkeypatch):
    monkeypatch.setattr(cib, "query", lambda _: None)
    spec = load(changed(example("lab"), MONITOR))
    monkeypatch.setattr(host, "cib", lambda: '<nvpair value="/srv/vmstore/web1/web1.xml"/>')
    assert list(look_at(Runner(), spec, [Aspect.CONFIGURATION]).configuration.monitored) == []
    monkeypatch.setattr(host, "cib", lambda: '<nvpair value="/srv/vmstore/web1/monitor"/>')
    assert list(look_at(Runner(), spec, [Aspect.CONFIGURATION]).configuration.monitored) == ["web1"]


@pytest.mark.parametrize(("end", "monitored"), [(1, ["web1"]), (2**40, [])])
def test_a_suspended_monitor_does_not_count(example, changed, monkeypatch, end, monitored):
    live = f"""<cib><configuration/><status>
    <node_state join="member" in_ccm="true" crmd="online"><transient_attributes>
    <instance_attributes><nvpair name="kvmha-unchecked-vm-web1" value="{end}"/>
    </instance_attributes></transient_attributes></node_state></status></cib>"""
    monkeypatch.setattr(cib, "query", lambda _: live)
    monkeypatch.setattr(host, "cib", lambda: '<nvpair value="/srv/vmstore/web1/monitor"/>')
    seen = look_at(Runner(), load(changed(example("lab"), MONITOR)), [Aspect.CONFIGURATION])
    assert list(seen.configuration.monitored) == monitored


def test_the_gate_allows_for_guests_that_use_all_their_time(example, changed):
    spec = load(changed(example("ap_db"), {"vms[0].stop_timeout": "1h"}))
    (other,) = {vm.stop_timeout for vm in spec.vms if vm.tier != spec.vms[0].tier}
    stops = (timedelta(hours=1) + MINUTE) + (other + MINUTE)
    assert gates.gate("vms").deadline(spec) >= stops + spec.deadlines.resources


def test_the_summary_counts_many_vms_and_names_the_exceptions(example, changed, healthy):
    names = [f"vm{number:02}" for number in range(30)]
    spec = load(changed(example("lab"), {"vms": [{"name": it, "memory": "1GiB"} for it in names]}))
    healthy["ha-host1"] |= {"domains": dict.fromkeys(names[1:], "running")}
    seen = snapshot_from(spec, healthy, 30.0)
    assert guests.summary(spec, seen, seen) == [
        "vm00 is not running",
        "each of 29 VMs runs on ha-host1, guest not checked",
    ]
