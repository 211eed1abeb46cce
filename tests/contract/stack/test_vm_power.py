"""Stopping, starting and moving VMs, as Pacemaker's own scheduler and daemons answer."""

from __future__ import annotations

import time

import pytest
from lxml.builder import E

from kvmha.core import xml_text
from kvmha.core.errors import KvmhaError, Refused
from kvmha.operations.vm.move import on_node as move
from kvmha.stack import vm_power
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker import live_cib, pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pillar import load, load_part
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import retries
from kvmha.stack.resources.desired import of_words
from kvmha.stack.resources.transition import simulation, steering
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files import catalogues
from kvmha.stack.vms.files.format_catalogue import REVERT, Begun, Catalogue
from kvmha.stack.vms.files.tasks.lock import vm_lock
from kvmha.stack.vms.files.tasks.record import BACKUP
from tests.contract.stack.resources.test_removal import Reading
from tests.contract.stack.vms.files.tasks.test_tasks import working
from tests.support.real.cluster_of_one import Inside, started
from tests.support.real.simulated import Simulated

WEB1 = ("web1",)


@pytest.fixture
def scheduled(example, changed, tmp_path):
    """Return a function that gives a node of the example with tiers, where all VMs run."""

    def make(changes):
        mount = {"storage.filesystems[0].mount": str(tmp_path)}
        spec = load(changed(example("ap_db"), mount | changes))
        cluster = Simulated(spec, tmp_path)
        cluster.happens()
        (tmp_path / "cib.xml").write_text(cluster.text)
        return NodeContext(Reading(tmp_path / "cib.xml"), spec, "ha-host1")

    return make


def test_dependent_vms_stop_only_when_they_are_named(scheduled):
    here = scheduled({"placement.together": [{"vms": ["db1", "ap1"], "strict": True}]})
    with pytest.raises(Refused, match="cannot run without db1") as refusal:
        vm_power.plan_stop(here, ("db1",))
    named = tuple(str(refusal.value).split("kvmha.stop_vm ")[1].split()[0].split(","))
    assert len(named) > 1
    assert vm_power.plan_stop(here, named).interrupted == named


def test_a_move_is_refused_to_an_avoided_node_and_during_a_restore(scheduled, tmp_path):
    here = scheduled({"vms[1].avoid": ["ha-host3"], "vms[1].prefer": []})
    vm = here.cluster.vms[1].name
    with pytest.raises(Refused, match=f"would not run {vm} on ha-host3: its avoid"):
        move.plan(here, (vm,), "ha-host3")
    (other,) = {"ha-host1", "ha-host2"} - {
        *retries.hosts(pacemaker.status(here.runner), f"vm-{vm}")
    }
    with (
        vm_lock(f"{tmp_path}/{vm}", "a restore on ha-host1"),
        pytest.raises(Refused, match=r"busy with a restore.*kvmha.cancel"),
    ):
        move.plan(here, (vm,), other)


def test_a_stop_keeps_the_targets_of_a_job_that_runs_beside_it(scheduled, tmp_path, monkeypatch):
    here, path = scheduled({}), tmp_path / "cib.xml"
    root = cib.parse(path.read_text())
    (host,) = retries.hosts(pacemaker.status(here.runner), "vm-db1")
    steering.send(root, {"vm-db1": host}, time.time() + 600)
    path.write_text(xml_text.text_of(root))

    def standin_send(_runner, _old, new):
        return path.write_text(simulation.played(here.runner, new))

    monkeypatch.setattr(live_cib, "send", standin_send)
    with working(tmp_path / "ap1", BACKUP) as backup:
        assert "a backup on a, which is cancelled" in vm_power.plan_stop(here, ("ap1",)).text()
        assert vm_power.stop(here, ("ap1",)).placement["vm-ap1"][1] == ()
        assert "cancelled for a stop" in str(backup.exception(60))
    assert steering.leftovers(cib.parse(path.read_text()), "vm-db1")
    (tmp_path / "ap1").mkdir()
    with working(tmp_path / "ap1", BACKUP) as backup:
        assert "which is cancelled" in (todo := vm_power.plan_start(here, ("ap1",))).text()
        assert vm_power.start(here, ("ap1",), todo).placement["vm-ap1"][1]
        assert "cancelled for a start" in str(backup.exception(60))
    assert steering.leftovers(cib.parse(path.read_text()), "vm-db1")


def test_a_half_restored_or_half_reverted_vm_is_not_started(scheduled, tmp_path):
    here = scheduled({})
    root = cib.parse((tmp_path / "cib.xml").read_text())
    meta = vm_power.primitive(root, "ap1").find("meta_attributes")
    meta.append(E.nvpair(id="off", name="target-role", value="Stopped"))
    (tmp_path / "cib.xml").write_text(xml_text.text_of(root))
    (tmp_path / "ap1").mkdir()
    assert vm_power.plan_start(here, ("ap1",))
    catalogues.write(here.cluster, here.vm("ap1"), Catalogue(begun=Begun(REVERT, "one", 2)))
    with pytest.raises(Refused, match="revert_vm ap1 one confirm=ap1"):
        vm_power.plan_start(here, ("ap1",))
    (tmp_path / "ap1/ap1.xml").write_text(domain.unfinished("ap1", "restore_vm ap1"))
    with pytest.raises(KvmhaError, match="restore of this VM has not finished"):
        vm_power.plan_start(here, ("ap1",))


def test_a_stop_a_failed_start_and_a_start_with_a_real_pacemaker(example):
    """Its Dummy agent stands in for VirtualDomain, and cannot start without its folder."""
    resource = {"id": "vm-web1", "agent": "ocf:pacemaker:Dummy", "params": {"state": "/run/vm/on"}}
    cib = {"properties": {"stonith-enabled": False}, "resources": [resource]}
    with started() as pid:
        here = NodeContext(Inside(pid), load(example("lab")), "ha-host1")
        here.runner.run(["mkdir", "/run/vm"])
        resources.apply(here.runner, of_words(load_part({"cib": cib}).cib, unmanaged="keep"))
        vm_power.start(here, WEB1)
        vm_power.stop(here, WEB1)
        assert not vm_power.plan_stop(here, WEB1)
        here.runner.run(["rmdir", "/run/vm"])
        with pytest.raises(KvmhaError, match="web1 has not started"):
            vm_power.start(here, WEB1)
        here.runner.run(["mkdir", "/run/vm"])
        assert "clear its failures, and start on ha-host1" in vm_power.plan_start(here, WEB1).text()
        assert vm_power.start(here, WEB1).notes == ("web1 runs on ha-host1",)
        assert not vm_power.plan_start(here, WEB1)
