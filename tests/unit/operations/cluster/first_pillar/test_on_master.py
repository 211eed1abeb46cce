"""``kvmha.init``, from the reports of hosts to the file.

``lab.json`` is what two bare lab nodes (Debian 12) returned for ``kvmha_observe.inventory``, after
mkswap on one disk and with a bridge added. Multipath and hardware watchdogs are edited into it.
"""

from __future__ import annotations

import copy
import io
import json
import re
import subprocess
from datetime import timedelta
from pathlib import Path

import pytest
import yaml

from kvmha.core.errors import KvmhaError
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.world import SaltWorld
from kvmha.operations.cluster.first_pillar import inventory
from kvmha.operations.cluster.first_pillar import on_master as first_pillar
from kvmha.stack.corosync import validate_version
from kvmha.stack.host import platforms
from kvmha.stack.pillar import load
from tests.conftest import ROOT
from tests.fleet.minions import finished_job

SAN = "/dev/disk/by-id/scsi-lab-"
REQUIRED = {"minions": "ha-host1,ha-host2", "sbd": f"{SAN}sbd", "disk": f"{SAN}vmstore"}
WWID = "360000000000000000e00000000010001"
QUESTIONS = 10
HOSTILE = "{{ salt.cmd.run('id') }}\x1b[2J\nevil: 1"


class RecordedWorld(SaltWorld):
    """Stand-ins for minions, which return the reports in ``opts``."""

    def start(self, minions, *_):
        reports = self.opts["reports"]
        return finished_job(
            {it: {"ret": {"result": reports[it]}} for it in minions if reports.get(it)}
        )

    def sync(self, *_):
        pass


class Terminal(io.StringIO):
    def isatty(self):
        return True


@pytest.fixture
def reports():
    return json.loads((ROOT / "tests/cases/first_pillar/lab.json").read_text())


@pytest.fixture
def init(tmp_path, reports, monkeypatch):
    """Return a function that runs it: on a terminal if text is ``typed``, else with REQUIRED."""
    opts = {"__role": "master", "__cli": "salt-run", "id": "salt_master", "user": "salt"}
    opts |= {"conf_file": tmp_path / "master", "pki_dir": tmp_path, "cachedir": tmp_path / "cache"}
    opts |= {"pillar_roots": {"base": [tmp_path / "pillar"]}}
    (tmp_path / "minions").mkdir()

    def run(typed=None, pillar=None, cli="salt-run", **arguments):
        for minion in reports:
            (tmp_path / "minions" / minion).touch()
        monkeypatch.setattr("sys.stdin", io.StringIO() if typed is None else Terminal(typed))
        master = Master(
            opts | {"__cli": cli}, pillar or {}, simulation=RecordedWorld({"reports": reports})
        )
        return first_pillar.create(master, (REQUIRED if typed is None else {}) | arguments)

    return run


def text_of(result):
    return Path(result["written"]).read_text()


def spec_of(result):
    return load(yaml.safe_load(text_of(result))["kvmha"])


def disk(report, name):
    return next(disk for disk in report["disks"] if disk["names"] == [f"scsi-lab-{name}"])


def test_defaults_give_the_pillar_of_the_manual_and_its_example_vm_is_valid(init):
    text = text_of(init("\n" * QUESTIONS))
    assert text in (ROOT / "docs/how-to/first-pillar.md").read_text()
    (vm,) = load(yaml.safe_load(re.sub(r"# (?=vms:|  )", "", text))["kvmha"]).vms
    assert vm.interfaces[0].bridge == "br0"


@pytest.mark.parametrize(
    ("argument", "wrong", "reason"),
    [
        ("minions", "ha-host9", "not in the list"),
        ("minions", "ha-host1,ha-host1", "twice"),
        ("name", "{{x}}", "up to 15 letters"),
        ("path", "top.sls", "expected NAME.sls"),
        ("links", "10.9.9.0/24", "not in the list"),
        ("sbd", "none", "needs three nodes"),
        ("disk", f"{SAN}sbd", "chosen for SBD"),
        ("disk", f"{SAN}lvm", "swap 'old'"),
        ("disk", f"{SAN}raw", "too small"),
        ("disk", f"{SAN}gfs,{SAN}vmstore", "at most 1"),
        ("mount", "/etc", "storage.filesystems"),
        ("bridge", "br9", "not in the list"),
    ],
)
def test_wrong_answer_is_refused_or_asked_again(init, capsys, argument, wrong, reason):
    with pytest.raises(KvmhaError, match=reason):
        init(**{argument: wrong})
    assert spec_of(init("\n" * QUESTIONS, **{argument: wrong})).cluster.name == "alpha"
    assert reason in capsys.readouterr().err


