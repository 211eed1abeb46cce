"""The restart of a VM by a real Pacemaker; its Dummy agent stands in for VirtualDomain."""

from __future__ import annotations

import pytest

from kvmha.core.errors import Refused
from kvmha.core.wait import eventually
from kvmha.operations.vm.restart import on_node as restart
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load, load_part
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired, retries
from tests.contract.stack.resources.test_removal import Reading
from tests.support.real.cluster_of_one import Inside, started
from tests.support.real.simulated import Simulated


@pytest.fixture(scope="module")
def node():
    resource = {"id": "vm-web1", "agent": "ocf:pacemaker:Dummy", "params": {"state": "/run/web1"}}
    cib = {"properties": {"stonith-enabled": False}, "resources": [resource]}
    with started() as pid:
        inside = Inside(pid)
        resources.apply(inside, desired.of_words(load_part({"cib": cib}).cib, unmanaged="keep"))
        pacemaker.settle(inside, 120)
        yield inside


class Dying(Inside):
    """Dies when the VM has stopped, and cleans nothing up."""

    patches = 0

    def run(self, argv, **options):
        self.patches += "--patch" in argv
        if self.patches > 1:
            raise SystemExit
        return super().run(argv, **options)


def hosts(node):
    return retries.hosts(pacemaker.status(node), "vm-web1")


def kill_half_way(node, seconds):
    with pytest.raises(SystemExit):
        restart.apply(Dying(node.pid), "web1", restart.plan(node, "web1"), seconds)


def test_a_vm_is_stopped_and_started_and_nothing_is_left(node):
    node.run(["sh", "-c", "echo old > /run/web1"])
    done = restart.apply(node, "web1", restart.plan(node, "web1"), 60)
    assert done.notes[0].startswith("web1 runs on ha-host1")
    assert node.run(["cat", "/run/web1"]).stdout == ""
    assert "rsc_location" not in pacemaker.query(node)


def test_the_next_restart_continues_one_that_died(node):
    kill_half_way(node, 600)
    assert not hosts(node)
    todo = restart.plan(node, "web1")
    assert not todo.disruption
    assert restart.apply(node, "web1", todo, 60).notes[0].startswith("web1 runs on ha-host1")


@pytest.mark.slow
def test_the_vm_comes_back_by_itself_when_nobody_continues(node):
    kill_half_way(node, 15)
    eventually(lambda: "" if hosts(node) else "web1 is still stopped", timeout=120)


@pytest.fixture
def simulated(example, changed, tmp_path):
    """Return a function that gives a runner for the example with tiers, changed."""

    def make(changes, name="ap_db"):
        cluster = Simulated(load(changed(example(name), changes)), tmp_path)
        cluster.happens()
        (tmp_path / "cib.xml").write_text(cluster.text)
        return Reading(tmp_path / "cib.xml")

    return make


def test_the_plan_names_the_vms_that_stop_with_it(simulated):
    runner = simulated({"placement.together": [{"vms": ["db1", "ap1"], "strict": True}]})
    plan = restart.plan(runner, "db1")
    assert plan.changes[0].hits == ("db1", "ap1")
    assert "shutdown up to" in plan.impact[0]


def test_a_vm_is_not_stopped_for_a_node_that_it_may_not_run_on(simulated):
    with pytest.raises(Refused, match="would not start ap1 on ha-host3"):
        restart.plan(simulated({"vms[2].avoid": ["ha-host3"]}), "ap1", "ha-host3")


@pytest.mark.parametrize("is_strict", [True, False])
def test_the_plan_names_a_vm_that_has_to_make_room(simulated, is_strict):
    runner = simulated({"vm_defaults": {"migrate": False}, "tiers[0].strict": is_strict})
    (taken,) = retries.hosts(pacemaker.status(runner), "vm-db2")
    hits = restart.plan(runner, "db1", taken).changes[0].hits
    assert hits[:2] == (("db1", "db2") if is_strict else ("db1",))


def test_a_vm_is_not_started_where_it_would_not_stay(simulated):
    with pytest.raises(Refused, match="would move erp-cache away from ha-host3 again"):
        restart.plan(simulated({}, "placement"), "erp-cache", "ha-host3")
