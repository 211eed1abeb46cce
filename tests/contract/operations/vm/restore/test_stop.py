"""The stop for a restore on three Pacemakers, after the cluster has changed during the copy."""
# ruff: noqa: F811 - the fixtures are imported

from __future__ import annotations

from types import SimpleNamespace

import pytest

from kvmha.core.errors import Refused
from kvmha.operations.vm.restore import stop
from kvmha.stack.vms.files.tasks.record import RESTORE
from kvmha.stack.vms.files.tasks.tasks import running
from tests.support.real.cluster_of_three import until
from tests.support.real.commands_on_three import location, site, spec, three  # noqa: F401

pytestmark = [pytest.mark.timeout(900), pytest.mark.slow]


def test_the_stop_waits_out_maintenance_finds_the_vm_and_keeps_its_volume(site, monkeypatch):
    here = site.here
    work = SimpleNamespace(vm=here.vm("db1"), entry={}, late_disks=[])
    assert "on ha-host1" in stop.plan(here, work).text()
    site.move("db1", "ha-host2")
    site.run("crm_attribute --name maintenance-mode --update true")
    with running(here.cluster.folder_of(work.vm), RESTORE, here.node, here.tell) as task:
        waiting = site.background(stop.wait_until_possible, here, task, work)
        until(lambda: waiting.done() or task.record.stage, "it has not looked")
        site.run("crm_attribute --name maintenance-mode --delete")
        assert "on ha-host2" in waiting.result().text()
        assert task.record.stage == "waiting: Pacemaker does not manage db1 now"

        monkeypatch.setattr(stop.volumes, "exclusive", lambda *_: ["vm-ap1"])  # a stand-in
        site.start_ap1()
        with pytest.raises(Refused, match="has moved to ha-host1"):
            stop.wait_until_possible(here, task, work)
        site.move("ap1", here.node)
        with stop.stopped(here, task, work):
            site.deploy(constraints=[location("ap1", "ha-host1", "50000")])
            site.three.settle()
            assert (site.db1.hosts(), site.ap1.hosts()) == ([], [here.node])
    assert not site.leftovers()
