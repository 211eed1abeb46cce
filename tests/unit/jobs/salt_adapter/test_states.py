"""The orchestration's states on the master, step by step, as Salt calls them."""

from __future__ import annotations

import importlib.util
import itertools
import json
import re
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.serialize import to_dict
from kvmha.jobs.salt_adapter.master import Master
from kvmha.stack.corosync.authkey import sign
from kvmha.stack.pillar import allowance, load_own
from tests.conftest import ROOT
from tests.support.observed import observed
from tests.support.planning_nodes import PlanningNodes


class Nodes(PlanningNodes):
    """Minions of a healthy cluster; those in ``deaf`` do not see what others write."""

    def __init__(self, facts, healthy, spec) -> None:
        super().__init__(facts, spec)
        self.healthy = healthy
        self.deaf: set[str] = set()
        self.full: set[str] = set()
        self.synced: list[str] = []
        self.beats = itertools.count(1)
        self.marked: dict[str, str] = {}

    def survey(self, name, asked):
        return super().survey(name, asked) | ({} if name in self.synced else {"code": "older"})

    def observe(self, name, _asked):
        read = {name: self.marked.get(name, "")} if name in self.deaf else self.marked
        more = {"test_files": {"vmstore": dict(read)}, "heartbeats": {"web1": next(self.beats)}}
        return self.healthy[name] | more | {"name": name}

    def write_test_files(self, name, asked):
        if name in self.full:
            return {"error": "No space left on device"}
        self.marked[name] = f"{asked['mark']} {name}"
        return {"vmstore": self.marked[name]}

    def sls(self, name, asked):
        return {"a_|-b_|-c_|-d": {"result": True, "changes": {name: asked["mods"]}}}

    def plan_restart(self, _name, _asked):
        return Plan().to_dict()


@pytest.fixture
def nodes(facts, healthy, spec):
    return Nodes(facts, healthy, spec)


@pytest.fixture
def states(nodes, make_master, example, changed, monkeypatch):
    """Return the states' module as Salt's loader has it, with a context that lasts."""
    document = changed(example("lab"), {"deadlines.heartbeat": "1s"})
    master = make_master(nodes, {"kvmha": document})
    monkeypatch.setattr(Master, "sync", lambda _master, _cluster, names: nodes.synced.extend(names))
    source = importlib.util.spec_from_file_location("states_of_kvmha", ROOT / "_states/kvmha.py")
    module = importlib.util.module_from_spec(source)
    source.loader.exec_module(module)
    salt = {"__opts__": master.opts, "__pillar__": master.pillar, "__context__": {}}
    vars(module).update(salt, __salt__={})
    return module


def test_a_validated_cluster_tells_where_vms_run(states, nodes):
    ret = states.validated("it")
    assert ret["result"] is True, ret["comment"]
    assert ret["comment"] == "web1 runs on ha-host1, guest answers"
    assert nodes.asked.count("write_test_files") == 1


def test_a_cluster_without_vms_says_so(states, nodes):
    states.__pillar__["kvmha"].update(vms=[], validate={})
    for host in nodes.healthy.values():
        host.update(resources={"fencing-sbd": ["ha-host2"]}, domains={})
    assert states.validated("it")["comment"] == "The cluster has no VMs."


def test_cpu_time_fails_no_deployment_and_proves_no_guest(states, changed):
    """A VM with a blank disk uses CPU time, too."""
    states.__pillar__["kvmha"] = changed(states.__pillar__["kvmha"], {"vms[0].heartbeat": "cpu"})
    ret = states.validated("it")
    assert (ret["result"], ret["comment"]) == (True, "web1 runs on ha-host1, guest not checked")
    (note,) = ret["plan"]["notes"]
    assert note.startswith("guest not checked: web1 (hint: set monitor")


def test_a_deployment_waits_for_a_stop_and_tells_that_the_power_was_cut(states, nodes):
    host, look = nodes.healthy["ha-host1"], nodes.observe
    host |= {"transitions": {"vm-web1": {"state": "stopping"}}, "power_cuts": {"db1": 1}}

    def observe(name, asked):
        if nodes.asked.count("observe") == 2:
            host.update(transitions={}, power_cuts={"db1": 1, "web1": 60})
        return look(name, asked)

    nodes.observe = observe
    ret = states.gate("it", "vms")
    assert ret["result"] is True and nodes.asked.count("observe") == 2
    (note,) = ret["plan"]["notes"]
    assert note.startswith("web1 did not shut down: its power was cut on ha-host1 at 1970-01-01")


def test_a_gate_that_stays_closed_still_tells_of_a_power_cut(states, nodes):
    assert states.gate("it", "vms")["result"] is True
    nodes.healthy["ha-host1"]["power_cuts"] = {"web1": 60}
    nodes.deaf.add("ha-host3")
    ret = states.validated("it")
    (note,) = ret["plan"]["notes"]
    assert ret["result"] is False and note.startswith("web1 ") and "power" in note


