"""What emptying a node costs, and when it is refused, by Pacemaker's own scheduler."""

from __future__ import annotations

import pytest

from kvmha.core.errors import Refused
from kvmha.core.plan import Disruption
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired, standby
from tests.contract.stack.resources.test_removal import Reading
from tests.support.real.cluster_of_one import Inside, started
from tests.support.real.simulated import Simulated

LEAVE = standby.standby(["ha-host1"], "maintenance")


@pytest.fixture
def cluster(example, changed, tmp_path):
    """Return a function that gives a runner for a cluster whose web1, changed, is on ha-host1."""

    def make(**vm):
        keys = {f"vms[0].{key}": value for key, value in {"prefer": ["ha-host1"], **vm}.items()}
        simulated = Simulated(load(changed(example("lab"), keys)), tmp_path)
        simulated.happens()
        (tmp_path / "cib.xml").write_text(simulated.text)
        return Reading(tmp_path / "cib.xml")

    return make


def test_a_vm_that_restarts_needs_permission_and_storage_needs_none(cluster):
    plan = standby.plan(cluster(), LEAVE)
    with pytest.raises(Refused, match=r"resource_restart: \[web1\]"):
        plan.refuse_above("reload")
    plan.refuse_above({"web1": "resource_restart"})


def test_a_live_migration_is_named_and_free(cluster):
    plan = standby.plan(cluster(migrate=True), LEAVE)
    assert plan.disruption is Disruption.NONE
    assert plan.impact[0].startswith("web1 migrates live from ha-host1")


def test_a_vm_without_another_place_keeps_its_host_in_service(cluster):
    with pytest.raises(Refused, match="no other node can take web1"):
        standby.plan(
            cluster(avoid=["ha-host2"]), standby.standby(["ha-host1", "ha-host3"], "patch")
        )


@pytest.mark.parametrize("switches", [LEAVE, standby.stop_all(True)], ids=["node", "cluster"])
def test_what_pacemaker_would_leave_running_is_refused(cluster, switches):
    runner = cluster()
    runner.run(["crm_resource", "-r", "vm-web1", "--meta", "-p", "is-managed", "-v", "false"])
    with pytest.raises(Refused, match="vm-web1 would stay on ha-host1"):
        standby.plan(runner, switches)


def test_each_turn_begins_where_the_one_before_has_left_the_vms(cluster):
    turns = standby.plan_turns(cluster(avoid=["ha-host3"], migrate=True), ["ha-host1", "ha-host2"])
    assert [plan.impact for plan in turns.values()] == [
        ("web1 migrates live from ha-host1 to ha-host2",),
        ("web1 migrates live from ha-host2 to ha-host1",),
    ]


@pytest.mark.slow
def test_a_running_cluster_takes_each_switch_on_and_off():
    with started() as pid:
        node = Inside(pid)
        for reason in ("patch", "maintenance", "", "patch", ""):
            switches = [*standby.standby(["ha-host1"], reason), *standby.stop_all(bool(reason))]
            standby.apply(node, switches)
            status = pacemaker.status(node)
            assert status["nodes"]["ha-host1"]["standby"] is bool(reason)
            assert status["options"]["stop_all_resources"] is bool(reason)
            assert not standby.plan(node, switches)


def test_the_timeout_of_a_migration_follows_the_memory_and_restarts_nothing(
    cluster, example, changed
):
    def plan(memory, **more):
        keys = {"vms[0].prefer": ["ha-host1"], "vms[0].migrate": True, "vms[0].memory": memory}
        spec = load(changed(example("lab"), keys | more))
        return resources.plan(runner, desired.build(spec, "external/sbd"))

    runner = cluster(migrate=True)
    assert not plan("2GiB"), "stop_timeout is long enough"
    longer = plan("64GiB")
    assert [(change.old, change.new) for change in longer.changes] == [
        (None, "160min"),
        ("210s", "3990s"),
    ]
    assert (longer.disruption, longer.impact) == (Disruption.NONE, ())
    faster = plan("64GiB", **{"libvirt.migration": {"bandwidth": 1000}})
    assert "450s" in [change.new for change in faster.changes]
