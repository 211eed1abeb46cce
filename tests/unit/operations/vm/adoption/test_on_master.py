"""A VM of libvirt's is taken under the cluster by its node's steps, in their order."""

from __future__ import annotations

import importlib.util

import pytest
import yaml

from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.jobs.salt_adapter.world import SaltWorld
from kvmha.operations.deployment.vm_entries.adopted import as_state
from kvmha.operations.vm.adoption import on_master as adoption
from kvmha.stack.migration.offers import HostCpu
from tests.conftest import ROOT
from tests.support.standin_minions import StandinMinions

CASE = ROOT / "tests/cases/adopt/running_goes_on_live"
HOST = "ha-host1"


class Nodes(StandinMinions):
    """Minions of which the first one runs old1."""

    def __init__(self) -> None:
        recorded = yaml.safe_load((CASE / "seen.yaml").read_text())
        self.reach = recorded["reach"]
        self.vm = recorded["nodes"][HOST] | {"xml": (CASE / "domain.xml").read_text()}
        self.resource, self.placed = "", {}
        self.done: list[str] = []
        self.last, self.best_host = "", HOST
        self.busy = 0  # how many more times an earlier run is seen at work

    def node(self, name):
        self.busy -= name == HOST
        return {
            "answered": True,
            "mounts": ["/srv/vmstore"],
            "busy": ["kvmha_job.act"] if self.busy >= 0 else [],
        }

    def answer(self, name, step, asked):
        if step == "observe":
            hosts = [HOST] if self.resource else []
            shared = {"placed": self.placed, "resource": self.resource, "hosts": hosts}
            return shared | (self.vm if name == HOST else {})
        if step == "list_reachable":
            known = self.reach[name]["paths"]
            by_name = known | {view.get("stable"): view for view in known.values()}
            return self.reach[name] | {"paths": {path: by_name[path] for path in asked["paths"]}}
        if step == "offer":
            fits = {vm: {"needs": it, "found": {}} for vm, it in asked["question"]["needs"].items()}
            cpu = HostCpu((), (), "", ())
            return {"memory": 0, "huge_pages": {}, "fits": fits, "cpus": {"kvm": cpu}}
        if step == "rehearse":
            return Plan(placement={"vm-old1": ((), (self.best_host,))})
        assert (step, name, asked["vm"]) == ("take", HOST, "old1")
        for part in asked["steps"]:
            self.done.append(part)
            getattr(self, f"take_{part}")(asked)
            if part == self.last:
                raise KeyboardInterrupt
        return []

    def take_xml(self, _asked):
        self.placed = {"vmstore": self.vm["xml"]}

    def take_shutdown(self, _asked):
        self.vm |= {"state": "shut off"}

    def take_resource(self, asked):
        self.resource = "unmanaged" if asked["live"] else "managed"

    def take_definition(self, _asked):
        self.vm = {}

    def take_managed(self, _asked):
        self.resource = "managed"


@pytest.fixture
def nodes():
    return Nodes()


@pytest.fixture
def master(nodes, make_master, example):
    return make_master(nodes, {"kvmha": example("lab")})


@pytest.mark.parametrize(
    ("live", "steps"),
    [
        (True, ["xml", "resource", "definition", "managed"]),
        (False, ["shutdown", "xml", "definition", "resource"]),
    ],
)
def test_steps_are_taken_once_and_in_order(master, nodes, live, steps):
    adoption.apply(master, "old1", live=live, confirm="old1")
    assert nodes.done == steps
    assert adoption.apply(master, "old1", live=live, test=True)["changes"] == []


@pytest.mark.parametrize("last", ["shutdown", "xml", "definition", "resource"])
def test_a_run_that_was_cut_short_is_continued(master, nodes, last):
    nodes.last = last
    with pytest.raises(KeyboardInterrupt):
        adoption.apply(master, "old1", confirm="old1")
    nodes.last = ""
    adoption.apply(master, "old1", confirm="old1")
    assert nodes.resource == "managed" and nodes.vm == {}
    assert nodes.done.count("shutdown") == nodes.done.count("resource") == 1


def test_the_work_of_a_killed_run_is_waited_for(master, nodes, monkeypatch):
    nodes.busy, pauses = 3, []  # at the first look, and twice more
    monkeypatch.setattr(SaltWorld, "pause", lambda *_: pauses.append(list(nodes.done)))
    adoption.apply(master, "old1", confirm="old1")
    assert pauses == [[], []] and nodes.resource == "managed"


def test_a_shutdown_needs_the_permission_that_the_hint_gives(master, nodes):
    refused = as_state(master, "old1", allow="reload", confirm="old1", test=False)
    allow = "allow='{resource_restart: [old1]}'"
    assert f"salt-run kvmha.adopt_vm old1 from={HOST} confirm=old1 {allow}" in refused["comment"]
    assert refused["result"] is False and nodes.done == []


def test_a_live_adoption_is_refused_if_pacemaker_would_move_the_vm(master, nodes):
    nodes.best_host = "ha-host2"
    with pytest.raises(Refused, match=f"would not leave it on {HOST}"):
        adoption.apply(master, "old1", live=True, confirm="old1")
    assert nodes.done == []


def test_a_state_may_bring_the_document(nodes, make_master, example):
    master = make_master(nodes, {})
    preview = as_state(master, "old1", allow="reload", test=True, spec=example("lab"), live=True)
    assert preview["result"] is None, preview["comment"]


def test_nothing_is_done_without_the_vms_name(master, nodes):
    with pytest.raises(Refused, match="with confirm=old1"):
        adoption.apply(master, "old1", live=True)
    assert nodes.done == []


def test_the_state_shows_the_steps_and_takes_them(nodes, make_master, example):
    master = make_master(nodes, {"kvmha": example("lab") | {"vm_commands": False}})
    source = importlib.util.spec_from_file_location("adopting", ROOT / "_states/kvmha_adopt.py")
    module = importlib.util.module_from_spec(source)
    source.loader.exec_module(module)
    vars(module).update(__opts__=master.opts | {"test": True}, __pillar__=master.pillar)
    module.__context__ = {"kvmha_run": master.run}
    preview = module.adopted("old1", live=True)
    assert preview["result"] is None and len(preview["changes"]) == 4
    module.__opts__ = master.opts
    refused = module.adopted("old1", live=True)
    assert refused["result"] is False and "with confirm=old1" in refused["comment"]
    assert nodes.done == []
    done = module.adopted("old1", live=True, confirm="old1")
    assert done["result"] is True, done["comment"]