def test_a_filesystem_that_is_not_shared_is_no_validated_cluster(states, nodes):
    nodes.deaf.add("ha-host3")
    ret = states.validated("it")
    assert ret["result"] is False
    assert "ha-host3: vmstore lacks the file that ha-host1 wrote" in ret["comment"]


def test_a_preview_of_the_validation_writes_nothing(states, nodes):
    states.__opts__["test"] = True
    assert states.validated("it")["result"] is True
    assert nodes.asked == ["observe"]


@pytest.mark.parametrize("used", [[], ["Pacemaker has run there before"]])
def test_the_last_stage_knows_what_the_first_one_found(states, nodes, used):
    nodes.facts["ha-host2"]["in_use"] = used
    ret = states.planned("planned")
    assert ret["result"] is True, ret["comment"]
    assert nodes.synced[:3] == ["ha-host1", "ha-host2", "ha-host3"]
    states.__opts__["test"] = True
    proven = states.failover_proven("proven")
    assert proven["result"] is (True if used else None)
    assert ("so none is fenced: ha-host2: Pacemaker" in proven["comment"]) == bool(used)


@pytest.fixture
def deployed(nodes, states):
    """Have the cluster be as the pillar says; its failover was proven."""
    states.__opts__["test"] = False
    states._master().run.in_use = ["yes"]
    folder = Path(states.__opts__["conf_file"]).parent / "kvmha/alpha"
    folder.mkdir(parents=True)
    (folder / "members.json").write_text(json.dumps([f"ha-host{n}" for n in (1, 2, 3)]))
    (folder / "authkey").write_bytes(b"k" * 128)
    for facts in nodes.facts.values():
        facts["in_use"] = ["Pacemaker has run there before"]
    return states


def test_where_nothing_is_to_do_there_are_no_changes_to_go_on_for(deployed, nodes):
    ret = deployed.planned("planned")
    assert ret["result"] is True and ret["changes"] == {}, ret["comment"]
    assert ret["comment"].startswith("Nothing to change.")
    assert set(nodes.asked) == {"survey"}


def test_a_refusal_names_everything_and_leaves_nothing_to_go_on_for(deployed, nodes):
    stop = Disruption.CLUSTER_STOP
    node = Change(Action.DELETE, "corosync.conf:nodelist.node[ha-host4]", "id 4", None, stop)
    vm = Change(Action.UPDATE, "cib:primitive/vm-db1", "a", "b", Disruption.RESOURCE_RESTART)
    nodes.plans = {
        "corosync.managed": Plan((node,)).to_dict(),
        "pacemaker.configured": Plan((vm,)).to_dict(),
    }
    ret = deployed.planned("planned")
    assert ret["result"] is False and ret["changes"] == {}
    assert "host ha-host4: removed" in ret["comment"] and vm.text() in ret["comment"]


def test_a_node_that_still_runs_and_cannot_be_asked_does_not_leave_the_pillar(deployed, nodes):
    node = observed("ha-host1", answered=True, members=("ha-host1", "ha-host4"))
    nodes.facts["ha-host1"]["node"] = to_dict(node)
    ret = deployed.planned("planned")
    assert ret["result"] is False
    assert "ha-host4: still runs in the cluster, but is no longer in nodes" in ret["comment"]
    assert "its minion is unreachable" in ret["comment"]


def test_what_is_done_once_is_done_by_the_node_that_is_able_to(deployed, nodes):
    nodes.able = "ha-host2"
    deployed.planned("planned")
    ret = deployed.states_applied("it", sls="kvmha.node.vms")
    assert list(ret["changes"]["ret"]) == ["ha-host2"]


def test_without_a_plan_it_is_not_done_by_a_node_in_standby(states, nodes):
    for view in nodes.healthy.values():
        view["flags"] = {"ha-host1": ["standby"]}
    ret = states.states_applied("it", sls="kvmha.node.vms")
    assert list(ret["changes"]["ret"]) == ["ha-host2"]


def test_a_run_tells_what_its_plan_did_not_have(deployed, nodes):
    known = Change(Action.UPDATE, "corosync.conf:totem.token", 1000, 2000)
    new = Change(Action.UPDATE, "corosync.conf:totem.join", 50, 60)
    nodes.plans = {"corosync.managed": Plan((known,)).to_dict()}
    nodes.facts["ha-host1"]["node"] = to_dict(observed("ha-host1", answered=True, pacemaker=True))
    deployed.planned("planned")
    done = {"result": True, "changes": {"x": "y"}, "plan": Plan((known, new)).to_dict()}
    nodes.sls = lambda _name, _asked: {"a_|-b_|-c_|-d": done}
    (note,) = deployed.states_applied("it", ["ha-host1"], "kvmha.node.configured")["plan"]["notes"]
    assert note.startswith("the cluster changed after planning")
    assert note.endswith(f"ha-host1: {new.text()}")


