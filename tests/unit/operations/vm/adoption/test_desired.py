"""Adoption: what is in the way, what is left to do. Cases: tests/cases/adopt."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from kvmha.core import files, serialize
from kvmha.core.errors import Refused
from kvmha.operations.vm.adoption import desired
from kvmha.operations.vm.adoption.obstacles import of_parts
from kvmha.operations.vm.adoption.verdict import Candidate, judge
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired as domain_desired
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import merge as domain_merge
from kvmha.stack.vms.domain.format_image import Image
from kvmha.stack.vms.domain.pillar_entry import PathFacts, snippet
from kvmha.stack.vms.files import pending_adoption
from tests.conftest import ROOT

CASES = sorted((ROOT / "tests/cases/adopt").iterdir())
HOST = "ha-host1"
LIVE = ROOT / "tests/cases/adopt/running_goes_on_live"
LSI = '<controller type="scsi" index="0" model="lsilogic"/>'
XML = (LIVE / "domain.xml").read_text()


def told(case: Path, pillar, **here) -> str:
    """Return what an adoption says: refusals, or the plan with its snippet for the pillar."""
    recorded = yaml.safe_load((case / "seen.yaml").read_text())
    reach = serialize.load(dict[str, desired.Reach], recorded["reach"])
    xml = (case / "domain.xml").read_text()
    own = recorded["nodes"][HOST]
    own |= {"xml": xml, "placed": {"vmstore": xml} if own.get("placed") else {}, **here}
    nodes = serialize.load(dict[str, desired.Observed], recorded["nodes"])
    verdict = judge(
        pillar, load(pillar), Candidate("old1", HOST, nodes, reach), live=recorded["live"]
    )
    if isinstance(verdict, desired.Case):
        return verdict.todo.text() + "\n"
    return "\n".join(["refused:", *verdict.obstacles]) + "\n"


@pytest.mark.parametrize("case", CASES, ids=lambda path: path.name)
def test_case_says(case, example):
    assert told(case, example("lab")) == (case / "told.txt").read_text()


@pytest.mark.parametrize(
    ("here", "reason"),
    [
        (
            {"running": XML.replace("/srv/vmstore", "/data")},
            "disk vda is /data/images/old1.qcow2 in the running VM",
        ),
        ({"running": XML.replace('"vdb"', '"vdc"')}, "disk vdb is missing in the running VM"),
        ({"running": XML.replace("</devices>", "<hostdev/></devices>")}, "a passed-through device"),
        ({"placed": {"vmstore": XML.replace("1111", "9999")}}, "the cluster has a VM old1 already"),
        ({"resource": "managed", "hosts": ["ha-host2"]}, "the cluster has a VM old1 already"),
    ],
)
def test_a_vm_that_a_failover_would_change_is_refused(example, here, reason):
    assert not told(LIVE, example("lab"), running=XML).startswith("refused")
    assert reason in told(LIVE, example("lab"), **here).partition("refused:")[2]


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ('offset="utc"', 'offset="localtime"'),
        ('<serial type="pty">', '<serial type="dev"><source path="/dev/ttyS0"/>'),
        ('<memballoon model="virtio"/>', '<memballoon model="none"/>'),
        ('"vda" bus="virtio"/>\n    </disk>', f'"sda" bus="scsi"/></disk>{LSI}'),
    ],
)
def test_an_adopted_vm_keeps_its_hardware(example, old, new):
    assert old in XML
    lines = told(LIVE, example("lab"), xml=XML.replace(old, new)).splitlines()
    assert {":disk[" in line for line in lines if "next VM start" in line} == {True}


def test_a_single_mount_needs_the_file_on_one_node_and_an_empty_drive_needs_none(example):
    drive = '<disk type="file" device="cdrom"><source startupPolicy="optional"/></disk>'
    disk = '<disk><source file="/srv/one/old1/vda.qcow2"/><target dev="vda"/></disk>'
    root, pillar = (
        domain.parse(f"<domain><devices>{drive}{disk}</devices></domain>"),
        example("lab"),
    )
    single = {"name": "one", "type": "xfs", "device": "/dev/disk/by-id/scsi-1", "mount": "/srv/one"}
    pillar["storage"]["filesystems"].append(single)
    reach = {"ha-host2": desired.Reach({})}
    assert len([*of_parts(load(pillar), root, reach)]) == 1
    reach[HOST] = desired.Reach({"/srv/one/old1/vda.qcow2": PathFacts(there=True)})
    assert [*of_parts(load(pillar), root, reach)] == []


def test_an_entry_with_other_disks_is_refused(example):
    pillar = example("lab")
    disks = [{"file": "disk0.qcow2", "size": "10GiB"}]
    pillar["vms"].append({"name": "old1", "memory": "1GiB", "disks": disks})
    assert "disk vda is /srv/vmstore/old1/disk0.qcow2 in the pillar" in told(LIVE, pillar)


def test_a_deployment_creates_no_vm_that_awaits_its_adoption(example, tmp_path, monkeypatch):
    monkeypatch.setattr(pending_adoption, "DEFINITIONS", tmp_path)
    pillar = example("lab")
    pillar["storage"]["filesystems"][0]["mount"] = str(tmp_path)
    spec = load(pillar)
    vm, definition = spec.vms[0], tmp_path / "web1.xml"
    definition.write_text(domain.render(domain_desired.build(spec, vm)))
    pending_adoption.refuse(spec, vm)

    definition.write_text(XML)
    (problem,) = pending_adoption.problems(spec)
    assert "old1.qcow2 (hint: adopt it first: salt-run kvmha.adopt_vm web1 test=True)" in problem
    definition.unlink()
    files.write(tmp_path / "web1/.adopting.json", "{}")
    with pytest.raises(Refused, match="interrupted during its copy"):
        pending_adoption.refuse(spec, vm)


def test_after_an_adoption_the_pillar_wants_nothing_more(example):
    """The snippet, planned against the XML that was placed and the disks that are there."""
    case = next(path for path in CASES if path.name == "running_goes_on_live")
    recorded = yaml.safe_load((case / "seen.yaml").read_text())
    reach = serialize.load(dict[str, desired.Reach], recorded["reach"])
    root = domain.parse((case / "domain.xml").read_text())
    pillar = example("lab")
    item = snippet(load(pillar), "old1", root, HOST, reach[HOST].paths)
    spec = load(pillar | {"vms": [*pillar["vms"], item]})
    vm = domain_desired.find(spec, "old1")
    placed = domain.render(domain_merge.merge(root, domain_desired.build(spec, vm)))
    for text in ("/dev/urandom", "host-passthrough", "11111111-2222-3333-4444-555555555555"):
        assert text in placed
    images = {vm.disks[0].file: Image(vm.disks[0].format, vm.disks[0].size)}
    observed = domain_desired.Observed(mounted="ocfs2", folder=True, xml=placed, images=images)
    assert domain_desired.plan(spec, vm, observed).changes == ()


@pytest.mark.parametrize(
    ("path", "names", "stable"),
    [
        ("/dev/vg-vms/db1", [], "/dev/vg-vms/db1"),
        ("/dev/disk/by-id/scsi-1", [], "/dev/disk/by-id/scsi-1"),
        ("/dev/sdc", ["/dev/disk/by-id/wwn-1", "/dev/disk/by-id/scsi-1"], "/dev/disk/by-id/scsi-1"),
        ("/dev/mapper/mpatha", ["/dev/disk/by-id/dm-name-x"], "/dev/disk/by-id/dm-name-x"),
        ("/dev/sdc", [], ""),
        ("/dev/disk/by-path/pci-1", [], ""),
    ],
)
def test_the_name_by_which_every_node_finds_a_disk(path, names, stable):
    assert desired.stable_name(path, names) == stable
