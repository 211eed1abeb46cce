"""Pacemaker's XML is read alike on SLES 15, whose build spells agents and roles as 2.0 did."""

from __future__ import annotations

import shutil

import pytest

from kvmha.core import runner
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired
from kvmha.stack.resources.transition import simulation
from lab import suse
from tests.support.real.simulated import Simulated

pytestmark = pytest.mark.tries(
    "Pacemaker",
    stand_in="Debian's tools, with the spelling of SUSE's build",
    on=["SLES 15 SP7"],
)
CAPACITY = {
    f"nodes[{index}].capacity": {"memory": memory, "cpus": 32}
    for index, memory in enumerate(("42GiB", "42GiB", "8GiB"))
}
PROMOTABLE = """\
<resources><clone id="db-clone">
<meta_attributes id="db-meta"><nvpair id="db-promotable" name="promotable" value="true"/>
</meta_attributes><primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone>"""
PREFERENCE = """\
<constraints><rsc_location id="db-place" rsc="db-clone" role="Promoted">
<rule id="db-rule" score="INFINITY" role="Promoted">
<expression id="db-node" attribute="#uname" operation="eq" value="ha-host1"/></rule>
</rsc_location>"""


@pytest.fixture(autouse=True)
def programs(tmp_path, monkeypatch):
    """Return the folder with the stand-ins that the lab's SLES 15 has."""
    (folder := tmp_path / "usr/sbin").mkdir(parents=True)
    for name in ("crm_mon", "crm_simulate"):
        (folder / name).symlink_to(shutil.which(name, path=runner._SBIN))
    suse.as_pacemaker_2_0(tmp_path, {"/usr/sbin/crm_mon", "/usr/sbin/crm_simulate"})
    monkeypatch.setattr(runner, "_SBIN", f"{folder}:{runner._SBIN}")
    return folder


@pytest.fixture
def cluster(example, changed, tmp_path, monkeypatch):
    """Return the pillar and the CIB's file of a cluster that has no room to spare for one VM."""
    spec = load(changed(example("placement"), CAPACITY))
    simulated = Simulated(spec, tmp_path)
    simulated.happens()
    (path := tmp_path / "cib.xml").write_text(simulated.text)
    monkeypatch.setenv("CIB_file", str(path))
    return spec, path


def test_the_stand_ins_print_two_colons_and_the_old_roles(cluster):
    _, path = cluster
    text = path.read_text().replace("<resources>", PROMOTABLE).replace("<constraints>", PREFERENCE)
    planned, played = simulation.rehearsed(Runner(), text)
    assert set(planned.xpath("actions/*/@next-role")) == {"Master"}
    path.write_text(played)
    shown = Runner().run(["crm_mon", "--output-as=xml"]).stdout
    for role in ("Master", "Slave"):
        assert f'resource_agent="ocf::pacemaker:Stateful" role="{role}"' in shown
    assert 'resource_agent="stonith:external/sbd"' in shown
    assert Runner().run(["crm_mon", "--output-as=xml", "--no-such-option"], ok=None).returncode


def test_the_status_names_agents_as_the_pillar_does(cluster):
    agents = {item["id"]: item["agent"] for item in pacemaker.status(Runner())["resources"]}
    assert agents["vm-build"] == "ocf:kvmha:VirtualDomain"


def test_the_capacity_check_names_the_vm_without_room(cluster):
    lost = resources.losses(Runner(), cluster[1])
    assert lost == {"ha-host1": ["vm-build"], "ha-host2": ["vm-build"], "ha-host3": []}


def test_a_check_that_does_not_recognise_the_vms_promises_nothing(cluster, programs):
    spec, path = cluster
    program = programs / "crm_simulate"
    program.write_text(program.read_text().replace(r"\1::/", r"\1:::?/"))
    with pytest.raises(KvmhaError, match=r"does not list .*vm-build.* as VMs"):
        resources.losses(Runner(), path)
    notes = resources.plan(Runner(), desired.build(spec, "external/sbd"), path, losses=True).notes
    assert [note for note in notes if "node" in note and "cannot simulate" not in note] == []
    assert any(note.startswith("cannot simulate the loss of a node") for note in notes)