def pillar_of_nodes(states, nodes):
    """Plan on a cluster that runs; return the pillar with which a node then runs its states."""
    nodes.facts["ha-host1"]["node"] = nodes.healthy["ha-host1"]
    assert states.planned("planned")["result"]
    given = {}
    nodes.sls = lambda _name, asked: given.update(asked["pillar"])
    states.states_applied("it", ["ha-host1"], "kvmha.node.vms")
    return states.__pillar__ | given


def test_nodes_refuse_a_pillar_that_was_edited_after_the_plan(deployed, nodes, changed):
    pillar = pillar_of_nodes(deployed, nodes)
    assert load_own(pillar)
    with pytest.raises(KvmhaError, match="edited after this deployment was planned"):
        load_own(pillar | {"kvmha": changed(pillar["kvmha"], {"corosync.token": "20s"})})


def test_permission_for_anything_covers_only_what_was_planned(deployed, nodes):
    change = Change(Action.UPDATE, "cib:primitive/vm-db1", "a", "b")
    planned = change.hitting("db1", Disruption.RESOURCE_RESTART)
    nodes.plans = {
        "pacemaker.configured": Plan((planned,)).to_dict(),
        "ocfs2.formatted": {"later": "a disk"},
    }
    deployed.__pillar__["kvmha_allow"] = "cluster_stop"
    allowed = allowance(pillar_of_nodes(deployed, nodes))
    assert allowed.covers(planned)
    assert not allowed.covers(planned.hitting("web1", Disruption.RESOURCE_RESTART))
    assert not allowed.covers(change.hitting("ha-host2", Disruption.CLUSTER_STOP))


def test_a_plan_names_what_is_wrong_with_the_cluster_and_what_operators_did(deployed, nodes):
    for name, facts in nodes.facts.items():
        facts["node"] = nodes.healthy[name]
    mark = {"text": "ha-host3 was put into standby", "code": "STANDBY"}
    nodes.healthy["ha-host1"] |= {"domains": {"web1": "paused"}, "marks": [mark]}
    comment = deployed.planned("planned")["comment"]
    assert "web1 is paused on ha-host1" in comment and mark["text"] in comment


@pytest.fixture
def without_host3(deployed, nodes):
    """Have ha-host3 be in maintenance, fenced and switched off."""
    nodes.away.add("ha-host3")
    for name, facts in nodes.facts.items():
        for slots in nodes.healthy[name]["slots"].values():
            slots["ha-host3"] = "reset"
        nodes.healthy[name] |= {
            "members": ["ha-host1", "ha-host2"],
            "flags": {"ha-host3": ["standby"]},
        }
        facts["node"] = nodes.healthy[name]
    nodes.healthy["ha-host1"]["marks"] = [{"about": "ha-host3", "code": "OUT_OF_SERVICE"}]
    return deployed


def test_a_deployment_leaves_out_a_node_in_maintenance(without_host3, nodes):
    token = Change(Action.UPDATE, "corosync.conf:totem.token", 1000, 2000)
    nodes.plans = {"corosync.managed": Plan((token,)).to_dict()}
    assert "ha-host3 is skipped" in without_host3.planned("planned")["comment"]
    ret = without_host3.states_applied("it", ["ha-host2", "ha-host3"], "kvmha.node.configured")
    assert ret["result"] and list(ret["changes"]["ret"]) == ["ha-host2"]
    assert without_host3.restarted("it")["result"] and without_host3.validated("it")["result"]


def test_one_node_cannot_have_a_member_left_out(without_host3, nodes):
    nodes.healthy["ha-host2"]["members"].append("ha-host3")
    assert "ha-host3: its minion does not respond" in without_host3.planned("planned")["comment"]


def test_what_all_nodes_must_agree_on_waits_for_the_end_of_a_maintenance(without_host3, nodes):
    key = Change(Action.UPDATE, "corosync:authkey", "a", "b", Disruption.CLUSTER_STOP)
    nodes.plans = {"corosync.authkey_managed": Plan((key,)).to_dict()}
    without_host3.__pillar__["kvmha_allow"] = "cluster_stop"
    ret = without_host3.planned("planned")
    assert ret["result"] is False and "corosync:authkey needs all nodes" in ret["comment"]


