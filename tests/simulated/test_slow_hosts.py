"""A dead or slow host delays only the commands that need it. Times are by the simulated clock."""

from __future__ import annotations

from dataclasses import replace
from itertools import count

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.unknown import Unknown
from kvmha.observing.facts.aspects import MinionState, Storage
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.observing.views.explain import Explanation, Placement
from kvmha.operations.status import on_node
from kvmha.stack import node_calls
from tests.simulated import simulated_world
from tests.simulated.simulated_world import Killed, Minion

NEVER = 10_000
SPARE = "ha-host1"  # runs no VM
COMMANDS = ["vms", "console db1", "backup_vm db1", "stop_vm db1 confirm=db1", "start_vm db1"]


def timed(site, command, lag=None):
    world = site.world()
    world.lag = lag or {}
    began = site.cluster.time + 10  # for typing
    return site.type(command, world), site.cluster.time - began


def host_of(site, vm):
    return next(host.name for host in site.cluster.hosts.values() if vm in host.domains)


@pytest.fixture
def fenced(site_with):
    site = site_with()
    site.fault("power_off", SPARE)
    site.cluster.settle()
    return site


def test_no_command_for_a_vm_waits_for_a_fenced_host(fenced):
    fenced.document = fenced.document | {"deadlines": {"check": "20s"}}  # the nodes' pillar is old
    for command in [*COMMANDS[:-1], "snapshot_vm db1 cold", "start_vm db1"]:
        outcome, seconds = timed(fenced, command)
        assert outcome.status == 0 and seconds <= 3, (command, outcome.problems)


def test_nor_for_a_slow_member_that_it_does_not_need(site_with):
    site = site_with()
    for command in COMMANDS:
        outcome, seconds = timed(site, command, {SPARE: 25})
        assert outcome.status == 0 and seconds <= 2, (command, outcome.problems)


def test_the_disks_of_a_stopped_vm_need_every_member(site_with):
    site = site_with()
    site.type("stop_vm db1 confirm=db1")
    assert timed(site, "snapshot_vm db1 cold", {SPARE: 25})[1] > 25


def test_slow_is_not_absent(site_with):
    site = site_with()
    outcome, _ = timed(site, "vms", dict.fromkeys(site.cluster.hosts, 15))
    assert [(it["state"], it["unknown"]) for it in outcome.answer["vms"].values()] == [
        ("running", [])
    ] * 2


def test_pacemaker_speaks_for_a_silent_host(site_with):
    site = site_with()
    host = host_of(site, "db1")
    outcome, seconds = timed(site, "vms", {host: NEVER})
    row = outcome.answer["vms"]["db1"]
    assert (outcome.status, row["state"], row["hosts"]) == (0, "running", [host]) and seconds < 10
    assert row["unknown"] == [f"{host}: cannot check libvirt: no response over Salt"]
    for command in ("snapshot_vm db1 now", "backup_vm db1", "console db1"):
        assert f"Pacemaker has db1 on {host}" in timed(site, command, {host: NEVER})[0].problems[0]


def test_nodes_with_older_code_give_an_unknown_state_and_the_way_on(site_with, monkeypatch):
    def lacking(*_):
        raise KvmhaError("kvmha_job.look has no step", hint=node_calls.SYNC)

    site = site_with()
    monkeypatch.setattr(node_calls, "marked", lacking)
    outcome = site.type("vms")
    row = outcome.answer["vms"]["db1"]
    assert (outcome.status, row["state"]) == (1, "unknown") and "kvmha.plan" in row["unknown"][0]
    assert "kvmha.plan" in site.type("start_vm db1").problems[0]


def test_a_status_hears_a_live_host_outside_the_cluster(site_with, fenced):
    outcome, _ = timed(site_with(out=0), "status", {SPARE: 4})
    assert all(node["answered"] for node in outcome.answer["snapshot"]["nodes"])
    assert timed(fenced, "status")[1] < 10


@pytest.mark.parametrize(("dc", "silent"), [(SPARE, []), ("ha-host2", [SPARE])])
def test_an_explanation_waits_longer_only_for_the_dc(site_with, monkeypatch, dc, silent):
    def scheduler_stand_in(_runner, vm, here):
        return Placement(dc, Explanation(vm, "it runs") if here == dc else None)

    monkeypatch.setattr(on_node, "explained", scheduler_stand_in)
    answer = timed(site_with(), "explain db1", {SPARE: 25})[0].answer
    assert ([it["by"] for it in answer["explanations"]], answer["silent"]) == ([dc], silent)


def test_the_work_of_a_killed_run_on_a_slow_node_is_not_raced(site_with, monkeypatch):
    site, observe, looks = site_with(), Minion.readers__observe, []
    slow = host_of(site, "web1")
    with pytest.raises(Killed):
        site.type("network_work confirm=alpha", site.world(kill_after=1))

    def busy_at_first(node, aspects, **_):
        looks.append(node.host.name)
        is_busy = node.host.name == slow and looks.count(slow) == 1
        seen = observe(node, aspects).to_dict()
        return ObservedNode.from_dict(seen | {"busy": ["kvmha_job.act"] if is_busy else []})

    monkeypatch.setattr(Minion, "readers__observe", busy_at_first)
    assert timed(site, "snapshot_vm db1 second", {slow: 20})[1] > 40
    assert timed(site, "snapshot_vm db1 third", {slow: 20})[1] == 2


