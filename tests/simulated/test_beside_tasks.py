"""A task holds up only its VM, and the maintenance of its own host."""

from __future__ import annotations

import pytest

from kvmha.operations.vm.tasks.on_master import text
from kvmha.stack.vms.files.tasks.record import BACKUP, IMPORT, PROOF, RESTORE
from tests.simulated.simulated_world import Minion


@pytest.fixture
def site(site_with):
    made = site_with()
    made.cluster.hosts["ha-host3"].tasks |= {"new1": IMPORT, "web1": PROOF}
    return made


def test_its_host_is_maintained_only_after_a_cancellation(site):
    site.cluster.hosts["ha-host3"].updates.append("qemu")
    for command in ("patch test=True", "maintenance ha-host3 confirm=ha-host3"):
        assert "salt-run kvmha.cancel new1" in str(site.type(command).problems)
    assert site.type("cancel new1 test=True").answer["notes"] == ["new1: copying vda: 40 %"]
    assert site.type("cancel new1").status == 0
    impact = site.type("maintenance ha-host3 test=True").answer["impact"]
    assert "web1 is busy with a proof on ha-host3, which is cancelled" in impact
    assert site.type("maintenance ha-host3 confirm=ha-host3").status == 0
    assert site.type("tasks").answer["tasks"] == []


def test_its_host_is_not_removed(site, changed):
    site.document = changed(site.document, {"nodes[2]": None})
    outcome = site.type("deploy allow=cluster_stop")
    assert outcome.status == 1 and "salt-run kvmha.cancel new1" in str(outcome)


def test_another_host_is_maintained_whatever_a_task_does_to_its_vm(site, monkeypatch):
    host, hold = site.cluster.hosts["ha-host3"], Minion.maintenance__hold

    def pause_meanwhile(node, **arguments):
        host.paused.add("db1")
        return hold(node, **arguments)

    host.tasks["db1"] = RESTORE
    monkeypatch.setattr(Minion, "maintenance__hold", pause_meanwhile)
    assert site.type("maintenance ha-host1 confirm=ha-host1").problems == []
    site.cluster.hosts["ha-host1"].is_on = False
    _, row = text(site.type("tasks new1").answer).splitlines()
    assert row.split()[:3] == ["new1", "import", "ha-host3"] and "copying vda: 40 %" in row
    assert "no VM 'new2'" in str(site.type("tasks new2").problems)


def test_a_stop_of_the_cluster_cancels_all_tasks(site):
    impact = site.type("stop test=True").answer["impact"]
    assert "new1 is busy with an import on ha-host3, which is cancelled" in impact
    assert site.type("stop confirm=alpha").problems == []
    assert not site.cluster.hosts["ha-host3"].tasks
    assert "are unknown" in str(site.type("tasks").problems)


def test_the_job_of_a_backup_does_not_refuse_a_move(site, monkeypatch):
    site.cluster.hosts["ha-host3"].tasks["db1"] = BACKUP
    monkeypatch.setattr("kvmha.stack.vms.files.tasks.lock.holder", lambda _: "a backup on ha-host3")
    for command in ("move_vm db1 to=ha-host1", "restart_vm db1"):
        impact = site.type(f"{command} test=True").answer["impact"]
        assert "db1 is busy with a backup on ha-host3, which is cancelled" in impact


def lock(monkeypatch, vm):
    """Let the real modules find the lock of a restore."""
    jobs = {f"/srv/vmstore/{vm}": "a restore on ha-host3"}
    monkeypatch.setattr(
        "kvmha.stack.vms.files.tasks.lock.holder", lambda folder: jobs.get(folder, "")
    )


@pytest.mark.parametrize("is_new", [True, False])
def test_a_deployment_succeeds_beside_a_busy_vm(site_with, changed, monkeypatch, is_new):
    site = site_with({"vms[1]": None} if is_new else {})
    hosts = site.cluster.hosts.values()
    idle = next(it for it in hosts if not it.domains)
    site.document = changed(site_with().document, {"vms[0].avoid": [idle.name]})
    next((it for it in hosts if "db1" in it.domains), idle).tasks["db1"] = RESTORE
    lock(monkeypatch, "db1")
    outcome = site.type("deploy")
    assert outcome.problems == []
    assert "web1-avoid" in site.cluster.cib and ("vm-db1" in site.cluster.cib) != is_new


@pytest.mark.parametrize(("vm", "is_seen"), [("web1", True), ("db1", True), ("db1", False)])
def test_a_deployment_does_not_move_a_busy_vm(site_with, changed, monkeypatch, vm, is_seen):
    """A task that the plan has not seen is found by the node."""
    site = site_with()
    (host,) = (it for it in site.cluster.hosts.values() if vm in it.domains)
    site.document = changed(site.document, {f"vms[{int(vm == 'db1')}].avoid": [host.name]})
    host.tasks |= {vm: RESTORE} if is_seen else {}
    lock(monkeypatch, vm)
    outcome = site.type(f"{'plan' if is_seen else 'deploy'} allow=resource_restart")
    assert vm in host.domains and f"salt-run kvmha.cancel {vm}" in str(outcome)