def test_a_node_is_added_to_a_cluster_that_has_its_key(deployed, nodes):
    folder = Path(deployed.__opts__["conf_file"]).parent / "kvmha/alpha"
    (folder / "members.json").write_text(json.dumps(["ha-host1", "ha-host2"]))
    nodes.prove_key = lambda _name, asked: sign(folder / "authkey", asked["challenge"])
    assert "master:members[alpha]" in deployed.planned("planned")["changes"]


def test_the_id_of_a_former_node_is_refused_for_another(deployed):
    folder = Path(deployed.__opts__["conf_file"]).parent / "kvmha/alpha"
    (folder / "retired_ids.json").write_text(json.dumps({"2": "ha-host2", "3": "old", "7": "x"}))
    problems = deployed.planned("planned")["comment"].splitlines()[1:]
    assert problems == ["  ha-host3: id 3 was used by old (hint: id: 8)"]


def test_states_are_applied_on_the_nodes(states):
    ret = states.states_applied("it", ["ha-host1"], "kvmha.node.packages")
    assert ret["name"] == "it" and ret["result"] is True
    changes = ret["changes"]["ret"]["ha-host1"]["a_|-b_|-c_|-d"]["changes"]
    assert changes == {"ha-host1": "kvmha.node.packages"}


@pytest.mark.parametrize("answer", [{"x": 5}, {"x": {"changes": [1]}}, {"x": {"plan": {"a": 1}}}])
def test_a_node_that_talks_nonsense_does_not_hide_what_the_others_did(states, nodes, answer):
    done = nodes.sls
    nodes.sls = lambda name, asked: answer if name == "ha-host1" else done(name, asked)
    ret = states.states_applied("it", ["ha-host1", "ha-host2"], "kvmha.node.packages")
    assert ret["comment"] == "failed on ha-host1"
    (failure,) = ret["changes"]["ret"]["ha-host1"].values()
    assert failure["comment"].startswith("invalid response")
    assert "ha-host2" in ret["changes"]["ret"]


def test_a_gate_and_the_plan_tell_who_talks_nonsense(states, nodes):
    nodes.healthy["ha-host1"]["corosync"] = nodes.facts["ha-host1"]["addresses"] = 5
    nodes.facts["ha-host2"]["hostname"] = "another"
    nodes.away.add("ha-host3")
    states.__opts__["test"] = True
    for ret in (states.gate("it", "quorate"), states.planned("it")):
        assert re.search("ha-host1: .*invalid response", ret["comment"])
        assert re.search("ha-host3: .*no.* respon(d|se)", ret["comment"])
    assert "ha-host2: the host name is another" in ret["comment"]


def test_a_node_has_no_power_over_the_terminal_by_its_states(states, nodes):
    result = {"result": False, "changes": {}, "comment": "\x1b]0;owned\x07"}
    nodes.sls = lambda _name, _asked: {"a_|-b_|-c_|-d": result}
    ret = states.states_applied("it", ["ha-host1"], "kvmha.node.packages")
    assert ret["changes"]["ret"]["ha-host1"]["a_|-b_|-c_|-d"]["comment"].isprintable()


def test_a_node_that_cannot_write_its_test_file_says_why(states, nodes):
    nodes.full.add("ha-host2")
    comment = states.validated("it")["comment"]
    assert "ha-host2: cannot write a test file: No space left on device" in comment
    assert "ha-host2 wrote" not in comment


def test_a_pillar_with_mistakes_is_told(states):
    ret = states.spec_valid("it", spec={"nodes": "three"})
    assert ret["result"] is False and "nodes" in ret["comment"]


def test_a_gate_that_there_is_not_fails_in_words(states):
    ret = states.gate("it", gate="quorat")
    assert (ret["name"], ret["result"]) == ("it", False)
    assert ret["comment"].startswith("unknown check 'quorat'")


def test_a_step_of_the_master_fails_in_words_on_a_node(states, monkeypatch):
    monkeypatch.setitem(states.__opts__, "__role", "minion")
    for ret in (states.stage("it"), states.restarted(name="it")):
        assert ret["result"] is False and ret["comment"].startswith("this runs only on the master")


def test_a_node_that_is_away_is_named(states, nodes):
    assert states.restarted("it")["result"] is True
    nodes.away.add("ha-host2")
    ret = states.restarted("it")
    assert ret["result"] is False and "ha-host2" in ret["comment"]
    assert "Traceback" not in ret["comment"]


def test_without_quorum_the_hint_for_a_masked_node_ends_its_maintenance(without_host3, nodes):
    nodes.away.clear()
    nodes.facts["ha-host3"]["node"] = to_dict(observed("ha-host3", answered=True, held=True))
    for name in ("ha-host1", "ha-host2"):
        nodes.healthy[name]["quorate"] = False
    comment = without_host3.planned("planned")["comment"]
    assert "masked (hint: salt-run kvmha.maintenance ha-host3 end=True confirm=ha-host3)" in comment
