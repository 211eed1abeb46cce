"""An adoption ends with the VM's file in the pillar, and with its deployment."""

from __future__ import annotations

import re
from contextlib import suppress

import pytest

from kvmha.jobs import attendant
from kvmha.jobs.attendant import Attendant
from tests.simulated import simulated_vms
from tests.simulated.scenario_player import run
from tests.simulated.simulated_world import Killed, SimulatedWorld
from tests.simulated.test_vm_deployments import CLUSTER, entry, recorded, refusal, runs, succeeds

ADOPT = "adopt_vm old1 live=True confirm=old1"
WITH_LUN = simulated_vms._XML.replace("1048576", "32768").replace('"kvm"', '"qemu"')


@pytest.fixture(autouse=True)
def small_vm_without_lun(monkeypatch):
    xml = re.sub(r'<disk type="block".*?</disk>', "", WITH_LUN, flags=re.DOTALL)
    monkeypatch.setattr(simulated_vms, "_XML", xml)


@pytest.fixture(scope="module")
def deployed(site_with):
    site = site_with(CLUSTER)
    succeeds(site, "deploy")
    site.fault("foreign_vm", "ha-host2")
    site.fault("leftovers", "/srv/vmstore/images/old1.qcow2")
    return site


@pytest.fixture
def site(deployed):
    return deployed.copy()


def files(site):
    return [path.stem for path in site.folder.glob("*vms/*")]


def is_deployed(site):
    pillar = site.world().rendered()["kvmha"]
    return pillar["vms"][-1]["name"] == "old1" and recorded(site) == pillar


def changes_nothing(site, command):
    state = site.state()
    succeeds(site, command)
    return site.state() == state


def test_nothing_is_left_to_do(site):
    questions = []
    with attendant.present(Attendant(answer=lambda text: questions.append(text) or "y")):
        succeeds(site, "adopt_vm old1 live=True")
    assert len(questions) == 1 and "vms/old1.yaml" in questions[0]
    assert is_deployed(site) and not site.cluster.stopped
    assert changes_nothing(site, ADOPT) and changes_nothing(site, "deploy")
    succeeds(site, "set_vm old1 settings='{description: mine}'")
    assert entry(site, "old1")["description"] == "mine" and is_deployed(site)
    succeeds(site, "delete_vm old1 confirm=old1 allow=data_loss")
    assert not runs(site, "old1") and not files(site)


@pytest.mark.parametrize(
    ("unmanaged", "command"), [("", ADOPT), ("remove", "adopt_vm old1 from=ha-host2 confirm=old1")]
)
def test_a_deployment_after_a_kill_spares_the_vm(site, unmanaged, command):
    if unmanaged:
        site.document = site.document | {"unmanaged": unmanaged}
        succeeds(site, "deploy")
    whole = run(site, command)
    assert whole.status == 0 and is_deployed(site)
    for number in range(1, len(whole.steps) + 1):
        killed = whole.before.copy()
        with suppress(Killed):
            killed.type(command, killed.world(kill_after=number))
        killed.type("deploy allow=resource_restart")
        succeeds(killed, command)
        assert is_deployed(killed) and runs(killed, "old1")
        assert killed.cluster.stopped in ([], site.cluster.stopped)
        assert not killed.cluster.hosts["ha-host2"].defined


def test_a_vm_that_needs_more_of_the_hosts_waits_in_the_pillar(site, monkeypatch):
    monkeypatch.setattr(simulated_vms, "_XML", WITH_LUN)
    comment = succeeds(site, ADOPT)["text"]
    assert "the hosts must prepare" in comment and "then run salt-run kvmha.deploy" in comment
    assert files(site) == ["old1"] and recorded(site) == site.document


def test_a_pasted_entry_is_refused_until_the_file_is_deleted(site):
    succeeds(site, ADOPT)
    site.document = site.document | {"vms": [*site.document["vms"], entry(site, "old1")]}
    assert "vms/NAME.yaml, delete that file" in refusal(site, "deploy name=old1")
    (site.folder / "vms/old1.yaml").unlink()
    succeeds(site, "deploy name=old1")
    assert changes_nothing(site, ADOPT) and not files(site)


def test_without_vm_commands_the_entry_is_printed(site):
    site.document = site.document | {"vm_commands": False, "unmanaged": "remove"}
    assert "add the preview's entry" in refusal(site, ADOPT)
    del site.document["unmanaged"]
    assert "for the pillar, under vms: {name: old1" in succeeds(site, ADOPT)["text"]
    assert not files(site)


def test_without_the_external_pillar_the_user_adds_the_entry(site, monkeypatch):
    monkeypatch.setattr(SimulatedWorld, "rendered", lambda world: {"kvmha": world.document})
    text = succeeds(site, ADOPT)["text"]
    assert "old1 is not in the pillar yet" in text and "under vms: {name: old1" in text
    assert not files(site) and not site.cluster.hosts["ha-host2"].defined


def test_its_deployment_interrupts_no_vm_whatever_the_pillar_allows(site):
    site.document = site.document | {"allow": "resource_restart"}
    record = (site.folder / "deployed.json").rename(site.home / "hidden")
    succeeds(site, ADOPT)
    record.rename(site.folder / "deployed.json")
    succeeds(site, "set_vm old1 settings='{stopped: true}' save_only=True")
    assert "would interrupt a VM" in succeeds(site, ADOPT)["text"] and runs(site, "old1")
