"""A look from one node: at a real corosync and Pacemaker, whole, frozen and absent."""

from __future__ import annotations

import os
import re
import shutil
import signal
import threading
import time
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.core.serialize import from_dict, to_dict
from kvmha.core.values import timestamp
from kvmha.observing.facts import fencing_history
from kvmha.observing.facts.aspects import BASIC, USUAL, Aspect
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.readers import basic
from kvmha.observing.readers.examination import settings_digest
from kvmha.stack.pacemaker import format_crm_mon as crm_mon
from kvmha.stack.pillar import load
from kvmha.stack.vms.libvirt.binding import Binding
from tests.conftest import ROOT
from tests.support.observed import changed, flat_crm, look_at
from tests.support.real import cluster_of_one
from tests.support.real.cluster_of_one import Inside

DUMMY = '<primitive id="vm-web1" class="ocf" provider="pacemaker" type="Dummy"/>'


@pytest.fixture(scope="module")
def node():
    if os.geteuid() != 0 or not shutil.which("corosync"):
        pytest.skip("needs root and corosync")
    with cluster_of_one.started() as pid:
        yield Inside(pid)


@pytest.fixture
def spec(example, monkeypatch, tmp_path):
    monkeypatch.setattr(basic, "COROSYNC_CONF", tmp_path / "corosync.conf")
    return load(example("lab") | {"deadlines": {"check": "120s"}})


def test_a_basic_look_is_three_programs_and_knows_all_of_the_cluster(node, spec):
    node.run(["cibadmin", "--create", "--scope=resources", "--xml-text", DUMMY])
    before = node.started
    observed = look_at(node, spec, BASIC)
    assert node.started - before == (2 if Binding.is_here() else 3)
    assert observed.answered and observed.runs_corosync and observed.runs_pacemaker
    assert observed.membership.members == ("ha-host1",)
    assert (observed.membership.quorate, observed.membership.votes, observed.membership.needed) == (
        True,
        1,
        1,
    )
    assert observed.crm.dc == "ha-host1" and observed.crm.online == ("ha-host1",)
    assert "vm-web1" in observed.crm.resources
    assert observed.crm.options["no_quorum_policy"] == "stop"
    assert observed.host.uptime > 0 and "/" in observed.host.mounts
    assert set(observed.unread) <= {"libvirt"}
    assert from_dict(ObservedNode, to_dict(observed)) == observed


def test_a_node_that_somebody_says_is_off_proves_nothing(node, spec):
    before = int(time.time())
    node.run(["stonith_admin", "--confirm=ha-host2"], ok=None)
    observed = look_at(node, spec, BASIC)
    (event,) = (
        fencing for fencing in observed.crm.fencing_history if fencing["target"] == "ha-host2"
    )
    assert event["status"] == "success"
    assert before - 1 <= timestamp(event["completed"]) <= time.time() + 1
    known = fencing_history.merge(spec, {}, Snapshot(time.time(), (observed,)))
    assert known["ha-host2"].time == 0.0
    by_a_device = changed(observed, fencing_history=({**event, "delegate": "ha-host1"},))
    known = fencing_history.merge(spec, {}, Snapshot(time.time(), (by_a_device,)))
    assert known["ha-host2"].time > 0 and known["ha-host2"].delegate == "ha-host1"


def test_a_frozen_pacemaker_is_told_in_time(node, spec):
    frozen = _processes_of(node, "pacemaker-based", "pacemakerd", "pacemaker-fence")
    assert frozen
    impatient = replace(spec, deadlines=replace(spec.deadlines, check=timedelta(seconds=2)))
    for pid in frozen:
        os.kill(pid, signal.SIGSTOP)
    try:
        observed = look_at(node, impatient, USUAL)
    finally:
        for pid in frozen:
            os.kill(pid, signal.SIGCONT)
    assert re.search(r" (2|3\.5) s.* raise deadlines\.check", observed.unread["pacemaker"])
    assert observed.runs_corosync and not observed.runs_pacemaker


def test_without_a_cluster_the_host_is_seen_all_the_same(spec):
    observed = look_at(Runner(), spec, USUAL)
    assert not observed.runs_corosync and not observed.runs_pacemaker and observed.crm.dc == ""
    assert observed.answered and observed.host.uptime > 0
    (disk,) = spec.fencing.disks
    assert f"slots of {disk}" in observed.unread


def test_a_reader_that_fails_hides_no_other_aspect(node, spec, monkeypatch):
    monkeypatch.setattr(basic, "addresses", lambda: {}["key"])
    observed = look_at(node, spec, BASIC)
    assert observed.unknown(Aspect.HOST) == "cannot check mounts: KeyError: 'key'"
    assert observed.is_quorate and observed.is_dc


