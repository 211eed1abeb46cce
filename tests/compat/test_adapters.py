"""Former functions do what they did: on a simulated cluster, called as Salt calls them."""

from __future__ import annotations

import functools
import json
import re
from pathlib import Path

import pytest
import salt.minion
from salt.exceptions import CommandExecutionError
from salt.utils.args import parse_input

from kvmha.compat import functions
from kvmha.core.runner import Result, Runner
from kvmha.jobs import lock
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.deployment import system_failover
from kvmha.operations.vm.adoption import local_domain, steps
from kvmha.stack.storage import marks
from tests.conftest import ROOT
from tests.fleet.minions import finished_job
from tests.simulated.conftest import site_with  # noqa: F401 - a fixture
from tests.simulated.real_modules import salt_module
from tests.simulated.simulated_world import SimulatedWorld
from tests.unit.operations.deployment.test_system_failover import Nodes

GRAINS = {"os": "Debian", "os_family": "Debian", "osrelease": "12", "osmajorrelease": 12}


class Functions(dict):
    """Salt's ``__salt__``, for a host with ``opts`` and ``document`` in its pillar."""

    def __init__(self, document, **opts):
        self.opts = {"id": "ha-host1", "test": False, "grains": GRAINS, "__cli": "salt-run"} | opts
        self.globals = {"__opts__": self.opts, "__pillar__": {"kvmha": document}, "__salt__": self}
        self.globals |= {"__grains__": GRAINS, "__context__": {}}

    def __missing__(self, name):
        return self.load("_modules", name)

    def load(self, folder, name):
        module = salt_module(f"{folder}/{name.partition('.')[0]}")
        vars(module).update(self.globals)
        return getattr(module, name.partition(".")[2])

    def type(self, command):
        """Do what ``salt-call COMMAND`` does."""
        name, *words = command.split()
        job = {"fun": name, "jid": "1"}
        args, kwargs = salt.minion.load_args_and_kwargs(self[name], parse_input(words), job)
        return self[name](*args, **kwargs)


@pytest.fixture
def site(site_with):  # noqa: F811
    return site_with()


@pytest.fixture
def master(site, monkeypatch):
    """Yield the functions of a master that has the cluster of ``site`` in its pillar."""
    monkeypatch.setattr(functions, "Master", functools.partial(Master, simulation=site.world()))
    opts = {"conf_file": str(site.home / "master"), "cachedir": str(site.home / "cache")}
    opts |= {"pki_dir": str(site.home.parent / "pki"), "pillar_roots": {}, "__role": "master"}
    yield Functions(site.document, id="master", quiet=True, **opts)
    lock.release()


@pytest.fixture
def node(example):
    return Functions(example("lab"))


def test_each_former_function_is_called_by_a_test():
    here = Path(__file__)
    tests = here.read_text() + here.with_name("calls.yaml").read_text()
    assert [name for name in functions.FUNCTIONS if not re.search(rf"{name}\b", tests)] == []


def test_a_healthy_cluster_passes_the_checks(master, site):
    spec = site.document
    assert master["kvmha_master.problems"](spec) == []
    assert master["kvmha_master.preflight"](spec)["problems"] == []
    assert master["kvmha_master.gate"](spec, "quorate") == []
    assert master["kvmha_master.validate"](spec) == []
    assert master["kvmha_migration.matrix"](spec)["problems"] == []
    assert master.type("kvmha_status.status drift=False")["problems"] == []
    assert master.load("_states", "kvmha.nodes_ready")("ready", spec)["result"] is True
    assert master["kvmha_master.places_text"](spec) == "db1 runs on ha-host3; web1 runs on ha-host2"


def test_a_lost_host_fails_the_checks(master, site):
    site.cluster.hosts["ha-host3"].is_on = False
    spec = site.document
    assert "ha-host3" in master["kvmha_master.gate"](spec, "quorate")[0]
    assert "ha-host3" in master["kvmha_master.preflight"](spec)["problems"][0]
    state = master.load("_states", "kvmha.nodes_ready")("ready", spec)
    assert state["result"] is False and "ha-host3" in state["comment"]
    nodes = master.type("kvmha_status.look light=True seconds=2")["nodes"]
    assert [it["answered"] for it in nodes] == [True, True, False]


def test_spec_takes_the_place_of_the_pillar(master, site):
    spec = site.document | {"deadlines": {"membership": "77s"}}
    assert master["kvmha_master.gate_facts"](spec, "quorate")["timeout"] == 77
    assert "nodes: is missing" in "\n".join(master["kvmha_master.problems"]({"cluster": {}}))


