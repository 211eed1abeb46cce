"""The plan of a cluster, from what its nodes answer to one question."""

from __future__ import annotations

import subprocess

import pytest

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.serialize import to_dict
from kvmha.jobs import silence
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.deployment import planner
from kvmha.operations.plans import preview
from kvmha.stack.node_calls import SYNC
from kvmha.stack.stages.node_steps import RUNNING_VMS
from tests.support.observed import observed
from tests.support.planning_nodes import PlanningNodes

TOKEN = Change(Action.UPDATE, "corosync.conf:totem.token", "5000", "10000")


@pytest.fixture
def nodes(facts, spec):
    """Return the minions of a cluster that is yet to be made."""
    made = PlanningNodes(facts, spec)
    made.plans["corosync.managed"] = Plan((TOKEN,)).to_dict()
    return made


@pytest.fixture
def plan(nodes, make_master, example, monkeypatch):
    monkeypatch.setattr(Master, "sync", lambda *_: None)
    master = make_master(nodes, {"kvmha": example("lab")})
    return lambda **more: planner.plan(master, **more)


def test_nodes_are_asked_once_and_the_masters_part_has_its_place(plan, nodes):
    data = plan()
    assert nodes.asked == ["survey"]
    assert data["result"] is True, data["problems"]
    assert [line.partition(" ")[0] for line in data["changed"]] == [
        *("master:", "master:", "all", "cluster:")
    ]
    assert data["impact"][0].startswith("once web1 runs, its host is fenced")


def test_an_unreadable_proof_is_no_reason_to_fence(plan, nodes):
    node = observed("ha-host2", answered=True, errors={"proofs": "failover-web1.json"})
    nodes.facts["ha-host2"] |= {"node": to_dict(node)}
    assert not any("fenced" in line for line in plan()["impact"])


def test_all_that_speaks_against_it_is_told_at_once(plan, nodes):
    nodes.away.add("ha-host3")
    nodes.plans["ocfs2.formatted"] = {"error": "refused: it carries ext4", "is_refused": True}
    data = plan()
    silent, refused = data["problems"]
    assert silent.startswith("ha-host3: its minion does not respond")
    assert refused == "ha-host1: refused: it carries ext4"
    assert data["problem_codes"] == ["NODE_SILENT", "STEP_REFUSED"]


def test_an_answer_that_makes_no_sense_is_named(plan, nodes):
    nodes.facts["ha-host1"]["plans"] = {"a": {"plan": {"changes": [{"action": "explode"}]}}}
    assert "invalid response" in plan()["problems"][0]


@pytest.mark.parametrize(
    "wrong",
    [
        {"plans": []},
        {"devices": {}},
        {"in_use": "no"},
        {"was_node": None},
        {"time": "1"},
        {"node": 5},
        {"node": {"answered": True, "members": 5}},
    ],
)
def test_an_invalid_answer_is_the_only_problem_and_of_its_node(plan, nodes, wrong):
    nodes.facts["ha-host2"] |= wrong
    data = plan()
    assert data["problem_codes"] == ["UNOBSERVED"]
    assert data["problems"][0].startswith("ha-host2: invalid response")


NO_STEP = {"error": f"kvmha_job.look has no step 'survey' (hint: {SYNC})"}
NO_MODULE = {"error": "'kvmha_job.look' is not available."}


@pytest.mark.parametrize("answer", [NO_STEP, NO_MODULE])
def test_older_code_that_a_sync_does_not_replace_names_pip(plan, nodes, answer):
    nodes.facts["ha-host2"] |= answer
    data = plan()
    assert data["problem_codes"] == ["VERSION_DIFFERS"] and "pip" in data["problems"][0]


@pytest.mark.parametrize(
    "answer",
    [{"code": "older"}, {"plans": 5}, NO_STEP, NO_MODULE, {"error": "its pillar has no kvmha"}],
)
def test_older_code_is_synced_whatever_it_answers(plan, nodes, monkeypatch, answer):
    old, new = {"ha-host2": answer}, nodes.survey
    nodes.survey = lambda name, asked: new(name, asked) | old.get(name, {"added": 1})

    def sync(_master, _cluster, names):
        if nodes.asked:
            assert list(names) == list(old)
            old.clear()

    monkeypatch.setattr(Master, "sync", sync)
    assert plan()["problems"] == [] and not old


