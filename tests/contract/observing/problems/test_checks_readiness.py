"""Planted faults and the real tools: Pacemaker's write them, corosync and sbd tell of them."""

from __future__ import annotations

import subprocess

import pytest
import yaml

from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.core.wait import eventually
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.readers.on_node import observe
from kvmha.operations.drills.preflight import hazards
from kvmha.stack.corosync import corosync
from kvmha.stack.fencing import fencer
from kvmha.stack.node_calls import Minion, NodeContext
from kvmha.stack.pillar import load
from tests.support import planted
from tests.support.real import disks
from tests.support.real.cluster_of_one import CONF, Inside, started


@pytest.mark.slow
@pytest.mark.parametrize("folder", planted.CASES, ids=lambda folder: folder.name)
def test_the_cib_of_a_case_is_what_the_tools_write(folder, example, changed, tmp_path):
    case = yaml.safe_load((folder / "case.yaml").read_text())
    spec = load(changed(example(case["example"]), case.get("changed", {})))
    text = planted.planted(spec, case.get("plant", []), tmp_path)
    recorded = (folder / "cib.xml").read_text()
    assert planted.configuration(text) == planted.configuration(recorded)
    done = subprocess.run(
        ["crm_verify", "--xml-file", str(folder / "cib.xml")],
        capture_output=True,
        text=True,
        check=False,
    )
    assert "CIB did not pass" not in done.stderr + done.stdout


def here(runner, spec, name="ha-host1"):
    grains = {"os_family": "Debian", "os": "Debian", "osrelease": "12", "osmajorrelease": 12}
    return NodeContext(runner, spec, name, minion=Minion(grains=grains))


def look(runner, spec):
    return observe(here(runner, spec), frozenset({Aspect.SETTINGS, Aspect.SBD_DISKS}), seconds=60)


def refusals(runner, spec):
    return "\n".join(hazards(spec, Snapshot(0, (look(runner, spec),))))


@pytest.mark.parametrize("name", ["in_maintenance", "fencing_device_stopped"])
def test_crm_mon_reports_what_the_case_says(name, example, monkeypatch, tmp_path):
    folder, spec = planted.CASES[0].with_name(name), load(example("lab"))
    states = "".join(f'<node_state id="{it.id}" uname="{it.name}"/>' for it in spec.nodes)
    text = (folder / "cib.xml").read_text().replace("<status/>", f"<status>{states}</status>")
    (tmp_path / "cib.xml").write_text(text)
    monkeypatch.setenv("CIB_file", str(tmp_path / "cib.xml"))
    crm = to_dict(look(Runner(), spec).crm)
    seen = {"all": {"crm": {key: crm[key] for key in ("options", "flags", "troubles", "stopped")}}}
    lines = "\n".join(planted.refusals(spec, text, seen))
    for line in yaml.safe_load((folder / "problems.yaml").read_text()):
        assert all(part in lines for part in line.split(": "))


@pytest.fixture(scope="module")
def node():
    """A corosync of one of three nodes, told that it is one of two; Pacemaker with it."""
    others = "".join(
        f"node {{\nring0_addr: 127.0.0.{number}\nname: ha-host{number}\nnodeid: {number}\n}}\n"
        for number in (2, 3)
    )
    conf = CONF.replace("nodelist {\n", f"nodelist {{\n{others}", 1)
    conf = conf.replace("corosync_votequorum", "corosync_votequorum\n    two_node: 1")
    with started(conf) as pid:
        yield lambda: Inside(pid)


def test_what_runs_is_judged_not_what_is_written(node, example, tmp_path, monkeypatch):
    """corosync runs as it was started, whatever the file says by now."""
    spec = load(example("lab"))
    conf = tmp_path / "corosync.conf"
    conf.write_text("quorum {\n    provider: corosync_votequorum\n}\n")
    monkeypatch.setattr(corosync, "CONF", conf)
    eventually(lambda: "" if look(node(), spec).is_dc else "no DC", timeout=120)
    assert look(node(), spec).settings.corosync_settings.expected_votes == 3
    problems = refusals(node(), spec)
    assert "runs with two_node, but the cluster has 3 nodes" in problems
    assert "but corosync.conf disables it" in problems
    # Nothing is configured there: neither fencing nor its disk.
    assert "stonith-timeout is unset" in problems
    assert "SBD disk /dev/disk/by-id/scsi-lab-sbd" in problems
    assert "no device can fence ha-host3" in fencer.answers(node(), ["ha-host3"])["problems"]


def test_passwords_stay_on_the_node(node, example):
    spec = load(example("lab"))
    device = (
        '<primitive id="bmc" class="stonith" type="null"><instance_attributes id="bmc-i">'
        '<nvpair id="bmc-1" name="passwd" value="hunter22"/>'
        '<nvpair id="bmc-2" name="hostlist" value="ha-host9"/>'
        '<nvpair id="bmc-3" name="pcmk_delay_max" value="30s"/>'
        "</instance_attributes></primitive>"
    )
    node().run(["cibadmin", "--create", "--scope", "resources", "--xml-text", device])
    assert "hunter22" not in repr(look(node(), spec))


def test_the_header_on_a_disk_is_judged(example, changed, tmp_path):
    disks.needs("sbd", "losetup")
    with disks.loop(disks.sparse(tmp_path / "disk")) as device:
        disks.run("sbd", "-d", device, "-1", "5", "-4", "6", "create")
        spec = load(changed(example("lab"), {"fencing.sbd.devices": [device]}))
        problems = refusals(Runner(), spec)
        assert f"{device}: msgwait 6s is less than 2 * watchdog 5s" in problems
        assert f"{device}: the watchdog fires after 5s, expected at least 15s" in problems
        disks.run("sbd", "-d", device, "-1", "15", "-4", "30", "create")
        assert device not in refusals(Runner(), spec).replace(f"the pillar lists {device}", "")
