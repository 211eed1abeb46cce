"""The plan for hosts that were all reinstalled, on the master that knew their cluster."""

from __future__ import annotations

import shutil
from dataclasses import replace

import pytest

from kvmha.core.plan import Action, Change, Plan
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.operations.config_backup.on_master import store_of
from kvmha.operations.deployment import failover_test, planner
from kvmha.operations.plans import preview
from kvmha.operations.steps.stages import steps
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired as domain
from tests.conftest import ROOT
from tests.support.planning_nodes import PlanningNodes

CIB = """<configuration><resources><primitive id="vm-web1"><meta_attributes id="m">
<nvpair id="r" name="target-role" value="{}"/></meta_attributes></primitive></resources>
</configuration>"""


@pytest.fixture
def pillar(example):
    pillar = example("lab")
    group = {"name": "vg", "devices": ["/dev/disk/by-id/scsi-lab-lvm"], "access": "shared"}
    pillar["storage"]["volume_groups"] = [group | {"volumes": [{"name": "lv", "size": "1GiB"}]}]
    on_volume = {"name": "more", "type": "gfs2", "device": "/dev/vg/lv", "mount": "/srv/more"}
    pillar["storage"]["filesystems"].append(on_volume)
    return pillar


@pytest.fixture
def nodes(facts, pillar):
    for host in facts.values():
        host["was_node"] = False
        disk = next(iter(host["devices"].values()))
        host["devices"]["/dev/disk/by-id/scsi-lab-lvm"] = disk | {"wwid": "", "serial": ""}
    return PlanningNodes(facts, load(pillar))


@pytest.fixture
def master(nodes, pillar, make_master, monkeypatch, tmp_path):
    monkeypatch.setattr(Master, "sync", lambda *_: None)
    (tmp_path / "pki").mkdir()
    shutil.copy(next((ROOT / "tests/cases/stored").rglob("master.pem")), tmp_path / "pki")
    return make_master(nodes, {"kvmha": pillar})


def back_up(master, role="Started"):
    store = store_of(master)
    return store.folder / f"{store.add({'cib': CIB.format(role)}, 'a stop', None)}.json"


def test_no_host_is_fenced_for_a_failover_test(master, spec):
    assert planner.plan(master)["impact"]
    back_up(master)
    data = planner.plan(master)
    assert not data["problems"] and not data["impact"]
    assert not failover_test.of_snapshot(master, spec, Snapshot(0, ()), deploying=True)


def test_only_what_a_bare_host_can_see_is_announced(master, nodes, spec):
    def created():
        return {item["address"].partition(":")[0] for item in planner.plan(master)["plan"]}

    nodes.plans["libvirt_domain.defined"] = domain.plan(
        spec, spec.vms[0], domain.Observed()
    ).to_dict()
    for state, kind in {
        "clvm.lv_present": "lv",
        "gfs2.formatted": "gfs2",
        "ocfs2.formatted": "ocfs2",
    }.items():
        nodes.plans[state] = Plan((Change(Action.CREATE, f"{kind}:x", None, "new"),)).to_dict()
    assert created() >= {"domain", "lv", "gfs2", "ocfs2"}
    back_up(master)
    assert created() == {"master", "ocfs2"}
    assert "those that exist are kept" in preview.text(planner.plan(master))


def test_a_cluster_that_is_built_again_on_blank_disks_is_new(master, nodes, example):
    back_up(master, "Stopped")
    master = replace(master, pillar={"kvmha": example("lab")})
    nodes.steps = steps(load(example("lab")))
    assert planner.plan(master)["problems"]
    nodes.plans["ocfs2.formatted"] = Plan(
        (Change(Action.CREATE, "ocfs2:x", None, "new"),)
    ).to_dict()
    data = planner.plan(master)
    assert data["impact"] and not data["problems"]


def test_a_refusal_stays(master, nodes):
    back_up(master)
    nodes.plans["gfs2.formatted"] = {"error": "refused: it contains ext4", "is_refused": True}
    assert planner.plan(master)["problems"] == ["ha-host1: refused: it contains ext4"]


def test_a_stopped_vm_is_refused_until_the_pillar_keeps_it_stopped(master, pillar):
    back_up(master)
    back_up(master, "Stopped")
    (problem,) = planner.plan(master)["problems"]
    assert problem.startswith("web1: was stopped on purpose") and "stopped: true" in problem
    edited = pillar | {"vms": [pillar["vms"][0] | {"stopped": True}], "validate": {}}
    assert not planner.plan(replace(master, pillar={"kvmha": edited}))["problems"]


def test_a_host_that_kept_its_cib_knows_better_than_the_backup(master, nodes):
    back_up(master, "Stopped")
    nodes.facts["ha-host2"]["was_node"] = True
    assert not planner.plan(master)["problems"]


def test_a_damaged_backup_is_named(master):
    path = back_up(master)
    path.write_text("{")
    (problem,) = planner.plan(master)["problems"]
    assert str(path) in problem
    path.unlink()
    assert not planner.plan(master)["problems"]