@pytest.mark.parametrize("junk", [5, [[1]], ["x\nFORGED"], "x\nFORGED", {"a": 1}])
@pytest.mark.parametrize(
    "key", ["error", "later", "base", "impact", "pending", "notes", "placement", "kept"]
)
def test_no_answer_of_a_node_ends_in_a_traceback_or_begins_a_line(plan, nodes, key, junk):
    step = {"plan": to_dict(Plan((TOKEN,))) | {key: junk}, key: junk}
    for facts in nodes.facts.values():
        facts["plans"] = {"corosync is configured": step}
    if key == "kept":
        nodes.facts["ha-host1"][key] = junk
    assert "\nFORGED" not in preview.text(plan())


def test_a_vm_that_cannot_be_planned_blocks_nothing_and_is_promised_no_start(plan, nodes):
    starting = Plan(placement={"vm-web1": ((), ("ha-host2",))}).to_dict()
    broken = {"error": "web1.xml is not valid XML", "is_refused": False}
    nodes.plans = {"libvirt_domain.defined": broken, "pacemaker.configured": starting}
    data = plan()
    assert data["result"] and not data["starts"]
    assert data["health"] == ["ha-host1: web1.xml is not valid XML"]
    assert data["health_codes"] == ["VM_BROKEN"]


UNPLUG = Change(
    Action.DELETE, "domain:web1:live:disk[vdb]", "/dev/vg/data", None, Disruption.RESOURCE_RESTART
)


def differs(nodes, *lines):
    node = observed("ha-host1", answered=True, pending={"web1": lines})
    nodes.facts["ha-host1"] |= {"node": to_dict(node)}


def test_what_is_applied_live_needs_permission_and_no_restart(plan, nodes):
    nodes.plans[RUNNING_VMS.state] = Plan((UNPLUG,)).to_dict()
    differs(nodes, UNPLUG.text())
    assert "{resource_restart: [web1]}" in plan()["permission"]
    data = plan(allow={"resource_restart": ["web1"]})
    assert (data["result"], data["pending"], data["running"]) == (True, [], [])
    differs(nodes, UNPLUG.text(), "~ domain:web1:memory: 32MiB -> 64MiB")
    assert plan()["pending"] == ["web1"]


@pytest.mark.parametrize(
    "change",
    [
        Change(Action.CREATE, "domain:db1:live:disk[vdb]", None, "/dev/vg/data"),
        Change(Action.DELETE, "lv:vg/data", "1GiB"),
    ],
)
def test_a_disk_that_a_guest_still_has_is_neither_deleted_nor_given_away(plan, nodes, change):
    nodes.plans[RUNNING_VMS.state] = Plan((change,)).to_dict()
    differs(nodes, UNPLUG.text().replace("data", "data2"))
    assert plan()["problems"] == []
    differs(nodes, UNPLUG.text())
    assert "/dev/vg/data: web1 still uses it" in plan()["problems"][0]


def test_a_host_that_is_about_to_join_is_no_problem(plan, nodes):
    members = ("ha-host1", "ha-host2")
    for name in members:
        node = observed(
            name, answered=True, corosync=True, members=members, pacemaker=True, quorate=True
        )
        nodes.facts[name] |= {"node": to_dict(node), "in_use": ["Pacemaker has run there before"]}
    assert not any("ha-host3" in line for line in plan()["health"])
    nodes.facts["ha-host3"] |= {"in_use": ["Pacemaker has run there before"]}
    assert "ha-host3: not a member of the cluster" in plan()["health"]