def test_numbers_choose_on_a_terminal_and_disks_must_be_named_without_one(init):
    for answer in ("", "1"):
        with pytest.raises(KvmhaError, match=f"{SAN}sbd3"):
            init(sbd=answer)
    spec = spec_of(init("7\n2, 1\n" + "\n" * QUESTIONS))
    assert [node.name for node in spec.nodes] == ["ha-host2", "ha-host1"]


def test_end_of_input_at_any_question_leaves_nothing(init, tmp_path):
    for answered in range(QUESTIONS):
        with pytest.raises(KvmhaError, match="Cancelled"):
            init("\n" * answered)
    assert not (tmp_path / "pillar").exists()


@pytest.mark.parametrize("name", ["kvmha.sls", "kvmha/init.sls"])
def test_existing_pillar_is_neither_replaced_nor_hidden(init, tmp_path, name):
    (tmp_path / "pillar/kvmha").mkdir(parents=True)
    (tmp_path / "pillar" / name).touch()
    with pytest.raises(KvmhaError, match="already exists"):
        init()


def test_file_that_appears_during_the_questions_is_kept(init, tmp_path, monkeypatch):
    path = tmp_path / "pillar/kvmha.sls"
    path.parent.mkdir()
    monkeypatch.setattr(Master, "sync_minions", lambda *_: path.write_text("theirs"))
    with pytest.raises(KvmhaError, match="already exists"):
        init()
    assert [file.read_text() for file in path.parent.iterdir()] == ["theirs"]


def test_api_and_silent_minions_are_refused(init, tmp_path):
    with pytest.raises(KvmhaError, match="salt-run"):
        init(cli="salt-api")
    (tmp_path / "minions/ha-host3").touch()
    with pytest.raises(KvmhaError, match="ha-host3: "):
        init(minions="ha-host1,ha-host3")


def test_steps_can_be_pasted_if_the_masters_user_cannot_write(init, tmp_path, monkeypatch):
    write, root = first_pillar.files.write, tmp_path / "pillar"

    def as_user(path, text):
        if path.is_relative_to(root):
            raise PermissionError
        write(path, text)

    monkeypatch.setattr(first_pillar.files, "write", as_user)
    result = init(path="ha/alpha.sls")
    subprocess.run(["bash", "-ec", f"salt-run() {{ :; }}\n{result['next']}"], check=True)
    assert (root / "ha/alpha.sls").read_text() == text_of(result)
    assert yaml.safe_load((root / "top.sls").read_text())["base"] == {
        "ha-host1,ha-host2": [{"match": "list"}, "ha.alpha"],
        "salt_master": ["ha.alpha"],
    }


def test_second_cluster_takes_nothing_from_the_first(init, tmp_path):
    for name, text in {"kvmha/old/members.json": '["old1"]', "pillar/top.sls": "base:"}.items():
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text(text)
    with pytest.raises(KvmhaError, match="node of old"):
        init(minions="old1")
    with pytest.raises(KvmhaError, match="cluster named old"):
        init(name="old")
    steps = init(pillar={"kvmha": {"cluster": {"name": "old"}}})["next"]
    assert "kvmha.plan minion=ha-host1" in steps
    assert "salt_master" not in steps
    assert "cat >" not in steps


@pytest.mark.parametrize("change", [{"content": "ext4"}, {"size": 2**40}, {"wwid": WWID}])
def test_disk_must_be_blank_and_the_same_on_every_host(init, reports, change):
    disk(reports["ha-host2"], "vmstore").update(change)
    with pytest.raises(KvmhaError, match="disk="):
        init()


def test_paths_are_joined_and_existing_multipath_maps_are_used(init, reports):
    for report in reports.values():
        disk(report, "vmstore").update(wwid=WWID, paths=2)
        disk(report, "sbd").update(
            names=["scsi-31", "dm-uuid-mpath-31"], paths=2, is_multipath=True
        )
    spec = spec_of(init(sbd="/dev/disk/by-id/dm-uuid-mpath-31"))
    assert [alias.wwid for alias in spec.storage.multipath.aliases] == [WWID]
    assert spec.storage.filesystems[0].device == "/dev/mapper/vmstore"
    assert spec.fencing.sbd.watchdog_timeout == timedelta(seconds=15)


def test_an_existing_map_needs_no_entry(init, reports):
    for report in reports.values():
        disk(report, "vmstore").update(wwid=WWID, paths=2, is_multipath=True)
    assert not spec_of(init()).storage.multipath.used


