"""A restore beside another one, a standby, a deployment, and a restore of the configuration.

No VM runs. Pacemaker's status and its agent for volumes are stand-ins.
"""

from __future__ import annotations

import itertools
import multiprocessing
import subprocess
from collections import defaultdict
from contextlib import ExitStack
from pathlib import Path
from types import SimpleNamespace

import pytest

from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.operations.config_backup import restore as config_restore
from kvmha.operations.config_backup.reading import NodeConfig
from kvmha.operations.vm.restore import on_node, stop, volumes
from kvmha.stack.handlers import waiting_vms
from kvmha.stack.host.processes import handles, link, processes
from kvmha.stack.vm_backup.transfer import load as transfer_load
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files.tasks.record import RESTORE
from kvmha.stack.vms.files.tasks.tasks import running
from tests.contract.operations.vm.restore.test_on_node import FULL, WEB1, data_of, deployed, rebuild  # noqa: F401
from tests.support.real import disks
from tests.support.real.saved_vms import after_each

pytestmark = pytest.mark.filterwarnings("ignore:.*fork")
FORKS = multiprocessing.get_context("fork")


def test_two_restores_copy_at_once_and_a_third_of_the_same_name_is_refused(site, monkeypatch):
    meeting = FORKS.Barrier(3, timeout=60)
    after_each(monkeypatch, on_node, "_prepare", lambda: (meeting.wait(), meeting.wait()))
    requests = ({}, {"to": "web2", "backup": FULL})
    jobs = [FORKS.Process(target=site.restore, args=["web1"], kwargs=it) for it in requests]
    for job in jobs:
        job.start()
    meeting.wait()
    for request in requests:
        with pytest.raises(Refused, match="is busy with a restore"):
            site.restore("web1", **request)
    assert not site.deploy("web1")
    meeting.wait()
    assert [job.join() or job.exitcode for job in jobs] == [0, 0]
    assert (data_of(site, "web1"), data_of(site, "web2")) == ({2}, {1})


@pytest.fixture
def node(site, monkeypatch):
    """Return the flags of this node in a stand-in Pacemaker, which has web1 stopped."""
    flags, resource = defaultdict(bool), defaultdict(bool, id="vm-web1", managed=True)
    status = {"quorate": True, "nodes": {site.here.node: flags}, "resources": [resource]}
    monkeypatch.setattr(stop.pacemaker, "status", lambda _: status)
    for step in ("plan_stop", "stop"):
        monkeypatch.setattr(on_node.vm_power, step, lambda *_: Plan())
    return flags


@pytest.mark.parametrize("step", [(on_node, "_prepare"), (on_node.vm_power, "stop")])
def test_a_node_in_standby_gives_up_no_data(site, node, monkeypatch, step):
    after_each(monkeypatch, *step, lambda: node.update(standby=True))
    with pytest.raises(Refused, match="ha-host1 is leaving service; web1 still has its data"):
        site.restore("web1", delete_first="stop" in step)
    assert data_of(site, "web1") == {3}


@pytest.mark.usefixtures("node")
def test_the_stop_of_its_volume_makes_a_restore_close_it(site, changed, tmp_path, monkeypatch):
    def begin(action, resource):
        names = {"OCF_RESOURCE_INSTANCE": resource}
        stack.enter_context(subprocess.Popen([agent, action], stdin=subprocess.PIPE, env=names))

    def load(task, *args, **keys):
        if Path(args[2]).is_block_device():
            begin("stop", "lv-vg-a:1")
        transfer_load.load(task, *args, **keys)

    agent = tmp_path / "LVM-activate"
    agent.write_text("#!/bin/sh\nread line\n")
    agent.chmod(0o700)
    monkeypatch.setattr(volumes, "_volumes", lambda *_: ["lv-vg-a-clone"])
    with disks.loop(disks.sparse(tmp_path / "lun", disks.MIB)) as device, ExitStack() as stack:
        rebuild(site, changed(WEB1, {"disks[0]": {"device": device, "size": "1MiB"}}))
        site.deploy("web1")
        begin("monitor", "lv-vg-a")
        begin("stop", "lv-vg-ab")
        after_each(monkeypatch, transfer_load, "_zero_rest", lambda: FORKS.Event().wait(1.2))
        site.restore("web1", cluster="alpha")
        monkeypatch.setattr(on_node, "load", load)
        with pytest.raises(Refused, match="Pacemaker is stopping lv-vg-a on ha-host1"):
            site.restore("web1", cluster="alpha")
        assert device not in {link(it) for process in processes() for it in handles(process)}


@pytest.mark.usefixtures("node")
def test_a_restore_waits_for_no_change_of_the_cib_while_it_writes(site, monkeypatch):
    events, hours = [], itertools.count(step=3600)
    monkeypatch.setattr(volumes, "time", SimpleNamespace(time=lambda: next(hours)))
    monkeypatch.setattr("kvmha.stack.vms.files.tasks.tasks._CHECK_SECONDS", 0)
    monkeypatch.setattr(volumes, "_volumes", lambda *_: ["lv-vg-a"])
    monkeypatch.setattr(volumes, "transition", lambda *_: events.append("change"))
    after_each(monkeypatch, on_node, "load", lambda: events.append("write"))
    site.restore("web1", delete_first=True)
    assert events == ["change", "write", "write", "change"]


def test_a_vm_gets_no_resource_before_its_restore_has_finished(site, monkeypatch):
    here, folder = site.here, site.folder("web1")
    monkeypatch.setattr(waiting_vms.pacemaker, "query", lambda _: "<cib/>")
    assert not waiting_vms.without_xml(here.runner, here.cluster)
    with running(str(folder), RESTORE, here.node, print):
        assert waiting_vms.without_xml(here.runner, here.cluster) == ("web1",)
    (folder / "web1.xml").write_text(domain.unfinished("web1", "a command"))
    assert waiting_vms.without_xml(here.runner, here.cluster) == ("web1",)


def restore_xml(site, text: str) -> Plan:
    here = NodeConfig(site.here.cluster, "ha-host1", "")
    return config_restore.apply(site.here.runner, here, {"domain/web1": text})


def test_an_older_configuration_never_brings_back_its_generation_id(site):
    path = site.folder("web1") / "web1.xml"
    older = path.read_text()
    site.restore("web1")
    present = site.xml("web1").findtext("genid")
    assert present not in older and not restore_xml(site, older)
    assert restore_xml(site, older.replace("br0", "br1"))
    assert "br1" in path.read_text() and present in path.read_text()
    path.write_text("damaged")
    assert restore_xml(site, older) and site.xml("web1").findtext("genid") not in older
    assert not restore_xml(site, older)


def test_an_older_configuration_does_not_let_a_half_restored_vm_start(site):
    path, barred = site.folder("web1") / "web1.xml", domain.unfinished("web1", "a command")
    older = path.read_text().replace("br0", "br1")
    assert "not finished" in restore_xml(site, barred).notes[0]
    with running(str(path.parent), RESTORE, "ha-host2", print):
        assert "busy with a restore" in restore_xml(site, older).notes[0]
    path.write_text(barred)
    assert "not finished" in restore_xml(site, older).notes[0] and path.read_text() == barred
