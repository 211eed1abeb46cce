"""What would not run without a node: the scheduler's answer, as notes of a plan and alone."""

from __future__ import annotations

import pytest

from kvmha.core.runner import Runner
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired as resources_desired
from tests.support.real.simulated import Simulated

NODES = ("ha-host1", "ha-host2", "ha-host3")
WELL = "every VM can still run if any one node is lost"


@pytest.fixture
def cluster(example, changed, tmp_path):
    """Return a function that gives a pillar's spec and the file of its cluster's CIB, at rest."""

    def at_rest(changes=None, up=None):
        spec = load(changed(example("placement"), changes or {}))
        simulated = Simulated(spec, tmp_path, up)
        simulated.happens()
        path = tmp_path / "cib.xml"
        path.write_text(simulated.text)
        return spec, path

    return at_rest


def test_hosts_with_room_can_each_be_lost(cluster):
    _, path = cluster()
    assert resources.losses(Runner(), path) == {node: [] for node in NODES}


def test_members_are_known_by_the_time_since_when(cluster):
    _, path = cluster()
    path.write_text(path.read_text().replace('crmd="online"', 'crmd="1797705684"'))
    assert list(resources.losses(Runner(), path)) == list(NODES)


def test_what_has_no_room_without_a_node_is_named(cluster):
    changes = {f"nodes[{i}].capacity": {"memory": "42GiB", "cpus": 32} for i in (0, 1)}
    _, path = cluster(changes | {"nodes[2].capacity": {"memory": "8GiB", "cpus": 16}})
    lost = ["vm-build"]
    assert resources.losses(Runner(), path) == dict(zip(NODES, (lost, lost, []), strict=True))


def test_strict_wishes_count_too(cluster):
    """Two nodes: without the other one, of two that are never together one has no place."""
    _, path = cluster({"placement.strategy": "default"}, up=["ha-host1", "ha-host2"])
    losses = resources.losses(Runner(), path)
    assert {tuple(lost) for lost in losses.values()} <= {("vm-dns1",), ("vm-dns2",)}


def test_a_node_that_is_down_is_not_asked_about(cluster):
    _, path = cluster(up=["ha-host1", "ha-host2"])
    assert list(resources.losses(Runner(), path)) == ["ha-host1", "ha-host2"]


def test_vm_that_is_stopped_on_purpose_is_no_loss(cluster):
    stopped = [{"id": "vm-dns2", "meta": {"target-role": "Stopped"}}]
    changes = {"placement.strategy": "default", "cib.resources": stopped}
    _, path = cluster(changes, up=["ha-host1", "ha-host2"])
    assert set(map(tuple, resources.losses(Runner(), path).values())) == {()}


def test_plan_tells_it_of_the_cluster_as_it_would_be(cluster, example, changed):
    _, path = cluster()
    smaller = {f"nodes[{i}].capacity": {"memory": "33GiB", "cpus": 32} for i in (0, 1)}
    spec = load(changed(example("placement"), smaller))
    runner = Runner()
    plan = resources.plan(runner, resources_desired.build(spec, "external/sbd"), path, losses=True)
    assert plan.changes
    lost = [note for note in plan.notes if note.startswith("without ha-host")]
    assert any(note.startswith("without ha-host1 no node can run") for note in lost)
    assert (
        resources.plan(Runner(), resources_desired.build(spec, "external/sbd"), path).digest
        == plan.digest
    )
    assert runner.started <= 8


def test_plan_says_when_any_node_can_be_lost(cluster):
    spec, path = cluster()
    plan = resources.plan(
        Runner(), resources_desired.build(spec, "external/sbd"), path, losses=True
    )
    assert not plan and WELL in plan.notes


def test_planning_goes_on_where_an_order_waits_for_what_never_comes(example, tmp_path):
    """crm_simulate ends with 1 there: no member of the set before can run."""
    spec = load(example("ap_db"))
    simulated = Simulated(spec, tmp_path)
    simulated.happens()
    for vm in ("vm-db1", "vm-db2"):
        simulated.set_option(vm, "target-role", "Stopped")
    simulated.happens()
    path = tmp_path / "cib.xml"
    path.write_text(simulated.text)
    desired = resources_desired.build(spec, "external/sbd")
    plan = resources.plan(Runner(), desired, path, losses=True)
    assert not plan
    assert resources.losses(Runner(), path) == {node: [] for node in NODES}
