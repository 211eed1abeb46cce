"""The VMs' default migration-threshold, and the values that win over it."""

from __future__ import annotations

import pytest
from lxml.builder import E

from kvmha.core.xml_text import text_of
from kvmha.operations.plans import outline
from kvmha.operations.plans.cluster_plan import CLUSTER, Line
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge, settings, versions
from kvmha.stack.pacemaker.cib.read import Reading
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired, retries
from kvmha.upgrades import cib_backups

NAME = "migration-threshold"


@pytest.fixture
def deploy(example, changed):
    def run(root=None, **changes):
        changes = {"tiers[0].spread": False, "tiers[1].spread": False} | changes
        wanted = desired.build(load(changed(example("ap_db"), changes)), "external/sbd")
        result = merge.merge(cib.EMPTY if root is None else text_of(root), wanted)
        assert not merge.merge(result.text, wanted).changes
        run.changes = result.changes
        return cib.parse(result.text)

    return run


@pytest.fixture
def older(deploy):
    root = deploy()
    for element in root.xpath("//*[@id='kvmha-retry-clone' or contains(@id, '-default-thr')]"):
        element.getparent().remove(element)
    return root


def threshold(root, vm="db1"):
    return Reading(root).meta(f"vm-{vm}", NAME)[0]


def test_an_older_cluster_gets_retries_in_plain_words(deploy, older):
    assert threshold(deploy(older)) == "3"
    lines = [Line(who=(CLUSTER,), change=change) for change in deploy.changes]
    assert outline.lines(lines, (), {}) == [
        "retries: VMs, mounts and volumes that fail to start are tried again",
        "retries: a VM that fails 3 times on a host tries another one",
    ]


def test_later_defaults_win_over_ours_but_not_over_an_administrators_value(deploy, older):
    settings.put(settings.resource(older, "vm-ap1"), "meta_attributes", NAME, "3")
    root = deploy(deploy(older), cib={"rsc_defaults": {NAME: 7}})
    assert (threshold(root), threshold(root, "ap1")) == ("7", "3")


@pytest.mark.parametrize(("unmanaged", "value"), [("report", "9"), ("remove", "3")])
def test_a_value_that_was_changed_by_hand_is_unmanaged(deploy, unmanaged, value):
    settings.put(settings.resource(root := deploy(), "vm-db1"), "meta_attributes", NAME, "9")
    assert threshold(deploy(root, unmanaged=unmanaged)) == value


def test_members_of_a_spread_tier_get_none(deploy):
    root = deploy(deploy(), **{"tiers[0].spread": True})
    assert [threshold(root, vm) for vm in ("db1", "db2", "ap1")] == ["", "", "3"]


@pytest.mark.parametrize("rule", ["together", "apart"])
def test_a_vm_that_would_move_another_gets_none(deploy, rule):
    root = deploy(deploy(), placement={rule: [{"vms": ["db1", "ap1"]}]})
    assert [threshold(root, vm) for vm in ("db1", "ap1", "ap2")] == ["", "", "3"]


def test_old_failures_drive_no_vm_off_its_host(deploy, older):
    older.find("configuration/nodes").append(E.node(id="9", uname="old"))
    count = E.instance_attributes(E.nvpair(name="fail-count-vm-db1#monitor_20000", value="4"))
    older.find("status").append(E.node_state(E.transient_attributes(count), uname="old"))
    assert threshold(deploy(older)) == ""


def test_an_older_backup_keeps_the_retries(deploy, older):
    current, saved = (root := deploy()).find("configuration"), older.find("configuration")
    cib_backups.upgrade(saved, current)
    versions.restore(current, saved)
    assert {"vm-db1", "dlm", "vip-ap"} <= retries.retried(root)
    deploy(root)
    assert not deploy.changes