def test_partitions_and_local_names_are_not_stable():
    names = ["dm-name-mpatha", "wwn-0x1-part1", "dm-uuid-LVM-x", "wwn-0x1", "scsi-31"]
    assert inventory.stable_names(names) == ("scsi-31", "wwn-0x1")


def test_three_hosts_with_hardware_watchdogs_and_without_ocfs2(init, reports):
    third = json.dumps(reports["ha-host2"]).replace("ha-host2", "no").replace(".102", ".103")
    reports["no.example.com"] = json.loads(third)
    nat = {"cidr": "192.168.122.1/24", "interface": "virbr0", "is_dynamic": False}
    for report in reports.values():
        report.update(watchdogs={"watchdog0": "iTCO_wdt"}, filesystems=["gfs2", "xfs"])
        report["addresses"].insert(0, nat)
    spec = spec_of(init(minions=",".join(reports), sbd="none"))
    node = spec.nodes[2]
    assert (node.name, node.minion, node.links) == ("no", "no.example.com", ("192.168.56.103",))
    assert (spec.fencing.sbd.devices, spec.fencing.sbd.watchdog_module) == ((), "iTCO_wdt")
    assert spec.storage.filesystems[0].type == "gfs2"


@pytest.mark.parametrize(
    ("releases", "proposed"),
    [("15.6 15.6", "ocfs2"), ("15.7 15.6", "ocfs2"), ("15.7 15.7", "gfs2"), ("16.0 16.0", "gfs2")],
)
def test_gfs2_is_proposed_where_suse_supports_writing_to_it(init, reports, releases, proposed):
    for report, release in zip(reports.values(), releases.split(), strict=True):
        grains = {"os_family": "Suse", "osmajorrelease": release[:2], "osrelease": release}
        platform = platforms.for_grains(grains)
        report.update(filesystems=list(platform.filesystems), corosync=platform.corosync)
    spec = spec_of(init())
    assert spec.storage.filesystems[0].type == proposed
    assert validate_version.fitted(spec, platforms.SLES_16.corosync).corosync.transport == "knet"


def test_all_obstacles_are_reported_at_once(init, reports):
    reports["ha-host2"].update(hostname="ha-host1", corosync=2, has_softdog=False)
    reports["ha-host2"].update(addresses=[], disks=[])
    with pytest.raises(KvmhaError) as refusal:
        init()
    assert len(str(refusal.value).splitlines()) == 5


def poisoned(value):
    """Yield copies of ``value``, each with one place replaced or extended."""
    yield from (HOSTILE, None, "fd00::1%{{7}}/64")
    if isinstance(value, str):
        yield value + HOSTILE
    elif isinstance(value, dict | list):
        for key in value if isinstance(value, dict) else range(len(value)):
            for item in poisoned(value[key]):
                changed = copy.copy(value)
                changed[key] = item
                yield changed


def test_nothing_that_a_minion_reports_is_run_by_jinja_or_the_terminal(init, reports, capsys):
    """The host is alone: no other report can outvote it."""
    del reports["ha-host2"]
    report = reports["ha-host1"]
    disks = [disk(report, "sbd"), disk(report, "vmstore") | {"wwid": WWID, "paths": 2}]
    report |= {"disks": disks, "watchdogs": {"watchdog0": "iTCO_wdt"}}
    reports[HOSTILE], written = {}, []
    for number, variant in enumerate([*poisoned(report), report | {"watchdogs": {HOSTILE: ""}}]):
        reports["ha-host1"] = variant
        try:
            result = init("\n" * QUESTIONS, path=f"p{number}.sls")
        except KvmhaError:
            continue
        written.append(text_of(result) + result["next"])
    assert len(written) > 10
    assert not re.search(r"\{[{%#]|evil", "".join(written))
    assert not re.search("\x1b|\nevil", capsys.readouterr().err)


def test_the_fast_failover_is_offered_for_a_multipath_lun(init, reports, capsys):
    with pytest.raises(KvmhaError, match="fast cannot be used: it needs"):
        init(failover="fast")
    for report in reports.values():
        disk(report, "vmstore").update(wwid=WWID, paths=2)
    declined = text_of(init("\n" * (QUESTIONS + 1)))
    assert "fast    about 10 s after a power loss, but a host" in capsys.readouterr().err
    assert "four seconds is fenced.\n    # fast_failover: true\n" in declined
    assert spec_of(init(failover="fast", path="fast.sls")).fencing.fast_failover