def test_a_stop_needs_permission_for_all_and_covers_what_is_written_meanwhile(plan, nodes):
    stop = Disruption.CLUSTER_STOP
    moved = Change(
        Action.UPDATE, "corosync.conf:nodelist.node[ha-host2].ring0_addr", "a", "b", stop
    )
    longer = Change(Action.UPDATE, "sysconfig:sbd:SBD_WATCHDOG_TIMEOUT", "15", "30", stop)
    nodes.plans = {
        "corosync.managed": Plan((moved,)).to_dict(),
        "sbd.managed": Plan((longer,)).to_dict(),
    }
    nodes.facts["ha-host1"]["cluster_wide"] = {"plan": to_dict(Plan((moved,)))}
    data = plan(allow={"cluster_stop": ["ha-host2"]})
    assert [line.split()[2] for line in data["refused"]] == ["cluster:stop:"]
    assert sum("ring0_addr" in line for line in data["changed"]) == 1


def test_a_stop_that_was_cut_short_is_all_that_is_planned(plan, tmp_path):
    files.write(tmp_path / "kvmha/alpha/stop.json", '{"addresses": ["dlm:protocol"]}')
    assert not plan()["result"]
    (line,) = plan(allow="cluster_stop")["changed"]
    assert "resume the stop" in line


@pytest.mark.parametrize("record", ["", "{", "{}", '{"began": "x"}'])
def test_the_hint_for_a_damaged_stop_continues_it(plan, tmp_path, record):
    files.write(tmp_path / "kvmha/alpha/stop.json", record)
    with pytest.raises(KvmhaError, match=r"stop\.json is damaged") as caught:
        plan(allow="cluster_stop")
    command = caught.value.hint.partition(": ")[2].partition("; then ")[0]
    subprocess.run(["sh", "-c", command], check=True)
    (line,) = plan(allow="cluster_stop")["changed"]
    assert "resume the stop" in line


@pytest.mark.parametrize("record", ["", '{"4": "ha-', "[]"])
def test_a_damaged_record_of_removed_nodes_is_named(plan, tmp_path, record):
    files.write(tmp_path / "kvmha/alpha/retired_ids.json", record)
    assert "retired_ids.json is damaged" in plan()["problems"][0]


def test_it_is_not_continued_for_other_nodes(plan, tmp_path):
    files.write(tmp_path / "kvmha/alpha/stop.json", '{"subject": "cluster alpha with ha-host9"}')
    with pytest.raises(Refused, match="ha-host9"):
        plan(allow="cluster_stop")


@pytest.mark.parametrize(
    ("folder", "cause"),
    [("minions_denied", "reinstalled"), ("minions_pre", "not accepted"), ("none", "no Salt key")],
)
def test_the_key_of_a_silent_minion_is_looked_at(make_master, spec, tmp_path, folder, cause):
    master = make_master(None, {})
    master.opts["pki_dir"] = tmp_path
    for name in ("minions/ha-host1", "minions/ha-host2", f"{folder}/ha-host3"):
        files.write(tmp_path / name, "")
    (problem,) = silence.causes(master, spec, Snapshot(0, ()))
    assert problem.place == "ha-host3" and cause in problem.message


def test_a_node_behind_a_syndic_is_named_among_others(make_master, spec, tmp_path):
    master = make_master(None, {})
    master.opts.update(cluster_pki_dir=tmp_path, order_masters=True)
    for name in ("ha-host1", "ha-host2"):
        files.write(tmp_path / "minions" / name, "")
    (problem,) = silence.causes(master, spec, Snapshot(0, ()))
    assert problem.place == "ha-host3" and "syndic" in problem.message


def test_another_store_of_salt_keys_is_refused_by_name(make_master, example):
    master = make_master(None, {"kvmha": example("lab")})
    master.opts["keys.cache_driver"] = "mmap_key"
    with pytest.raises(Refused, match=r"keys\.cache_driver: mmap_key"):
        planner.plan(master)


def test_a_new_host_that_cannot_be_checked_against_the_vms_is_refused(plan, nodes):
    old = ("ha-host1", "ha-host2")
    for name in old:
        node = observed(name, answered=True, members=old, pacemaker=True, quorate=True)
        nodes.facts[name] |= {"node": to_dict(node), "was_node": True}
    nodes.facts["ha-host3"] |= {"was_node": False}
    nodes.offer = lambda *_: {"error": "libvirt does not answer"}
    data = plan()
    assert nodes.asked[-1] == "offer" and data["result"] is False
    assert any("cannot check ha-host3 against the VMs" in line for line in data["problems"])
