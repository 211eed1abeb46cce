"""VMs whose resources crmsh made, with names of its user's choice: status and jobs know them.

Pacemaker's scheduler and crm_mon are real. The resource guest_wiki runs the domain wiki, whose XML
is intranet.xml; p_mail has its agent from a template, and does not migrate.
"""

from __future__ import annotations

import copy

import pytest

from kvmha.core.errors import Refused
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.serialize import to_dict
from kvmha.jobs.health import latest
from kvmha.jobs.job import Job
from kvmha.observing.problems import gates
from kvmha.observing.problems.checks import status
from kvmha.operations.host.maintenance import on_master as maintenance
from kvmha.operations.host.patch import on_master as patch
from kvmha.operations.vm.migration import on_master as migration
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired, standby
from kvmha.stack.resources.domain_names import adopted
from kvmha.stack.resources.transition import simulation
from tests.conftest import ROOT
from tests.contract.stack.resources.test_removal import Reading
from tests.support import round_trip
from tests.support.healthy_cluster import healthy  # noqa: F401 - a fixture
from tests.support.observed import flat_crm
from tests.support.real.simulated import Simulated
from tests.support.standin_minions import StandinMinions
from tests.unit.conftest import make_master  # noqa: F401 - a fixture

pytestmark = pytest.mark.timeout(600)
ALLOW = {"resource_restart": ["p_mail", "web1"]}
UPDATES = Plan((Change(Action.UPDATE, "package:openssl", "1", "2"),))


class Nodes(StandinMinions):
    """Healthy nodes with the CIB in a file; ha-host1 runs all VMs."""

    def __init__(self, pillar, path, answers) -> None:
        self.pillar, self.runner, self.text = pillar, Reading(path), path.read_text()
        seen = flat_crm(pacemaker.status(self.runner))
        known = {"resources": seen["resources"], "adopted": adopted(self.text)}
        self.answers = {name: answer | to_dict(known) for name, answer in answers.items()}
        self.answers["ha-host1"]["domains"] = dict.fromkeys(("web1", "wiki", "mail"), "running")

    def node(self, name):
        return self.answers[name]

    def answer(self, name, step, asked):
        if step == "plan_standby":
            return standby.plan(self.runner, standby.standby(asked["hosts"], asked["reason"]))
        if step == "plan_turns":
            return standby.plan_turns(self.runner, asked["hosts"])
        return UPDATES if (name, step) == ("ha-host1", "plan_updates") else Plan()


@pytest.fixture(name="nodes")
def adopted_cluster(example, changed, tmp_path, healthy):  # noqa: F811
    text = (ROOT / "tests/cases/adopted_vms/crmsh.xml").read_text()
    (tmp_path / "intranet.xml").write_text("<domain><name>wiki</name></domain>")
    cib = round_trip.exported(text.replace("/srv/guests", str(tmp_path)))["cib"]
    cib = {part: cib[part] for part in ("resources", "constraints")}
    pillar = changed(example("lab"), {"cib": cib, "vms[0].prefer": ["ha-host1"]})
    simulated = Simulated(load(pillar), tmp_path)
    simulated.happens()
    (tmp_path / "cib.xml").write_text(simulated.text)
    return Nodes(pillar, tmp_path / "cib.xml", healthy)


@pytest.fixture(name="master")
def its_master(nodes, make_master):  # noqa: F811
    return lambda: make_master(nodes, {"kvmha": nodes.pillar})


def test_the_status_lists_them_and_no_gate_waits_for_one_that_is_down(nodes, master):
    spec = load(nodes.pillar)
    seen = status(spec, latest(master(), None))
    assert {(vm.name, vm.resource, vm.nodes) for vm in seen.vms[1:]} == {
        ("wiki", "guest_wiki", ("ha-host1",)),
        ("mail", "p_mail", ("ha-host1",)),
    }
    assert (seen.problems, "VM_UNLISTED" in seen.note_codes) == ((), False)
    del nodes.answers["ha-host1"]["domains"]["mail"]
    for answer in nodes.answers.values():
        answer["resources"]["p_mail"] = []
    snapshot = latest(master(), None)
    assert status(spec, snapshot).problems == (
        "mail is not running (hint: salt-run kvmha.explain p_mail)",
    )
    assert gates.gate("validated").problems(spec, snapshot) == ()


def test_patch_and_maintenance_move_them_and_check_those_moves(nodes, master, monkeypatch):
    checked, verdict = [], []
    monkeypatch.setattr(
        migration, "check_moves", lambda _, moves, **_more: checked.extend(moves) or verdict
    )
    impact = "\n".join(patch.apply(master(), allow=ALLOW, test=True)["impact"])
    assert "guest_wiki migrates live from ha-host1" in impact
    assert {(move.vm, move.source, move.is_live) for move in checked} == {
        ("wiki", "ha-host1", True),
        ("mail", "ha-host1", False),
        ("web1", "ha-host1", False),
    }
    verdict.append("wiki on ha-host2: no bridge")
    nodes.answers["ha-host3"]["is_behind"] = True
    with pytest.raises(Refused, match=r"ha-host3: a DRBD disk is not up to date.*\n.*no bridge"):
        maintenance.apply(master(), "ha-host1", allow=ALLOW, test=True)
    nodes.answers["ha-host1"]["domains"]["stray"] = "running"
    with pytest.raises(Refused, match=r"changed.\nstray runs on ha-host1 outside[^\n]*$"):
        patch.apply(master(), allow=ALLOW, test=True)


def test_a_host_stays_in_standby_if_a_vm_could_not_return_to_it(nodes, master, monkeypatch):
    text = standby._propose(nodes.runner, standby.standby(["ha-host1"], "patch"), nodes.text).new
    text = simulation.played(nodes.runner, text)
    nodes.runner.path.write_text(text.replace('score="100"', 'score="INFINITY"'))
    monkeypatch.setattr(migration, "check_moves", lambda _, moves, **_more: [repr(moves)])
    job = Job.begin(master(), "a test", test=True)
    job.allowed = job.allowance(ALLOW)
    with pytest.raises(Refused, match=r"stays in standby.*\n.*'wiki'[^)]*target='ha-host1'"):
        maintenance._standby(job, "ha-host1", "")


def test_a_domain_gets_no_second_resource(nodes):
    def plan(name):
        pillar = copy.deepcopy(nodes.pillar)
        pillar["vms"].append(pillar["vms"][0] | {"name": name})
        return resources.plan(nodes.runner, desired.build(load(pillar), "external/sbd"))

    assert plan("intranet")
    with pytest.raises(Refused, match="vm-wiki and guest_wiki would both run wiki"):
        plan("wiki")