def observing(monkeypatch, name, changes):
    """Let the node ``name`` answer each look with the aspects that ``changes`` returns."""
    observe = Minion.readers__observe

    def changed(node, aspects, **_):
        simulated_world._ANSWERS.clear()
        return replace(observe(node, aspects), **(changes() if node.host.name == name else {}))

    monkeypatch.setattr(Minion, "readers__observe", changed)


@pytest.mark.parametrize("dies", [False, True])
def test_a_busy_member_that_falls_silent_is_not_idle(site_with, monkeypatch, dies):
    site, looks = site_with(), count()
    world = site.world()

    def busy_then_silent():
        if next(looks) == 1:
            world.lag[SPARE] = NEVER
            if dies:
                site.fault("power_off", SPARE)
        return {"minion": MinionState(("state.sls",))}

    observing(monkeypatch, SPARE, busy_then_silent)
    monkeypatch.setattr("kvmha.stack.resources.migration_time.to_settle", lambda _: 60)
    outcome = site.type("stop_vm db1 confirm=db1", world)
    assert outcome.status == 0 if dies else f"{SPARE} (no response" in str(outcome.problems)


@pytest.mark.parametrize("command", ["snapshot_vm db1 now", "restore_vm db1"])
def test_a_slow_offline_host_with_the_work_of_a_killed_run_is_heard(site_with, command):
    site, leave = site_with(), f"maintenance {SPARE} confirm={SPARE}"
    site.type(leave)
    site.type(leave, whole := site.world())
    hold = next(number for number, step in enumerate(whole.steps, 1) if "hold" in step)
    with pytest.raises(Killed):
        site.type(leave, site.world(kill_after=hold))
    assert timed(site, command, {SPARE: 20})[1] > 20


def test_a_host_whose_tasks_are_unknown_stays_in_service(site_with, monkeypatch):
    site = site_with()
    observing(monkeypatch, SPARE, lambda: {"tasks": Unknown("too slow")})
    assert "too slow" in str(site.type(f"maintenance {SPARE} test=True").problems)


def test_on_a_busy_day_the_first_answer_does_not_end_the_wait(site_with):
    site = site_with()
    outcome, _ = timed(site, "vms", dict.fromkeys(site.cluster.hosts, 22) | {SPARE: 20})
    assert not outcome.answer["vms"]["db1"]["unknown"]


@pytest.mark.parametrize("lag", [12, NEVER])
def test_a_status_hears_a_slow_member_and_soon_gives_up_a_dead_minion(site_with, lag):
    outcome, seconds = timed(site_with(), "status drift=False", {SPARE: lag})
    assert outcome.answer["snapshot"]["nodes"][0]["answered"] is (lag != NEVER) and seconds <= 15
    # The full status has a second question, for those that have answered the first.
    assert timed(site_with(), "status", {SPARE: lag})[1] <= (16 if lag == NEVER else 26)


@pytest.mark.parametrize(
    "command", ["tasks", "cancel db1 test=True", "prove_backup db1 node=ha-host2 test=True"]
)
def test_one_node_is_enough(site_with, command):
    site = site_with()
    outcome, seconds = timed(site, command, {SPARE: 25})
    assert seconds <= 4 and outcome.status == site.type(command).status


def test_a_slow_node_lists_the_tasks_if_the_fast_one_cannot(site_with, monkeypatch):
    site, mount = site_with(), "/srv/vmstore"
    observing(monkeypatch, SPARE, lambda: {"storage": Storage(failing={mount: "hangs"})})
    outcome, seconds = timed(site, "tasks", {"ha-host2": 9, "ha-host3": 9})
    assert outcome.answer["notes"] == [] and seconds > 9


@pytest.mark.parametrize("vm", ["db1", "web1"])
def test_a_vm_leaves_a_host_whose_minion_is_silent(site_with, vm):
    site = site_with()
    command = f"move_vm {vm} to={SPARE} confirm={vm}"
    outcome, seconds = timed(site, command, {host_of(site, vm): NEVER})
    assert outcome.status == 0 and seconds < 30, outcome.problems
    assert host_of(site, vm) == SPARE


def test_a_plan_that_syncs_a_node_waits_for_a_silent_one_only_once(site_with, monkeypatch):
    site, answer = site_with(), Minion.kvmha_observe__plan
    current, once = timed(site, "plan", {SPARE: NEVER})
    monkeypatch.setattr(
        Minion, "kvmha_observe__plan", lambda *node, **kw: answer(*node, **kw) | {"code": "older"}
    )
    outdated, seconds = timed(site, "plan", {SPARE: NEVER})
    assert outdated.problems == current.problems and "does not respond" in current.problems[0]
    assert once < seconds < once + 10


def test_a_minion_that_answers_after_the_sync_of_others_is_planned(site_with, monkeypatch):
    site, answer = site_with(), Minion.kvmha_observe__plan
    world = site.world()
    world.lag = {SPARE: NEVER}
    older = {"code": "older"}

    def sync(minions, _seconds):
        if minions:
            world.lag[SPARE] = 2  # later than the others
            older.clear()
            simulated_world._ANSWERS.clear()

    monkeypatch.setattr(world, "sync", sync)
    monkeypatch.setattr(
        Minion, "kvmha_observe__plan", lambda *node, **kw: answer(*node, **kw) | older
    )
    outcome = site.type("plan", world)
    assert not older and (outcome.status, outcome.problems) == (0, [])