def test_explain_asks_the_nodes(master, monkeypatch):
    def start(_world, minions, _function, request, _tell):
        error = {"ret": f"no {request['arguments']['vm']} here", "retcode": 1}
        return finished_job(dict.fromkeys(minions, error))

    monkeypatch.setattr(SimulatedWorld, "start", start)
    with pytest.raises(CommandExecutionError, match="no web9 here"):
        master.type("kvmha_status.explain web9")


def test_progress_is_printed(master, capsys):
    master.opts["quiet"] = False
    assert master["kvmha_master.progress"]("-- begun") is None
    assert capsys.readouterr().err.endswith("-- begun\n")


@pytest.mark.parametrize(
    ("plan", "apply", "file", "stale"),
    [
        (
            "kvmha_master.authkey_plan",
            "kvmha_master.authkey_apply",
            "members.json",
            [f"ha-host{number}" for number in (1, 2, 3, 4)],
        ),
        ("kvmha_migration.keys_plan", "kvmha_migration.keys_apply", "ssh.json", {}),
    ],
)
def test_the_masters_records_are_updated(master, site, *, plan, apply, file, stale):
    path = site.folder / file
    path.write_text(json.dumps(stale))
    todo = master[plan](site.document)
    master.opts["test"] = True
    assert master[apply](site.document)["changes"] == todo["changes"] != []
    assert json.loads(path.read_text()) == stale
    master.opts["test"] = False
    master[apply](site.document, expect=todo["digest"])
    assert master[plan](site.document)["changes"] == []


def test_a_vm_is_adopted_by_plan_and_apply(master, site):
    site.cluster.hosts["ha-host2"].defined.add("old1")
    site.cluster.hosts["ha-host2"].domains.add("old1")
    todo = master["kvmha_adopt.plan"](site.document, "old1")
    assert todo["snippet"]["name"] == "old1"
    apply = functools.partial(master["kvmha_adopt.apply"], site.document, "old1")
    with pytest.raises(CommandExecutionError, match="confirm=old1"):
        apply()
    with pytest.raises(CommandExecutionError, match="plan"):
        apply(confirm="old1", expect="another")
    assert "vm-old1" not in site.cluster.cib
    done = apply(confirm="old1", expect=todo["digest"])
    assert (done["changes"], done["snippet"]) == (todo["changes"], todo["snippet"])
    assert "vm-old1" in site.cluster.cib
    assert master["kvmha_adopt.plan"](site.document, "old1")["changes"] == []


def test_a_failover_is_proven_once_and_only_by_its_plan(master, example, monkeypatch):
    nodes, spec = Nodes(), example("lab")
    monkeypatch.setattr(SimulatedWorld, "start", nodes.start)
    monkeypatch.setattr(system_failover, "validate", lambda _master, _spec: [])
    todo = master["kvmha_master.failover_plan"](spec)
    with pytest.raises(CommandExecutionError, match=f"expect={todo['digest']}"):
        master["kvmha_master.failover_apply"](spec)
    assert nodes.fenced == []
    done = master["kvmha_master.failover_apply"](spec, todo["digest"])
    assert done["changes"][0]["new"]["fenced"] == "ha-host1"
    assert master["kvmha_master.failover_apply"](spec)["notes"][0].startswith("web1: proven")
    assert nodes.fenced == ["ha-host1"]


def test_the_preview_of_a_deployment_has_the_keys_of_a_report(master, site, monkeypatch):
    simulated = functions.Master(master.opts, {"kvmha": site.document})
    monkeypatch.setattr(Master, "load", lambda *_, **__: simulated)
    answer = master.load("_runners", "kvmha.deploy")(test=True)
    assert (answer["retcode"], answer["test"], answer["failures"]) == (0, True, [])
    assert answer["vms"] == master["kvmha_master.places_text"](site.document) != ""
    site.cluster.hosts["ha-host3"].is_on = False
    answer = master.load("_runners", "kvmha.deploy")(test=True)
    assert answer["retcode"] == 1 and answer["failures"] == answer["problems"] != []


@pytest.fixture
def programs(monkeypatch):
    """Return the command lines that were to be run."""
    lines = []

    def run(_runner, argv, **_):
        lines.append(" ".join(argv))
        return Result(tuple(argv), 0, "", "", 0.0)

    monkeypatch.setattr(Runner, "run", run)
    return lines