def test_the_basic_aspects_tell_of_a_stopped_vm_and_of_a_host_in_maintenance(node, spec):
    node.run(["cibadmin", "--create", "--scope=resources", "-X", DUMMY.replace("web1", "db1")])
    node.run(["crm_resource", "-r", "vm-db1", "--meta", "-p", "target-role", "-v", "Stopped"])
    node.run(["cibadmin", "--create", "--scope=nodes", "-X", '<node id="3" uname="ha-host3"/>'])
    node.run(["crm_attribute", "--node=ha-host3", "--name=kvmha-maintenance", "--update=true"])
    snapshot = Snapshot(0, (look_at(node, spec, BASIC), ObservedNode.unseen("ha-host3")))
    assert snapshot.is_stopped("vm-db1") and not snapshot.is_stopped("vm-web1")
    assert snapshot.out_of_service == ("ha-host3",)
    assert snapshot.is_unclean("ha-host3") != ("ha-host3" in snapshot.offline)


def test_a_look_that_hangs_holds_up_nobody():
    gate = threading.Event()

    def refuses():
        raise KvmhaError("the disk is gone")

    looks = {
        "hangs": gate.wait,
        "refuses": refuses,
        "breaks": lambda: {}["key"],
        "works": lambda: 7,
    }
    answers, errors = at_once(looks, 0.5, "; wait longer")
    gate.set()
    assert answers == {"works": 7}
    assert errors == {
        "hangs": "no response within 0.5 s; wait longer",
        "refuses": "the disk is gone",
        "breaks": "KeyError: 'key'",
    }


def test_addresses_are_those_that_ip_tells():
    output = Runner().run(["ip", "-o", "addr", "show", "scope", "global"]).stdout
    expected = sorted({line.split()[3].partition("/")[0] for line in output.splitlines()})
    assert list(basic.addresses()) == expected


def test_addresses_are_read_from_the_kernels_tables(tmp_path):
    folder = tmp_path / "proc" / "net"
    folder.mkdir(parents=True)
    (folder / "fib_trie").write_text(
        "Local:\n  +-- 0.0.0.0/0 2 0 2\n     |-- 127.0.0.1\n        /32 host LOCAL\n"
        "     |-- 192.168.56.0\n        /24 link UNICAST\n"
        "     |-- 192.168.56.101\n        /32 host LOCAL\n"
    )
    (folder / "if_inet6").write_text(
        "fe800000000000000000000000000001 02 40 20 80     eth0\n"
        "20010db8000000000000000000000010 02 40 00 80     eth0\n"
    )
    assert basic.addresses(tmp_path) == ("192.168.56.101", "2001:db8::10")


def test_troubles_and_failures_are_told_by_their_resource():
    folder = ROOT / "tests" / "cases" / "explain" / "failed_too_often"
    runner = Runner()
    argv = ["crm_mon", "--one-shot", "--inactive", "--output-as=xml"]
    env = {"CIB_file": str(folder / "cib.xml")}
    parsed = crm_mon.parse(runner.run(argv, env=env).stdout)
    status = flat_crm(parsed)
    assert status["resources"]["vm-web1"] == ("ha-host2",)
    assert status["resources"]["fs-vmstore"] == ("ha-host1", "ha-host2", "ha-host3")
    assert any("web1" in line and "does not answer" in line for line in status["failures"])


def test_the_reason_of_a_failure_is_plain_text(tmp_path):
    original = ROOT / "tests" / "cases/explain/failed_too_often/cib.xml"
    cib = tmp_path / "cib.xml"
    cib.write_text(original.read_text().replace("the guest does", "'web1' &amp; co do"))
    argv = ["crm_mon", "--one-shot", "--inactive", "--output-as=xml"]
    parsed = crm_mon.parse(Runner().run(argv, env={"CIB_file": str(cib)}).stdout)
    assert "'web1' & co do not answer" in [item["exitreason"] for item in parsed["failures"]]


def _processes_of(node: Inside, *names: str) -> list[int]:
    """Return the node's own processes by name: never those of another cluster on this machine."""
    space = Path(f"/proc/{node.pid}/ns/pid").readlink()
    processes = []
    for folder in Path("/proc").iterdir():
        if not folder.name.isdigit():
            continue
        try:
            inside = (folder / "ns" / "pid").readlink() == space
            name = (folder / "comm").read_text().strip()
        except OSError:
            continue
        if inside and name.startswith(names):
            processes.append(int(folder.name))
    return processes


def test_corosync_conf_is_compared_by_its_settings(tmp_path):
    """pcs and kvmha write the same settings in different layouts."""

    def digest(text: str) -> str:
        (tmp_path / "corosync.conf").write_text(text)
        return settings_digest(str(tmp_path / "corosync.conf"))

    ours = digest("totem {\n\ttoken: 3000\n\tversion: 2\n}\n")
    assert digest("# by pcs\ntotem {\n    version: 2\n\n    token: 3000\n}\n") == ours
    assert digest("totem {\n\ttoken: 5000\n\tversion: 2\n}\n") != ours
