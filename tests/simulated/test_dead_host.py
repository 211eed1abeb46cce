"""Plan, stop and start while ha-host2 is dead and fenced."""

from __future__ import annotations

import pytest

from kvmha.jobs.absence import dead
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.problems.cluster import membership
from kvmha.observing.problems.status import combined
from kvmha.stack.pillar import load
from tests.support.observed import observed


@pytest.fixture
def site(site_with):
    made = site_with()
    made.fault("power_off", "ha-host2")
    made.cluster.settle()
    return made


def succeeds(site, command):
    outcome = site.type(command)
    assert outcome.status == 0, outcome.problems
    return str(outcome.answer)


def running(site):
    return sorted(vm for host in site.cluster.hosts.values() for vm in host.domains)


def test_the_plan_works_and_names_the_way_to_a_deployment(site):
    way = "maintenance ha-host2 confirm=ha-host2"
    assert way in succeeds(site, "plan")
    refused = site.type("deploy")
    assert refused.status == 1 and way in str(refused)
    succeeds(site, way)
    succeeds(site, "deploy")


@pytest.mark.parametrize("returns", [False, True])
def test_stop_and_start(site, returns):
    assert "ha-host2 is down" in succeeds(site, "stop confirm=alpha")
    assert "already stopped" in succeeds(site, "stop confirm=alpha")
    if returns:
        site.fault("power_on", "ha-host2")
    assert ("fence ha-host2" in succeeds(site, "start test=True")) is not returns
    assert running(site) == []
    succeeds(site, "start confirm=alpha")
    assert running(site) == ["db1", "web1"]
    assert "already running" in succeeds(site, "start confirm=alpha")


@pytest.mark.parametrize(("flags", "skipped"), [((), ["b"]), (("unclean",), [])])
def test_a_host_is_skipped_only_after_its_fencing(flags, skipped):
    runs = dict.fromkeys(("answered", "corosync", "pacemaker", "quorate"), True)
    survivor = observed("a", members=("a",), dc="a", flags={"b": flags}, **runs)
    assert dead(Snapshot(0, (survivor, ObservedNode.unseen("b")))) == skipped


@pytest.mark.parametrize("needed", [1, 2])
def test_the_status_names_the_command_only_where_it_gives_quorum(example, changed, needed):
    spec = load(changed(example("lab"), {"nodes[2]": None}))
    votes = {"votes": 1, "needed": needed, "quorum_flags": ("WaitForAll",)}
    alone = observed("ha-host1", answered=True, corosync=True, members=("ha-host1",), **votes)
    problems = membership(
        spec, combined(spec, Snapshot(0, (alone, ObservedNode.unseen("ha-host2"))))
    )
    (hint,) = (problem.hint for problem in problems if problem.code == "NO_QUORUM")
    assert hint.endswith("on ha-host1: kvmha continue-without ha-host2") is (needed == 1)


def test_the_plan_gives_it_only_the_time_for_a_ping(site):
    before = site.cluster.time
    succeeds(site, "plan")
    assert site.cluster.time - before <= 10 + 2 + 5  # virtual seconds: typing, two jobs, the wait
