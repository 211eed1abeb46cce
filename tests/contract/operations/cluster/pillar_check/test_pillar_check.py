"""``kvmha check FILE...``: it reads and merges as Salt does, and needs no Salt for that."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import jsonschema
import pytest
import yaml
from salt.utils import dictupdate
from salt.utils.yamlloader import SaltYamlSafeLoader

from kvmha.model.json_schema import json_schema
from kvmha.operations.cli import main
from kvmha.operations.cluster.pillar_check.pillar_check import check_files, text
from kvmha.stack.pillar import load, merging
from kvmha.stack.pillar.format_yaml import PillarLoader
from tests.conftest import ROOT

SITE = (ROOT / "pillar/examples/small_site.sls").read_text()
HOSTS, _, _VMS = SITE.partition("\n  vms:\n")
VMS = f"kvmha:\n  vms:\n{_VMS}"
WITHOUT_SALT = """
import sys
sys.modules["salt"] = sys.modules["libvirt"] = None
from kvmha.operations.cluster.pillar_check.pillar_check import check_files, text
print(text(check_files(["site.sls"])))
"""


@pytest.fixture
def check(tmp_path, monkeypatch):
    """Return a function that checks files with the given names and contents."""
    monkeypatch.chdir(tmp_path)

    def run(**files):
        for name, content in files.items():
            Path(name).write_text(content)
        return check_files(list(files), is_short=True)

    return run


def test_the_readme_shows_the_real_output_of_a_machine_without_salt(tmp_path):
    readme = (ROOT / "README.md").read_text()
    (tmp_path / "site.sls").write_text(re.search(r"```yaml\n(.*?)```", readme, re.DOTALL)[1])
    argv, env = [sys.executable, "-c", WITHOUT_SALT], {"PYTHONPATH": str(ROOT / "_utils")}
    output = subprocess.check_output(argv, cwd=tmp_path, env=env, text=True)
    assert output == re.search(r"kvmha check site.sls\n(.*?)```", readme, re.DOTALL)[1]


@pytest.mark.parametrize(
    "document",
    [
        "[010, 00, 0, 0x10, 0b11, -010, 0_10, 08, 1:30, 1.10, on, ~, 2026-02-30]",
        "[&a {x: 1, y: 1}, &b {<<: *a, x: 2}, {<<: *b, y: 3}]",
        "[&a {x: 1}, &b {x: 2}, {<<: [*a, *b]}]",
        "[&a {x: 1}, &b {x: 2}, {<<: [*a, *b], x: 3}]",
    ],
)
def test_yaml_is_read_as_by_salt(document):
    def read(loader):
        try:
            return yaml.load(document, loader)
        except yaml.YAMLError as error:
            return error.problem_mark.column

    assert read(PillarLoader) == read(SaltYamlSafeLoader)


@pytest.mark.parametrize("later", [{"a": {"c": [2], "d": 1}}, {"a": None}, {"a": {"b": {"x": 1}}}])
def test_files_are_merged_as_by_salt(later):
    pillars = [{"kvmha": {"a": {"b": 1, "c": [1]}}}, {"kvmha": later}]
    merged, _ = merging.merge([merging.PillarFile("", pillar=it) for it in pillars])
    assert merged == dictupdate.merge(*pillars)["kvmha"]


def test_a_pillar_in_several_files_is_the_same_pillar(check):
    split = check(vms=VMS, site=HOSTS, secrets="kvmha_secrets: {bmc: x}")
    assert split["problems"] == split["warnings"] == []
    assert split["assessments"] == check(site=SITE)["assessments"]


def test_an_error_is_shown_in_the_file_that_has_it(check):
    answer = check(a=HOSTS.replace("keep: 14", "keep: x"), b=VMS.replace("1GiB", "much", 1))
    assert answer["retcode"] == 1
    assert re.fullmatch(r"a:\d+:\d+: vm_backups.keep: .*\nb:4:7: vms.0..memory: .*", text(answer))


def test_a_list_that_replaces_another_is_a_warning(check):
    fewer = VMS.partition("    - name: erp")[0]
    (warning,) = check(a=SITE, b=fewer)["warnings"]
    assert warning.startswith("b:2:3: vms: replaces")
    assert "5 VMs" in text(check(a=f"include: [b]\n{SITE}", b=fewer))
    assert "includes other files" in text(check(a=f"include: [b]\n{SITE}"))


def test_an_unreadable_file_causes_no_errors_in_the_other(check):
    (problem,) = check(a="kvmha: {{ hosts }}", b=VMS)["problems"]
    assert problem.endswith("salt-run kvmha.validate_pillar) [JINJA]")


def test_a_part_is_not_assigned_to_one_of_several_clusters(check):
    answer = check(a=SITE, b=SITE, c=VMS)
    assert list(answer["clusters"]) == ["a", "b"]
    assert text(answer).startswith("c:1:1: kvmha: is only a part")


def test_an_export_of_another_cluster_stays_valid(check):
    answer = check(a=SITE, b="kvmha: {corosync: {nodelist: [{name: other, quorum_votes: 2}]}}")
    assert answer["valid"] and "if these files are one pillar" in answer["warnings"][0]


@pytest.mark.parametrize("secrets", ["kvmha_secrets: {bmc: x}", "kvmha_authkey: x", "", "# none"])
def test_secrets_belong_to_a_pillar_but_alone_are_none(check, secrets):
    assert check(a=SITE, b=secrets)["valid"]
    assert "has no top-level key" in check(a=secrets)["problems"][0]


def test_300_vms_fit_on_a_screen(check):
    more = "".join(f"    - {{name: v{n}, memory: 1024, migrate: false}}\n" for n in range(295))
    answer = check(a=SITE + more)
    lines = text(answer).splitlines()
    assert len(answer["assessments"]["a"]["cannot_migrate"]) == 295
    assert len(lines) <= 33 and max(map(len, lines)) < 150


def test_json_names_every_vm(tmp_path, capsys):
    more = "".join(f"    - {{name: v{n}, memory: 1GiB}}\n" for n in range(9))
    (file := tmp_path / "site.sls").write_text(SITE + more)
    assert main(["check", str(file), "--json"]) == 0
    printed = capsys.readouterr().out
    assert "v7, v8: no health check" in printed and not re.search(r"\d more", printed)
    assert main(["check", str(file)]) == 0
    assert "and 6 more: no health check" in capsys.readouterr().out


@pytest.mark.parametrize("memory", ["64GiB", "56GiB", "64GiB\n      stopped: true"])
def test_a_vm_that_fits_no_host_is_a_warning(check, memory):
    (warning,) = check(a=SITE.replace("24GiB", memory))["warnings"]
    assert " vms[2].memory: " in warning and warning.endswith("[VM_TOO_LARGE]")


def test_a_host_of_unknown_size_may_fit_any_vm(check):
    site = SITE.replace("24GiB", "64GiB").replace(", capacity: {memory: 56GiB}", "", 1)
    assert check(a=site)["warnings"] == []
    assert check(a=site.replace("vcpus: 8", "pinned_to: elm"))["warnings"]


def test_cores_and_a_bare_memory_size_are_read_as_meant(check):
    habits = SITE.replace("24GiB", "24576").replace("vcpus:", "cores:")
    (warning,) = check(a=habits)["warnings"]
    assert "vms[2].memory: has no unit, and is read as 24576MiB" in warning
    assert load(yaml.safe_load(habits)["kvmha"]) == load(yaml.safe_load(SITE)["kvmha"])
    jsonschema.Draft202012Validator(json_schema()).validate(yaml.safe_load(habits))


@pytest.mark.parametrize(
    ("old", "new", "place"),
    [
        ("24GiB", "24", "memory"),
        ("24GiB", "4194304", "memory"),
        ("24GiB", "4.096", "memory"),
        ("500GiB", "1024", "disks[1].size"),
        ("vcpus: 8", "cores: many", "cores"),
        ("vcpus: 8", "vcpus: 8\n      cores: 4", "cores"),
    ],
)
def test_an_ambiguous_value_is_refused(check, old, new, place):
    (problem,) = check(a=SITE.replace(old, new))["problems"]
    assert f" vms[2].{place}: " in problem


def test_a_time_of_day_is_no_base_60_number(check):
    answer = check(a=SITE, b="kvmha: {vm_backups: {hour: 22:00}}")
    assert answer["problems"] == answer["warnings"] == []


@pytest.mark.parametrize("has_switch", [False, True])
def test_a_vlan_on_a_linux_bridge_is_noted(check, has_switch):
    card = f"{{bridge: br9, vlan: 20, openvswitch: {has_switch}}}"
    answer = check(a=f"{SITE}    - {{name: tagged, memory: 1GiB, interfaces: [{card}]}}\n")
    assert ("whether tagged can use a VLAN" in text(answer)) != has_switch