@pytest.mark.parametrize(
    ("words", "timeout"),
    [
        ("ha-host2", 300),
        ("ha-host2 60", 60),
        ("ha-host2 timeout=60", 60),
        ("60 ha-host2", 60),
        ("60 confirm=ha-host2", 60),
    ],
)
def test_fence_takes_both_orders(node, programs, words, timeout):
    node.type(f"pacemaker.fence ha-host2 {words}")
    assert f"stonith_admin --reboot ha-host2 --timeout {timeout}" in programs


@pytest.mark.parametrize("words", ["", "ha-host3", "ha-host3 60", "60", "60 ha-host3"])
def test_fence_needs_confirm_in_both_orders(node, programs, words):
    with pytest.raises(CommandExecutionError, match="not confirmed"):
        node.type(f"pacemaker.fence ha-host2 {words}")
    assert "would" in node.type("pacemaker.fence ha-host2 ha-host2 test=True")
    assert programs == []


def test_place_takes_both_orders(node, example, monkeypatch, tmp_path):
    xml = (ROOT / "tests/cases/adopt/running_goes_on_live/domain.xml").read_text()
    monkeypatch.setattr(local_domain, "xml", lambda *_, **__: xml)
    monkeypatch.setattr(steps, "xml_path", lambda _, vm: str(tmp_path / vm.name))
    item = {"name": "old1", "memory": "64MiB"}
    spec, place = example("lab") | {"vms": [item]}, node["kvmha_adopt.place"]
    for args, kwargs in [
        ((spec, "old1"), {}),
        ((), {"spec": spec, "vm": "old1"}),
        (("old1", item), {"confirm": "old1"}),
    ]:
        assert place(*args, **kwargs) == {"written": str(tmp_path / "old1")}
        assert "<name>old1</name>" in (tmp_path / "old1").read_text()
        (tmp_path / "old1").unlink()
    with pytest.raises(CommandExecutionError, match="not confirmed"):
        place("old1", item)
    with pytest.raises(CommandExecutionError, match="spec has no VM old2"):
        place(spec, "old2")
    node.opts["test"] = True
    assert "would" in place(spec, "old1")
    assert not (tmp_path / "old1").exists()


def test_observe_writes_its_mark_and_returns_only_the_aspects_asked_for(
    node, monkeypatch, tmp_path
):
    monkeypatch.setattr(marks, "_mounted", lambda _: {"vmstore": str(tmp_path)})
    seen = node.type("kvmha_view.observe aspects=[marks,colour] mark=monday")
    assert list(seen) == ["marked", "marks", "colour"]
    assert seen["marks"]["vmstore"]["ha-host1"] == seen["marked"]["vmstore"] != ""
    assert "there is no aspect 'colour'" in seen["colour"]["error"]


@pytest.mark.parametrize(
    ("command", "would"),
    [
        ("kvmha_adopt.manage web9", "hands web9 over"),
        ("kvmha_adopt.release web9", "undefines web9"),
        ("kvmha_orders.arm 900", "enables fencing and lets resources start in 900"),
        ("kvmha_orders.disarm", "stops the timer"),
        ("kvmha_orders.fencing_off", "disables fencing"),
        ("kvmha_orders.forget [vm-web1]", "clears the failures of ['vm-web1']"),
        ("kvmha_orders.move web1 ha-host2", "moves web1 to ha-host2"),
        ("kvmha_orders.resume", "enables fencing and lets resources start again"),
        ("kvmha_orders.stop_all", "stops all"),
        ("kvmha_orders.unmove [web1]", "clears the move constraints of ['web1']"),
    ],
)
def test_a_former_name_that_acts_asks_as_the_present_one(node, programs, command, would):
    assert node.type(f"{command} test=True")["would"].startswith(would)
    with pytest.raises(CommandExecutionError, match="not confirmed"):
        node.type(command)
    assert programs == []


@pytest.mark.parametrize(
    ("command", "present", "arguments"),
    [
        ("kvmha_adopt.pending web9", "kvmha_adopt.other_changes", {"vm": "web9"}),
        ("kvmha_view.explain vm=web1", "kvmha_observe.explain", {"vm": "web1"}),
        ("kvmha_view.versions", "kvmha_observe.versions", {}),
    ],
)
def test_a_former_name_that_looks_passes_its_arguments_on(node, command, present, arguments):
    node[present] = dict
    assert node.type(command) == arguments


@pytest.mark.parametrize("name", ["kvmha_view.drill", "kvmha_view.proof_write"])
def test_who_may_only_look_cannot_act(node, programs, name):
    with pytest.raises(CommandExecutionError, match="renamed to kvmha_drill_cluster"):
        node.type(f"{name} vm=web1 node=ha-host2 confirm=ha-host2")
    assert programs == []
