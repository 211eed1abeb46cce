"""Commands use the last deployed pillar if the current one has an error."""

from __future__ import annotations

import json

import pytest

from kvmha.core.runner import Runner
from kvmha.observing.readers import agents
from kvmha.stack.node_calls import Minion, NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.pillar.document import digest
from tests.simulated.simulated_world import SimulatedWorld

TYPO = {"vms[1].memroy": "1GiB"}
ERROR = "VM db1: vms[1].memroy: is not a known key"
UNRENDERED = "Rendering SLS 'vms' failed, render error:\npassword: hunter2"


@pytest.fixture
def site(site_with):
    deployed = site_with()
    assert deployed.type("deploy").status == 0
    return deployed


def edit(site, changed, changes):
    """Edit the pillar, and let the minions fetch it."""
    site.document = changed(site.document, changes)
    site.pillars = dict.fromkeys(site.pillars, site.world().fresh_pillar())


@pytest.mark.parametrize("command", ["status", "vms db*", "backup", "stop_vm db1 confirm=db1"])
def test_a_command_works_and_warns_once(site, changed, command):
    assert "warnings" not in site.copy().type(command).answer
    edit(site, changed, TYPO)
    outcome = site.type(command)
    assert (outcome.status, outcome.problems) == (0, [])
    (warning,) = outcome.answer["warnings"]
    assert "the one deployed to alpha at 20" in warning and ERROR in warning
    assert "\n" not in warning


@pytest.mark.parametrize(
    "command",
    [
        "plan",
        "rename_vm db1",
        "adopt_vm old1",
        "delete_disks old1",
        "take_over",
        "acceptance_test",
    ],
)
def test_a_command_that_depends_on_the_edit_refuses(site, changed, command):
    edit(site, changed, TYPO)
    outcome = site.type(command)
    assert outcome.status == 1 and ERROR in outcome.problems[0]
    assert "warnings" not in outcome.answer


def test_the_valid_rest_of_a_pillar_that_does_not_render_is_not_used(site, changed):
    edit(site, changed, {"vms": None})
    world = site.world()
    world.unrendered = [UNRENDERED]
    outcome = site.type("stop_vm db1 confirm=db1", world)
    assert outcome.status == 0 and "db1" in site.cluster.stopped
    assert "Salt cannot read vms" in outcome.answer["warnings"][0]
    refusal = site.type("plan", world)
    assert refusal.status == 1 and "hunter2" not in repr((outcome, refusal))


def test_a_node_that_may_lack_its_secrets_sends_no_journal(site):
    minion = Minion(pillar={"_errors": [UNRENDERED]})
    (line,) = agents.report(NodeContext(Runner(), load(site.document), "ha-host1", minion=minion))
    assert line.startswith("not collected")


def test_nodes_get_the_document_encrypted_and_only_for_a_faulty_pillar(site, changed, monkeypatch):
    sent, cmd = [], SimulatedWorld.cmd
    monkeypatch.setattr(SimulatedWorld, "cmd", lambda *call: sent.append(call[3]) or cmd(*call))
    site.type("vms")
    assert sent and not any("deployed" in it for it in sent)
    edit(site, changed, TYPO)
    (site.folder / "members.json").write_text('["ha-host1", "ha-host2"]')
    site.type("vms")
    assert {minion for it in sent for minion in it.get("deployed", ())} == {"ha-host1", "ha-host2"}
    assert "heartbeat.img" not in repr(sent) + (site.folder / "deployed.json").read_text()


def test_after_release_1_2_the_backup_of_the_deployment_is_used(site_with, changed):
    site = site_with()
    site.type("backup")
    record = {"pillar": digest(site.document), "time": "2026-12-24T22:00:00Z"}
    (site.folder / "deployed.json").write_text(json.dumps(record))
    edit(site, changed, {"vms[1]": None})
    assert site.type("backup").status == 0  # of a pillar that was never deployed
    edit(site, changed, {"vms[0].memroy": "1GiB"})
    outcome = site.type("stop_vm db1 confirm=db1")
    assert outcome.status == 0 and "saltutil.sync_all" in outcome.answer["warnings"][0]


def test_without_a_deployment_the_error_is_all_there_is(site_with, changed):
    site = site_with()
    site.type("backup")
    edit(site, changed, TYPO)
    (problem,) = site.type("status").problems
    assert ERROR in problem and "no usable deployed pillar of alpha" in problem


def test_the_draft_of_a_new_cluster_does_not_operate_the_old_one(site, changed):
    names = {f"nodes[{index}].name": f"new{index}" for index in range(3)}
    edit(site, changed, TYPO | names)
    (problem,) = site.type("stop_vm db1 confirm=db1").problems
    assert "has not deployed the cluster" in problem and not site.cluster.stopped


def test_among_several_clusters_a_node_selects_and_not_the_draft(site, changed):
    (other := site.folder.with_name("beta")).mkdir()
    (other / "members.json").write_text('["beta1"]')
    edit(site, changed, TYPO)
    assert "minion=ha-host1 (alpha) or minion=beta1 (beta)" in site.type("vms").problems[0]
    assert site.type("vms minion=ha-host1").status == 0
    assert "no usable deployed pillar of beta" in site.type("vms minion=beta1").problems[0]


def test_a_host_that_missed_a_deployment_stays_in_maintenance(site_with, changed):
    site = site_with(out=-1)
    edit(site, changed, {"corosync.token": "17s"})
    assert site.type("deploy allow=resource_restart").status == 0
    edit(site, changed, TYPO)
    world = site.world()
    outcome = site.type("maintenance ha-host3 end=True confirm=ha-host3", world)
    assert "needs a correct pillar" in outcome.problems[0] and ERROR in outcome.problems[0]
    assert not world.steps
